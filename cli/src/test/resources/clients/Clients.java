import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.service.AiServices;
import io.tributary.client.predict.ChatPredictor;
import io.tributary.client.predict.TrainedModel;
import java.nio.file.Path;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.openai.OpenAiChatModel;
import org.springframework.ai.openai.OpenAiChatOptions;

/** Has each Java client run one exchange with a tool. Arguments: base URL, API key, model. */
public class Clients {
  interface Assistant {
    String chat(String message);
  }

  public static class Tools {
    private int called;

    @dev.langchain4j.agent.tool.Tool("d")
    @org.springframework.ai.tool.annotation.Tool(description = "d")
    public int f(int x) {
      called += x;
      return 42;
    }
  }

  private static void run(String name, ChatModel model) {
    Tools tools = new Tools();
    String answer =
        AiServices.builder(Assistant.class).chatModel(model).tools(tools).build().chat("Go");
    System.out.println(name + ": " + tools.called + " " + answer);
  }

  public static void main(String[] words) {
    run(
        "LangChain4j",
        dev.langchain4j.model.openai.OpenAiChatModel.builder()
            .baseUrl(words[0])
            .apiKey(words[1])
            .modelName("a")
            .build());
    try (ChatPredictor predictor = TrainedModel.open(Path.of(words[2])).chatPredictor()) {
      run("example", new TributaryChatModel(predictor));
    }
    ChatClient spring =
        ChatClient.create(
            OpenAiChatModel.builder()
                .options(
                    OpenAiChatOptions.builder()
                        .baseUrl(words[0])
                        .apiKey(words[1])
                        .model("a")
                        .build())
                .build());
    Tools tools = new Tools();
    String answer = spring.prompt("Go").tools(tools).call().content();
    System.out.println("Spring AI: " + tools.called + " " + answer);
    answer = String.join("", spring.prompt("Go").tools(tools).stream().content().toIterable());
    System.out.println("Spring AI streamed: " + tools.called + " " + answer);
    System.exit(0);
  }
}

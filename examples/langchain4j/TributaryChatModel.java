import dev.langchain4j.agent.tool.ToolExecutionRequest;
import dev.langchain4j.agent.tool.ToolSpecification;
import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.data.message.ChatMessage;
import dev.langchain4j.data.message.SystemMessage;
import dev.langchain4j.data.message.ToolExecutionResultMessage;
import dev.langchain4j.data.message.UserMessage;
import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.model.chat.response.ChatResponse;
import dev.langchain4j.model.output.FinishReason;
import dev.langchain4j.model.output.TokenUsage;
import io.tributary.client.predict.ChatPredictor;
import io.tributary.client.predict.ChatReply;
import io.tributary.client.predict.ChatRequest;
import java.util.List;
import java.util.UUID;

/**
 * A trained model as LangChain4j's ChatModel, without a server. It needs tributary-predict and
 * langchain4j. It passes on messages and tools; add the other settings that you use.
 */
public record TributaryChatModel(ChatPredictor predictor) implements ChatModel {

  @Override
  public ChatResponse doChat(dev.langchain4j.model.chat.request.ChatRequest asked) {
    List<String> tools =
        asked.toolSpecifications().stream().map(ToolSpecification::toJson).toList();
    ChatRequest request = new ChatRequest().tools("[" + String.join(",", tools) + "]");
    for (ChatMessage message : asked.messages()) {
      request = with(request, message);
    }
    ChatReply reply = predictor.reply(request);
    List<ToolExecutionRequest> calls =
        reply.toolCalls().stream()
            .map(
                call ->
                    ToolExecutionRequest.builder()
                        .id(UUID.randomUUID().toString())
                        .name(call.name())
                        .arguments(call.arguments())
                        .build())
            .toList();
    return ChatResponse.builder()
        .aiMessage(AiMessage.builder().text(reply.text()).toolExecutionRequests(calls).build())
        .tokenUsage(new TokenUsage(reply.promptTokens(), reply.answerTokens()))
        .finishReason(
            switch (reply.ending()) {
              case TOOL_CALLS -> FinishReason.TOOL_EXECUTION;
              case LENGTH -> FinishReason.LENGTH;
              default -> FinishReason.STOP;
            })
        .build();
  }

  private static ChatRequest with(ChatRequest request, ChatMessage message) {
    if (message instanceof SystemMessage system) {
      return request.system(system.text());
    } else if (message instanceof ToolExecutionResultMessage result) {
      return request.toolResult(result.text());
    } else if (message instanceof AiMessage answer) {
      return request.assistant(
          answer.text() == null ? "" : answer.text(),
          answer.toolExecutionRequests().stream()
              .map(call -> new ChatReply.ToolCall(call.name(), call.arguments()))
              .toList());
    }
    return request.user(((UserMessage) message).singleText());
  }
}

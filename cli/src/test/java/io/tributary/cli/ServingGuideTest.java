package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.Kinds;
import io.tributary.common.model.ChatFormat;
import io.tributary.common.model.ChatFormat.Thinking;
import io.tributary.common.model.ChatFormat.Turn;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.Json;
import io.tributary.training.chat.ChatExport;
import io.tributary.training.chat.ChatHabits;
import io.tributary.training.chat.Message;
import io.tributary.training.chat.Message.Role;
import io.tributary.training.chat.Modelfile;
import io.tributary.training.jinja.Template;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.pretrained.ChatFiles;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
class ServingGuideTest {
  private static Workspace here;

  @BeforeAll
  static void train(@TempDir Path directory) throws IOException {
    here = new Workspace(directory);
    TinyAssistant.write("llama", directory);
    here.write(
        "chats.jsonl",
        "{\"prompt\": \"Where can I park?\", \"completion\": \"In the garage.\"}\n".repeat(20));
    here.write(
        "job.yaml",
        "{name: a, rounds: 1, model: {from: llama}, local: {steps: 100, batch-size: 2, learning-rate: 0.01}}");
    here.run(0, "simulate --job ~job.yaml --data ~chats.jsonl --sites 1 --out ~run");
  }

  @Test
  void eachExportHasAModelfileAndOverwritesNoOther() throws IOException {
    String export = "model export --model ~run --format gguf --out ~ollama/";
    assertThat(here.run(0, export + "a.gguf")).contains("ollama create");
    assertThat(Path.of(here.json(export + "b.gguf").get("modelfile").asText()))
        .hasFileName("b.gguf.Modelfile")
        .content()
        .startsWith("FROM ./b.gguf\n");
    assertThat(here.directory().resolve("ollama/Modelfile"))
        .content()
        .startsWith("FROM ./a.gguf\n")
        .containsSubsequence(
            ":= .Messages",
            "\"user\"",
            "\"<open>u:\"",
            ".Content",
            "{{- \"<close>;<open>a:\" }}\n{{- end }}\"\"\"",
            "PARAMETER stop \"<close>\"");
  }

  @Test
  @Tag("slow")
  void theGuidesCommandsGetTheLearnedAnswerFromLlamaServer() throws Exception {
    String llamaCpp = System.getenv("TRIBUTARY_TEST_LLAMA_CPP");
    assumeTrue(llamaCpp != null, "TRIBUTARY_TEST_LLAMA_CPP names no directory with llama-server");
    List<String> commands = commands();
    assertThat(commands).hasSize(3);
    here.run(0, commands.get(0).replace("tributary ", "").replaceAll("--(model|out) ", "$0~"));
    Process server = start("'" + llamaCpp + "'/" + commands.get(1) + " -t 1");
    try (BufferedReader log = server.inputReader(StandardCharsets.UTF_8)) {
      StringBuilder said = new StringBuilder();
      assertThat(
              log.lines().peek(said::append).anyMatch(line -> line.contains("server is listening")))
          .as("%s", said)
          .isTrue();
      JsonNode reply =
          Json.MAPPER.readTree(
              start(commands.get(2) + " --noproxy '*' --max-time 120").getInputStream());
      assertThat(reply.at("/choices/0/message/content").asText())
          .as("%s", reply)
          .isEqualTo("In the garage.");
      assertThat(reply.at("/choices/0/finish_reason").asText()).isEqualTo("stop");
    } finally {
      server.destroyForcibly().waitFor();
    }
  }

  @Test
  @Tag("slow")
  void ollamaGivesTheLearnedAnswerAndRendersEachChatFormatAsWeDo() throws Exception {
    try (Ollama ollama = new Ollama(here.directory().resolve("home"))) {
      Path gguf = here.directory().resolve("formats/a.gguf");
      here.run(0, "model export --model ~run --format gguf --type f16 --out " + gguf);
      ollama.create("learned", gguf.resolveSibling("Modelfile"));
      assertThat(ollama.answer("learned", List.of(Message.of(Role.USER, "Where can I park?"))))
          .isEqualTo("In the garage.");

      TransformerConfig model =
          (TransformerConfig)
              JobFiles.read(here.directory().resolve("job.yaml")).model().textConfig();
      for (ChatFormat format : formats()) {
        TransformerConfig stated =
            model.edit().base(Kinds.with(model.base(), "chat-format", format)).build();
        ollama.create("stated", Modelfile.write(stated, ChatHabits.NONE, null, gguf));
        for (List<Message> messages : conversations(format)) {
          assertThat(ollama.prompt("stated", messages))
              .as("%s in %s", messages, format)
              .isEqualTo(prompt(stated, messages));
        }
      }
    }
  }

  /** As the template that we run and export writes it. */
  private static String prompt(TransformerConfig model, List<Message> messages) {
    String template = new ChatExport(model, ChatFiles.of(model.base()), ChatHabits.NONE).template();
    List<?> fields =
        messages.stream()
            .map(each -> Map.of("role", each.role().toString(), "content", each.content()))
            .toList();
    return new Template(template)
        .render(Map.of("messages", fields, "add_generation_prompt", true), 0);
  }

  /** One for each thing that a format can do. */
  private static List<ChatFormat> formats() {
    Function<String, Turn> turn = role -> Turn.of("<open>" + role + "\n", "<close>\n");
    ChatFormat chatMl =
        ChatFormat.builder()
            .system(turn.apply("system"))
            .user(turn.apply("user"))
            .assistant(turn.apply("assistant"))
            .build();
    ChatFormat withDefault = Kinds.with(chatMl, "default-system", "Say \"{{ . }}\".\n");
    return List.of(
        ChatFormat.plain("", "<stop>"),
        withDefault,
        Kinds.with(withDefault, "system-in-user", true),
        Kinds.with(chatMl, "reasoning", true),
        Kinds.with(withDefault, "thinking", new Thinking("<think>", null, "-", null, "Think.")),
        ChatFormat.builder()
            .begin("<open>")
            .user(chatMl.user())
            .assistant(chatMl.assistant())
            .end("<stop>")
            .build());
  }

  /** Prompts that the format can write. */
  private static List<List<Message>> conversations(ChatFormat format) {
    Message system = Message.of(Role.SYSTEM, "Be brief.");
    Message user = Message.of(Role.USER, "Why?");
    Message answer = Message.of(Role.ASSISTANT, "So.");
    List<List<Message>> all = new ArrayList<>();
    all.add(List.of(user, answer, user));
    if (format.system() != null) {
      all.add(List.of(system, user, answer, user));
      all.add(List.of(Message.of(Role.SYSTEM, ""), user));
    }
    if (format.system() != null && format.order() == ChatFormat.Order.ANY) {
      all.add(List.of(user, answer, system, user));
      all.add(List.of(system, user, system, user));
      all.add(List.of(user, answer, system));
    }
    return all;
  }

  /** Those of the guide, with a free port. */
  private static List<String> commands() throws IOException {
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String guide =
          Files.readString(Path.of("../docs/how-to/chat.md"))
              .replace("\\\n", "")
              .replace("8080", Integer.toString(free.getLocalPort()));
      return Pattern.compile("(?s)```sh\n(.*?)```")
          .matcher(guide)
          .results()
          .flatMap(block -> block.group(1).lines())
          .toList();
    }
  }

  private static Process start(String command) throws IOException {
    return new ProcessBuilder("sh", "-c", "exec " + command)
        .directory(here.directory().toFile())
        .redirectErrorStream(true)
        .start();
  }
}

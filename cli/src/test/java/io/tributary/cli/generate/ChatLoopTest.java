package io.tributary.cli.generate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.model.Stack;
import io.tributary.common.usage.Require;
import io.tributary.training.chat.Chat;
import io.tributary.training.chat.ChatEncoder;
import io.tributary.training.chat.Message;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ChatLoopTest {
  private final Chat chat =
      new Chat(ChatEncoder.ofBytes(Stack.DECODER), Optional.empty(), List.of(), false);
  private final StringWriter err = new StringWriter();

  /** Each message with the number of answers that the model sees before it. */
  private List<String> talk(boolean terminal, String lines) throws IOException {
    List<String> seen = new ArrayList<>();
    ChatLoop.run(
        new ByteArrayInputStream(lines.getBytes(StandardCharsets.UTF_8)),
        new PrintWriter(err),
        terminal,
        chat,
        message -> {
          Require.that(!message.equals("bad"), "too long");
          seen.add(message + chat.with(message).stream().filter(Message::learned).count());
          return Message.of(Message.Role.ASSISTANT, "ok");
        });
    return seen;
  }

  @Test
  void pipedLinesAreOneConversationAndNoneIsACommand() throws IOException {
    assertThat(talk(false, "é\r\n\n/exit\nc")).containsExactly("é0", "/exit1", "c2");
    assertThat(err.toString()).isEmpty();
    assertThatThrownBy(() -> talk(false, "\n")).hasMessageContaining("there is no message");
  }

  @Test
  void aTerminalHasCommandsAndOutlivesABadMessage() throws IOException {
    assertThat(talk(true, "a\nbad\nb\n/new\nc\n/exit\nd")).containsExactly("a0", "b1", "c0");
    assertThat(err.toString()).contains("> too long");
  }
}

package io.tributary.cli.generate;

import io.tributary.cli.progress.LiveLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.usage.Require;
import io.tributary.training.chat.Chat;
import io.tributary.training.chat.Message;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;

/** Reads a user's messages line by line. Only the answers go to standard output. */
final class ChatLoop {
  /** Prints the answer to a message, and returns it. */
  interface Answerer {
    Message answer(String message) throws IOException;
  }

  private ChatLoop() {}

  /**
   * On a terminal it asks for each line, knows two commands, and outlives a message that cannot be
   * answered.
   */
  static void run(InputStream in, PrintWriter err, boolean terminal, Chat chat, Answerer model)
      throws IOException {
    BufferedReader lines = new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8));
    if (terminal) {
      err.println("Type a message. /new starts again; /exit or Ctrl-D ends.");
    }
    boolean asked = false;
    while (true) {
      LiveLine.finish();
      err.append(terminal ? "> " : "").flush();
      String line = lines.readLine();
      if (line == null || (terminal && line.strip().equals("/exit"))) {
        Require.that(
            terminal || asked, "there is no message: give --prompt, or lines on standard input");
        return;
      }
      if (terminal && line.strip().equals("/new")) {
        chat.forget();
      } else if (!line.isBlank()) {
        asked = true;
        try {
          chat.remember(line, model.answer(line));
        } catch (UserErrorException e) {
          if (!terminal) {
            throw e;
          }
          err.println(e.getMessage());
        }
      }
    }
  }
}

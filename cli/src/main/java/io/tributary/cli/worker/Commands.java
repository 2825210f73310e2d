package io.tributary.cli.worker;

import io.tributary.cli.Main;
import io.tributary.common.config.UserErrorException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.List;
import picocli.CommandLine;

/** Runs a command of this program within the worker. No word may come from the page's user. */
final class Commands {
  private Commands() {}

  /** Throws the command's error. What it prints is dropped: its result is in a file. */
  static void run(List<String> words) throws IOException {
    String[] arguments = words.toArray(String[]::new);
    PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
    CommandLine command = Main.commandLine(arguments).setOut(nowhere).setErr(nowhere);
    try {
      new CommandLine.RunLast().execute(command.parseArgs(arguments));
    } catch (CommandLine.ExecutionException e) {
      if (e.getCause() instanceof IOException disk) {
        throw disk;
      }
      throw e.getCause() instanceof UserErrorException explained ? explained : e;
    }
  }
}

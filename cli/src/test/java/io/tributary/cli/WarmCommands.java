package io.tributary.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.Arrays;
import picocli.CommandLine.ParameterException;

/**
 * Runs one command after another for warm_unittest.py and the guard of the guides. A line of input
 * is a JSON array with the files for standard output and error, and then the command's words. The
 * answer is the exit code. After the word only-parse, the command is checked but not run.
 */
public final class WarmCommands {
  private WarmCommands() {}

  public static void main(String[] arguments) throws IOException {
    PrintStream answers = System.out;
    BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = requests.readLine(); line != null; line = requests.readLine()) {
      answers.println(run(new ObjectMapper().readValue(line, String[].class)));
    }
    System.exit(0);
  }

  private static int run(String[] request) throws IOException {
    String[] words = Arrays.copyOfRange(request, 2, request.length);
    try (PrintStream out = new PrintStream(request[0], UTF_8);
        PrintStream err = new PrintStream(request[1], UTF_8)) {
      System.setOut(out);
      System.setErr(err);
      return words[0].equals("only-parse")
          ? parse(Arrays.copyOfRange(words, 1, words.length))
          : Main.commandLine(words).execute(words);
    }
  }

  private static int parse(String[] words) {
    try {
      return Main.commandLine(words).parseArgs(words).hasSubcommand() ? 0 : 2;
    } catch (ParameterException e) {
      System.err.println(e.getMessage());
      return 2;
    }
  }
}

package io.tributary.lab;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tributary.cli.Main;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.Method;
import java.util.Arrays;
import picocli.CommandLine;

/**
 * Runs a release's commands in one JVM while lab/releases/record records it. The arguments are the
 * files for standard output and error. A line of input is a command, and the answer its exit code.
 */
final class ReleaseCommands {
  private ReleaseCommands() {}

  public static void main(String[] files) throws IOException, ReflectiveOperationException {
    // Its parameters and its visibility differ between releases.
    Method parser =
        Arrays.stream(Main.class.getDeclaredMethods())
            .filter(method -> method.getName().equals("commandLine"))
            .findFirst()
            .orElseThrow();
    parser.setAccessible(true);
    PrintStream answers = System.out;
    BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = commands.readLine(); line != null; line = commands.readLine()) {
      String[] words = line.split(" ", -1);
      Object[] arguments = parser.getParameterCount() == 0 ? new Object[0] : new Object[] {words};
      int exitCode;
      try (PrintStream out = new PrintStream(files[0], UTF_8);
          PrintStream err = new PrintStream(files[1], UTF_8)) {
        System.setOut(out);
        System.setErr(err);
        exitCode = ((CommandLine) parser.invoke(null, arguments)).execute(words);
      }
      answers.println(exitCode);
    }
  }
}

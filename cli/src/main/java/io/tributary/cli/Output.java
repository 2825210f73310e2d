package io.tributary.cli;

import io.tributary.cli.progress.Screen;
import io.tributary.common.store.Json;
import java.io.PrintWriter;
import java.util.function.Consumer;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code --output}: prints a command's answer for people, or as one line of JSON. */
public final class Output {
  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec;

  @Option(names = "--output", description = "text or json. Default: ${DEFAULT-VALUE}.")
  private OutputFormat output = OutputFormat.TEXT;

  /** Whether a program reads the answer. */
  public boolean json() {
    return output == OutputFormat.JSON;
  }

  /**
   * Prints a record, a map or a list of them.
   *
   * @param text prints the same for people
   * @return exit code 0
   */
  public int print(Object answer, Consumer<PrintWriter> text) {
    return print(spec.commandLine().getOut(), output, () -> Json.of(answer), text);
  }

  /** Prints the same in canonical JSON: keys by name, and none without a value. */
  public int printCanonical(Object answer, Consumer<PrintWriter> text) {
    return print(spec.commandLine().getOut(), output, () -> Json.canonical(answer), text);
  }

  /** Prints JSON that the caller has written, or the text. */
  public static int print(
      PrintWriter out, OutputFormat output, Supplier<String> json, Consumer<PrintWriter> text) {
    if (output == OutputFormat.JSON) {
      out.println(json.get());
    } else {
      PrintWriter screen = Screen.wrapping(out);
      text.accept(screen);
      screen.flush();
    }
    out.flush();
    return 0;
  }
}

package io.tributary.cli;

import io.tributary.common.store.Json;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** What every command that does something has in common: its help, and where it prints. */
@Command(mixinStandardHelpOptions = true, versionProvider = Version.class)
public abstract class Verb implements Callable<Integer> {
  @Spec private CommandSpec spec;

  protected final CommandLine commandLine() {
    return spec.commandLine();
  }

  protected final PrintWriter out() {
    return spec.commandLine().getOut();
  }

  protected final PrintWriter err() {
    return spec.commandLine().getErr();
  }

  /** As {@link Output#print}, for a verb whose {@code --output} is described in its own words. */
  protected final int print(OutputFormat output, Object answer, Consumer<PrintWriter> text) {
    return Output.print(out(), output, () -> Json.of(answer), text);
  }
}

package io.tributary.cli;

import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** A command with verbs. Without one it asks which, unless it overrides {@link #run}. */
@Command(mixinStandardHelpOptions = true, versionProvider = Version.class)
public abstract class Noun implements Runnable {
  @Spec private CommandSpec spec;

  /** In the order of the help text. Picocli would read all that an annotation names. */
  final List<Class<?>> verbs;

  protected Noun(Class<?>... verbs) {
    this.verbs = List.of(verbs);
  }

  @Override
  public void run() {
    throw new CommandLine.ParameterException(
        spec.commandLine(),
        "Which of %s? See %s --help"
            .formatted(String.join(", ", spec.subcommands().keySet()), spec.qualifiedName()));
  }
}

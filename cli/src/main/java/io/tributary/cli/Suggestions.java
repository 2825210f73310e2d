package io.tributary.cli;

import io.tributary.common.config.ClosestName;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.ParameterException;

/** Answers a mistyped command or option with the nearest one. */
public final class Suggestions implements IParameterExceptionHandler {
  private final IParameterExceptionHandler otherwise;

  Suggestions(IParameterExceptionHandler otherwise) {
    this.otherwise = otherwise;
  }

  @Override
  public int handleParseException(ParameterException error, String[] arguments) throws Exception {
    // From the left: a mistyped word explains the complaints after it, such as a missing option.
    Optional<String> mistake = firstMistake(error.getCommandLine());
    if (mistake.isEmpty()) {
      return otherwise.handleParseException(error, arguments);
    }
    error.getCommandLine().getErr().println("tributary: " + OneLine.of(mistake.get()));
    error.getCommandLine().getErr().flush();
    return UserErrorException.Kind.USAGE.exitCode();
  }

  private static Optional<String> firstMistake(CommandLine command) {
    return Optional.ofNullable(command.getParent())
        .flatMap(Suggestions::firstMistake)
        .or(() -> mistake(command));
  }

  private static Optional<String> mistake(CommandLine command) {
    if (command.getUnmatchedArguments().isEmpty() || command.isUnmatchedArgumentsAllowed()) {
      return Optional.empty();
    }
    String word = command.getUnmatchedArguments().get(0);
    if (word.startsWith("-")) {
      return Optional.of(unknownOption(command, word.split("=", 2)[0]));
    }
    return command.getSubcommands().isEmpty()
        ? Optional.empty()
        : Optional.of(unknownCommand(command, word));
  }

  private static String unknownOption(CommandLine command, String word) {
    List<String> known =
        command.getCommandSpec().options().stream()
            .filter(option -> !option.hidden())
            .map(option -> option.longestName())
            .toList();
    return "unknown option " + word + advice(command, near(word, known));
  }

  /** Says that a command has no such subcommand, and what may have been meant. */
  public static String unknownCommand(CommandLine parent, String word) {
    List<String> meant = below(parent, near(word, names(parent)));
    if (parent.getParent() == null) {
      // Perhaps a verb without its noun.
      List<String> exact = verbs(parent, known -> known.contains(word) ? List.of(word) : List.of());
      meant = Stream.concat(meant.stream(), exact.stream()).toList();
      if (meant.isEmpty()) {
        meant = verbs(parent, known -> near(word, known));
      }
    }
    if (meant.isEmpty() && parent.getParent() != null) {
      // Perhaps the verb of another noun.
      meant = verbs(Main.commandLine(), known -> known.contains(word) ? List.of(word) : List.of());
    }
    if (meant.isEmpty() && parent.getCommandSpec().optionsMap().containsKey("--" + word)) {
      meant = List.of("--" + word);
    }
    return "unknown command '" + word + "'" + advice(parent, meant);
  }

  private static List<String> verbs(CommandLine program, UnaryOperator<List<String>> chosen) {
    return visible(program).stream()
        .flatMap(noun -> below(noun, chosen.apply(names(noun))).stream())
        .toList();
  }

  private static List<String> below(CommandLine parent, List<String> names) {
    return names.stream()
        .map(name -> parent.getCommandSpec().qualifiedName() + " " + name)
        .toList();
  }

  /** The subcommands that the help lists. */
  public static List<CommandLine> visible(CommandLine command) {
    return command.getSubcommands().values().stream()
        .distinct()
        .filter(each -> !each.getCommandSpec().usageMessage().hidden())
        .toList();
  }

  private static List<String> names(CommandLine command) {
    return visible(command).stream().map(CommandLine::getCommandName).toList();
  }

  /** The names that the word abbreviates, or else the nearest. */
  private static List<String> near(String word, List<String> known) {
    List<String> longer =
        known.stream().filter(name -> word.length() > 2 && name.startsWith(word)).toList();
    return longer.isEmpty() ? ClosestName.of(word, known).stream().toList() : longer;
  }

  private static String advice(CommandLine command, List<String> meant) {
    return meant.isEmpty()
        ? ": see `" + command.getCommandSpec().qualifiedName() + " --help`"
        : ": did you mean `" + String.join("` or `", meant) + "`?";
  }
}

package io.tributary.cli.completion;

import io.tributary.cli.Suggestions;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Writes the commands and options into a shell's script, so that a Tab starts no JVM.
 *
 * <p>Picocli's own script takes any word of the line for a command, such as the value in {@code
 * --model model}.
 */
final class CompletionScript {
  /** Each has its script among the resources. */
  enum Shell {
    BASH,
    ZSH
  }

  private CompletionScript() {}

  static String of(CommandLine program, Shell shell) throws IOException {
    StringBuilder table = new StringBuilder();
    describe(program, table);
    return resource("completion." + shell.name().toLowerCase(Locale.ROOT))
        .replace("# OFFERS\n", resource("offers.bash").replace("    # TABLE\n", table));
  }

  private static void describe(CommandLine command, StringBuilder table) {
    String name = command.getCommandSpec().qualifiedName();
    List<OptionSpec> options =
        command.getCommandSpec().options().stream().filter(option -> !option.hidden()).toList();
    List<CommandLine> below = Suggestions.visible(command);
    row(
        table,
        name,
        Stream.concat(
            below.stream()
                .map(each ->
                    offer(
                        each.getCommandName(), each.getCommandSpec().usageMessage().description())),
            command.getCommandSpec().positionalParameters().stream()
                .flatMap(CompletionScript::values)));
    row(
        table,
        name + ":options",
        options.stream().map(option -> offer(option.longestName(), option.description())));
    for (OptionSpec option : options) {
      if (option.arity().min() > 0) {
        for (String spelling : option.names()) {
          row(table, name + " " + spelling, values(option));
        }
      }
    }
    below.forEach(each -> describe(each, table));
  }

  private static Stream<String> values(ArgSpec argument) {
    return Stream.ofNullable(argument.completionCandidates())
        .flatMap(values -> StreamSupport.stream(values.spliterator(), false))
        .map(value -> value.toLowerCase(Locale.ROOT));
  }

  /** A word with the first sentence of its help. */
  private static String offer(String word, String[] help) {
    return word + ":" + String.join(" ", help).split("\\.( |$)|\\R", 2)[0];
  }

  private static void row(StringBuilder table, String key, Stream<String> offers) {
    table.append(
        "    "
            + quoted(key)
            + offers
                .map(CompletionScript::quoted)
                .collect(Collectors.joining(" ", ") offers=(", ") ;;\n")));
  }

  private static String quoted(String text) {
    return "'" + text.replace("'", "'\\''") + "'";
  }

  private static String resource(String name) throws IOException {
    try (InputStream in =
        Objects.requireNonNull(CompletionScript.class.getResourceAsStream(name), name)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}

package io.tributary.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.cli.Main;
import io.tributary.cli.Suggestions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Writes the reference of commands from their help, and holds the committed page to it. */
class CommandReferenceTest {
  private static final Path PAGE = Manual.DOCS.resolve("reference/commands.md");
  private static final int WIDTH = 120;
  private static final String HEAD =
      """
      # Commands

      This page is [generated](../../CONTRIBUTING.md#the-manual) from each command's `--help`. See also [exit codes](../how-to/operating.md#scripts).

      | command | subcommands |
      | --- | --- |
      """;

  @Test
  void thePageHasTheHelpOfEveryCommand() throws IOException {
    String page = page(Main.commandLine().setUsageHelpWidth(WIDTH));
    assertThat(page).contains("## job submit", "## simulate partition", "--until-done");
    if (Boolean.getBoolean("tributary.regenerate")) {
      Files.writeString(PAGE, page);
    }
    assertThat(PAGE)
        .as("to update it, run this test with -Dtributary.regenerate=true")
        .usingCharset("UTF-8")
        .hasContent(page);
  }

  private static String page(CommandLine program) {
    StringBuilder page = new StringBuilder(HEAD);
    for (CommandLine noun : Suggestions.visible(program)) {
      List<String> verbs =
          Suggestions.visible(noun).stream().map(CommandReferenceTest::link).toList();
      page.append("| " + link(noun) + " | " + String.join(", ", verbs) + " |\n");
    }
    Suggestions.visible(program).forEach(noun -> describe(noun, "##", page));
    return page.toString();
  }

  private static void describe(CommandLine command, String level, StringBuilder page) {
    page.append("\n" + level + " " + name(command) + "\n\n```\n");
    command
        .getUsageMessage(CommandLine.Help.Ansi.OFF)
        .lines()
        .forEach(line -> page.append(line.stripTrailing()).append('\n'));
    page.append("```\n");
    Suggestions.visible(command).forEach(verb -> describe(verb, level + "#", page));
  }

  private static String link(CommandLine command) {
    return "[" + command.getCommandName() + "](#" + name(command).replace(' ', '-') + ")";
  }

  private static String name(CommandLine command) {
    return command.getCommandSpec().qualifiedName().substring("tributary ".length());
  }
}

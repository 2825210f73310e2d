package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

class HelpGroupsTest {
  @Test
  void everyCommandStandsInOneGroupAndTheDemoComesFirst() {
    CommandLine program = Main.commandLine("--help");
    Map<String, List<String>> groups = groups(program, "(?m)^  ([a-z-]+)  ");
    assertThat(groups.keySet()).startsWith("Try it", "Train", "Use a model", "Run a federation");
    assertThat(groups.values().stream().flatMap(List::stream))
        .startsWith("demo")
        .containsExactlyInAnyOrderElementsOf(
            Suggestions.visible(program).stream().map(CommandLine::getCommandName).toList());
    assertThat(program.getUsageMessage().lines().limit(4))
        .anyMatch(line -> line.contains("fine-tune"));
  }

  @Test
  void everyFlagOfSimulateStandsInOneGroupAndTheJobComesFirst() {
    CommandLine simulate = Main.commandLine("simulate").getSubcommands().get("simulate");
    Map<String, List<String>> groups = groups(simulate, "(?m)^  (?:-\\w, | {4})(--[a-z-]+)");
    groups.remove("Examples");
    assertThat(groups.values().stream().flatMap(List::stream))
        .startsWith("--job")
        .containsExactlyInAnyOrderElementsOf(
            simulate.getCommandSpec().options().stream()
                .filter(option -> !option.hidden())
                .map(OptionSpec::longestName)
                .toList());
    assertThat(groups.get("Other options")).containsExactlyInAnyOrder("--help", "--version");
  }

  @Test
  void noHelpOpensWithAWallOfFlagsOrLosesOne() {
    // Main adds only the commands that its words need.
    List<String> checked = new ArrayList<>();
    for (String name : Main.commandLine("--help").getSubcommands().keySet()) {
      check(Main.commandLine(name).getSubcommands().get(name), checked);
    }
    assertThat(checked)
        .contains("tributary job new", "tributary client join", "tributary evaluate");
  }

  private static void check(CommandLine command, List<String> checked) {
    checked.add(command.getCommandSpec().qualifiedName());
    String help = command.getUsageMessage(CommandLine.Help.Ansi.OFF);
    assertThat(help.lines().filter(line -> line.matches(" {15,}\\[--.*")))
        .as(help)
        .hasSizeLessThan(6);
    command.getCommandSpec().options().stream()
        .filter(option -> !option.hidden() && !option.negatable())
        .forEach(option ->
            assertThat(help)
                .containsPattern("(?m)^ {2,6}(-\\S+, )*" + option.longestName() + "\\b"));
    command.getSubcommands().values().forEach(each -> check(each, checked));
  }

  /** What the printed help lists under each of its headings. */
  private static Map<String, List<String>> groups(CommandLine command, String entry) {
    Map<String, List<String>> groups = new LinkedHashMap<>();
    List<String> names = new ArrayList<>();
    for (String line : command.getUsageMessage(CommandLine.Help.Ansi.OFF).lines().toList()) {
      if (line.matches("[A-Z][^:]*:")) {
        names = new ArrayList<>();
        groups.put(line.replace(":", ""), names);
      }
      names.addAll(Pattern.compile(entry).matcher(line).results().map(m -> m.group(1)).toList());
    }
    return groups;
  }
}

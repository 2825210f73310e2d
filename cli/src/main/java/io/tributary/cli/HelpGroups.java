package io.tributary.cli;

import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_OPTION_LIST;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Help.Column;
import picocli.CommandLine.Help.TextTable;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Prints the two long lists of {@code --help} under headings, with what most people do first.
 * Picocli's own groups are not used, because they change how a command line is parsed.
 */
final class HelpGroups {
  private record Group(String heading, List<String> names) {
    Group(String heading, String names) {
      this(heading, List.of(names.split(" ", -1)));
    }
  }

  private static final List<Group> COMMANDS =
      List.of(
          new Group("Try it", "demo doctor"),
          new Group("Train", "simulate job sweep privacy reproduce"),
          new Group("Use a model", "generate predict evaluate model"),
          new Group("Run a federation", "certs coordinator client site log audit"),
          new Group("The command line", "help completion prepare"));

  private static final List<Group> SIMULATE =
      List.of(
          new Group("Job, data and result", "--job --data --out --test --compare --output"),
          new Group("Sites", "--sites --site-column --partition --dropout"),
          new Group("Training", "--rounds --cohort --quorum --seed --initial-weights --masks"),
          new Group(
              "Texts, conversations and images",
              "--text --label --prompt-column --completion-column --image --resize"),
          new Group(
              "Reading a table",
              "--config --dataset --delimiter --quotes --encoding --decimal-comma --decimal-point"
                  + " --missing-values --sheet --header-line --footer-rows"),
          new Group("Speed and machines", "--workers --threads --precision --cluster --next-of"),
          new Group("Your own network or trainer", "--network --kind --trainer"));

  private static final int NAME_WIDTH = 13;

  private HelpGroups() {}

  static void addTo(CommandLine program) {
    program.getHelpSectionMap().put(SECTION_KEY_COMMAND_LIST, HelpGroups::commands);
    CommandLine simulate = program.getSubcommands().get("simulate");
    if (simulate != null) {
      simulate.getHelpSectionMap().put(SECTION_KEY_OPTION_LIST, HelpGroups::options);
    }
  }

  private static String commands(Help help) {
    int width = help.commandSpec().usageMessage().width();
    StringBuilder text = new StringBuilder();
    for (Group group : COMMANDS) {
      TextTable table =
          TextTable.forColumns(
              help.colorScheme(),
              new Column(NAME_WIDTH, 2, Column.Overflow.SPAN),
              new Column(width - NAME_WIDTH, 2, Column.Overflow.WRAP));
      table.indentWrappedLines = 0;
      for (String name : group.names()) {
        Help command = help.subcommands().get(name);
        if (command != null) { // Main adds only the commands that its words need
          table.addRowValues(name, command.commandSpec().usageMessage().description()[0]);
        }
      }
      text.append(help.createHeading("%n%s:%n", group.heading())).append(table);
    }
    return text.toString();
  }

  private static String options(Help help) {
    List<OptionSpec> others = new ArrayList<>(help.commandSpec().options());
    others.removeIf(OptionSpec::hidden);
    StringBuilder text = new StringBuilder();
    for (Group group : SIMULATE) {
      List<OptionSpec> options =
          group.names().stream().map(help.commandSpec()::findOption).toList();
      others.removeAll(options);
      text.append(section(help, group.heading(), options));
    }
    return text + section(help, "Other options", others);
  }

  private static String section(Help help, String heading, List<OptionSpec> options) {
    return help.createHeading("%n%s:%n", heading)
        + help.optionListExcludingGroups(
            options, help.createDefaultLayout(), null, help.parameterLabelRenderer());
  }
}

package io.tributary.cli;

import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_OPTION_LIST;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_SYNOPSIS;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Help.Column;
import picocli.CommandLine.Help.TextTable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Prints the long lists of {@code --help} under headings, with what most people do first. Picocli's
 * own groups are not used, because they change how a command line is parsed.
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
          new Group("Use a model", "generate predict serve evaluate model"),
          new Group("Run a federation", "certs coordinator client site log audit"),
          new Group("The command line", "help completion prepare"));

  private static final Group TEXTS =
      new Group(
          "Texts, conversations and images",
          "--text --pairs --label --prompt-column --completion-column --image --resize");
  private static final Group TABLE =
      new Group(
          "Reading a table",
          "--delimiter --quotes --encoding --decimal-comma --decimal-point --missing-values --sheet --hidden-rows --header-line --footer-rows");
  private static final Group MAPPING = new Group("Other names of columns", "--config --dataset");
  private static final Group REMOTE =
      new Group("From another machine", "--coordinator --identity --https-ca");
  private static final Group OTHER = new Group("Other options", "--help --version");

  private static final List<Group> SIMULATE =
      List.of(
          new Group(
              "Job, data and result",
              "--job --data --out --test --compare --output --print-config"),
          new Group("Sites", "--sites --site-column --partition --policy --dropout"),
          new Group("Training", "--rounds --cohort --quorum --seed --initial-weights --masks"),
          TEXTS,
          MAPPING,
          TABLE,
          new Group("Speed and machines", "--workers --threads --precision --cluster --next-of"),
          new Group("Your own network or trainer", "--network --kind --trainer"));

  private static final Map<String, List<Group>> OPTIONS =
      Map.of(
          "simulate",
          SIMULATE,
          "job new",
          List.of(
              new Group("Data and job", "--from --label --out --name --model --objective --sites"),
              new Group(
                  "An exact analysis", "--analysis --covariates --event --time --group --exposure"),
              TEXTS,
              MAPPING,
              TABLE,
              new Group(
                  "From the sites' statistics",
                  "--from-statistics --coordinator --identity --https-ca")),
          "client join",
          List.of(
              new Group(
                  "The site",
                  "--data --require --person-column --dir --steward --threads --trainers --new-root"),
              new Group(
                  "Instead of starting the client as usual",
                  "--no-start --own-trainer --service --until-done"),
              new Group("The connection", "--proxy --https-ca --require-post-quantum"),
              TEXTS,
              TABLE),
          "evaluate",
          List.of(
              new Group(
                  "Model, data and result",
                  "--model --data --subgroups --initial-weights --output"),
              TEXTS,
              MAPPING,
              TABLE));

  /** A command with more options gets headings, and a synopsis of only the required ones. */
  private static final int MAX_PLAIN_OPTIONS = 12;

  private static final int NAME_WIDTH = 13;

  private HelpGroups() {}

  static void addTo(CommandLine program) {
    program.getHelpSectionMap().put(SECTION_KEY_COMMAND_LIST, HelpGroups::commands);
    program.getSubcommands().values().forEach(HelpGroups::groupOptions);
  }

  private static void groupOptions(CommandLine command) {
    CommandSpec spec = command.getCommandSpec();
    if (visibleOptions(spec).size() > MAX_PLAIN_OPTIONS) {
      command.getHelpSectionMap().put(SECTION_KEY_OPTION_LIST, HelpGroups::options);
      // Only picocli's own synopsis shows a choice that must be made.
      if (spec.usageMessage().customSynopsis().length == 0
          && spec.argGroups().stream().allMatch(group -> group.multiplicity().min() == 0)) {
        command.getHelpSectionMap().put(SECTION_KEY_SYNOPSIS, HelpGroups::synopsis);
      }
    }
    command.getSubcommands().values().forEach(HelpGroups::groupOptions);
  }

  private static List<OptionSpec> visibleOptions(CommandSpec command) {
    return command.options().stream().filter(option -> !option.hidden()).toList();
  }

  private static String synopsis(Help help) {
    CommandSpec command = help.commandSpec();
    StringJoiner words =
        new StringJoiner(" ", "", System.lineSeparator()).add(command.qualifiedName());
    command
        .positionalParameters()
        .forEach(each ->
            words.add(
                help.parameterLabelRenderer()
                    .renderParameterLabel(each, help.ansi(), List.of())
                    .toString()));
    visibleOptions(command).stream()
        .filter(option -> option.required() && option.group() == null)
        .forEach(option -> words.add(option.longestName() + "=" + option.paramLabel()));
    return words.add(help.subcommands().isEmpty() ? "[OPTIONS]" : "[OPTIONS] [COMMAND]").toString();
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
    CommandSpec command = help.commandSpec();
    List<Group> groups =
        new ArrayList<>(
            OPTIONS.getOrDefault(
                command.qualifiedName().substring(command.root().name().length() + 1),
                List.of(TEXTS, TABLE, REMOTE)));
    groups.add(OTHER);
    List<OptionSpec> own = new ArrayList<>(visibleOptions(command));
    StringBuilder text = new StringBuilder();
    for (Group group : groups) {
      List<OptionSpec> options =
          group.names().stream().map(command::findOption).filter(own::contains).toList();
      if (options.size() > 1) { // a lone one may mean something else in this command
        own.removeAll(options);
        text.append(section(help, group.heading(), options));
      }
    }
    return (own.isEmpty() ? "" : section(help, "Options", own)) + text;
  }

  private static String section(Help help, String heading, List<OptionSpec> options) {
    Help.Layout layout = help.createDefaultLayout();
    layout.addOptions(options, help.parameterLabelRenderer());
    return help.createHeading("%n%s:%n", heading) + layout;
  }
}

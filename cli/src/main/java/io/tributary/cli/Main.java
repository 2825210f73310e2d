package io.tributary.cli;

import io.tributary.cli.progress.CtrlC;
import io.tributary.cli.progress.LiveLine;
import io.tributary.cli.progress.Screen;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.runtime.OldGarbage;
import io.tributary.common.system.NativeDirectory;
import io.tributary.common.system.NativeFailure;
import io.tributary.training.TrainingEngine;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.natives.PlatformSupport;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/**
 * The {@code tributary} command: the one thing a user installs.
 *
 * <p>Exit codes: 0 done, 1 failed, 2 wrong usage, 3 refused by policy; waiting for a job has more.
 * What the user can mend is printed as one line; a stack trace means a defect of ours and goes to
 * the log.
 */
@Command(
    name = "tributary",
    description =
        "Tributary lets several sites fine-tune a pretrained model together, train other models and analyse tables, while each site keeps its records.",
    mixinStandardHelpOptions = true,
    versionProvider = Version.class,
    commandListHeading = "",
    footer = {
      "",
      "Examples:",
      "  tributary demo",
      "  tributary job new --from reviews.csv --out job.yaml",
      "  tributary simulate --job job.yaml --data reviews.csv --sites 3 --out run",
      "  tributary predict --model run --data new.csv",
      "",
      "Every command has its own --help. From another machine, write",
      "`tributary --coordinator HOST job list`, and likewise for site and audit.",
      "For contributors, a checkout or the whole archive also has the commands",
      "bench and simulate-faults."
    },
    synopsisSubcommandLabel = "COMMAND [ARGUMENTS]")
public final class Main {
  /** Each also needs a place in {@link HelpGroups}. */
  private static final List<String> NOUNS =
      List.of(
          "certs coordinator client job site log audit privacy evaluate predict generate serve model demo simulate sweep reproduce doctor completion help prepare"
              .split(" ", -1));

  /** These run the model that they download. A coordinator only passes it on to its sites. */
  private static final List<String> RUN_MODELS =
      List.of("demo", "simulate", "sweep", "reproduce", "generate", "predict", "evaluate", "serve");

  private Main() {}

  /** Runs one command and leaves with its exit code. */
  public static void main(String[] arguments) {
    // Where to ask may stand first. It goes to the verb, so that one which works only here refuses
    // it.
    List<String> words = new ArrayList<>(List.of(arguments));
    int first = 0;
    while (first < words.size()
        && words.get(first).matches("--(coordinator|identity|https-ca)(=.*)?")) {
      first += words.get(first).contains("=") ? 1 : 2;
    }
    Collections.rotate(words, -Math.min(first, words.size()));
    String[] ordered = words.toArray(String[]::new);
    if (words.stream().anyMatch(word -> word.startsWith("--job") || word.startsWith("--next-of"))) {
      JobFiles.reportTo(LiveLine::show);
    }
    if (!words.isEmpty() && RUN_MODELS.contains(words.get(0))) {
      PlatformSupport.expectToRunModels();
    }
    start(commandLine(ordered), ordered);
  }

  /** Runs a command under the rules of this program, and leaves with its exit code. */
  public static void start(CommandLine commandLine, String... arguments) {
    StandardStreams.chooseEncodings();
    NativeDirectory.offerToNd4j();
    LiveLine.begin(arguments);
    CtrlC.watch();
    OldGarbage.watch();
    commandLine.setErr(Screen.wrappingErrors(commandLine.getErr()));
    // The streams are the live line's now. A strategy keeps those of when it was made.
    commandLine.setExecutionStrategy(new CommandLine.RunLast());
    int exitCode = run(commandLine, arguments);
    CtrlC.forget();
    LiveLine.finish();
    if (exitCode == 0 && StandardStreams.lostOutput()) {
      commandLine
          .getErr()
          .println(
              "tributary: standard output is incomplete, for it cannot be written: make room, or send it elsewhere");
      exitCode = UserErrorException.Kind.FAILED.exitCode();
    }
    System.exit(exitCode);
  }

  /** Asked for late: the first logger reads the level. */
  private static Logger log() {
    return LoggerFactory.getLogger(Main.class);
  }

  private static int run(CommandLine commandLine, String[] arguments) {
    String problem;
    try {
      return commandLine.execute(arguments);
    } catch (OutOfMemoryError e) {
      problem =
          "out of memory (%s): give more by TRIBUTARY_JAVA_OPTS=-Xmx… or TRIBUTARY_MEMORY"
              .formatted(e.getMessage());
    } catch (LinkageError e) {
      problem =
          String.valueOf(e.getMessage()).matches("org/(nd4j|deeplearning4j|bytedeco)/.*")
                  && TrainingEngine.missingLibrary().isPresent()
              ? TrainingEngine.missingLibrary().get()
              : "a library cannot be loaded ("
                  + NativeFailure.explain(e)
                  + "): `tributary doctor` says what this machine lacks";
    }
    commandLine.getErr().println("tributary: " + problem);
    return UserErrorException.Kind.FAILED.exitCode();
  }

  /** Makes the command for these words; without words, with all nouns and verbs. */
  public static CommandLine commandLine(String... arguments) {
    CommandLine commandLine = new CommandLine(new Main());
    boolean known = arguments.length > 0 && NOUNS.contains(arguments[0]);
    add(
        commandLine,
        (known ? List.of(arguments[0]) : NOUNS).stream().<Class<?>>map(Main::command).toList(),
        List.of(arguments));
    HelpGroups.addTo(commandLine);
    return explaining(commandLine);
  }

  /**
   * Adds no more than the words need: to read all options takes longer than most commands run. If
   * the first word names a command, the others are left out. A help text needs only their names and
   * descriptions.
   */
  private static void add(CommandLine parent, List<Class<?>> commands, List<String> words) {
    String word = words.isEmpty() ? "" : words.get(0);
    boolean named = commands.stream().anyMatch(type -> about(type).name().equals(word));
    for (Class<?> type : commands) {
      if (words.size() == 1 && List.of("-h", "--help", "-V", "--version").contains(word)) {
        CommandSpec entry = CommandSpec.create().name(about(type).name());
        entry
            .usageMessage()
            .description(
                about(about(type).description().length > 0 ? type : type.getSuperclass())
                    .description());
        parent.addSubcommand(entry);
      } else if (!named || about(type).name().equals(word)) {
        CommandLine command = new CommandLine(type);
        if (Noun.class.isAssignableFrom(type)) {
          add(
              command,
              command.<Noun>getCommand().verbs,
              named ? words.subList(1, words.size()) : List.of());
        }
        parent.addSubcommand(command);
      }
    }
  }

  private static Command about(Class<?> command) {
    return command.getAnnotation(Command.class);
  }

  /** Lets a command say in one line what went wrong. */
  public static CommandLine explaining(CommandLine commandLine) {
    return commandLine
        .setExecutionExceptionHandler(Main::explain)
        .setParameterExceptionHandler(new Suggestions(commandLine.getParameterExceptionHandler()))
        .setExpandAtFiles(false) // a prompt or a name may begin with @
        .setAllowSubcommandsAsOptionParameters(true)
        .setCaseInsensitiveEnumValuesAllowed(true);
  }

  /**
   * The command {@code job} is the class {@code job.JobCommand}, and so on. It is found by name,
   * because the nouns' packages depend on this one.
   */
  private static Class<?> command(String noun) {
    String name = Character.toUpperCase(noun.charAt(0)) + noun.substring(1) + "Command";
    try {
      return Class.forName(
          String.join(".", Main.class.getPackageName(), noun, name),
          false,
          Main.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException("the command " + noun + " has no class", e);
    }
  }

  private static int explain(
      Exception exception, CommandLine commandLine, CommandLine.ParseResult parsed) {
    if (exception instanceof UserErrorException error) {
      commandLine.getErr().println("tributary: " + OneLine.ofEach(error.getMessage()));
      log().debug("the cause", error);
      return error.kind().exitCode();
    }
    log()
        .error("unexpected failure of {}", commandLine.getCommandSpec().qualifiedName(), exception);
    commandLine
        .getErr()
        .println(
            "tributary: unexpected failure (%s): this is a defect; please report it with the log above"
                .formatted(OneLine.of(exception.toString())));
    return UserErrorException.Kind.FAILED.exitCode();
  }
}

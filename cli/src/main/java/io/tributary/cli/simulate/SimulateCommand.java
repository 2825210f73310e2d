package io.tributary.cli.simulate;

import io.tributary.cli.Main;
import io.tributary.cli.OutputFormat;
import io.tributary.cli.Verb;
import io.tributary.cli.job.NextSteps;
import io.tributary.cli.model.ModelPath;
import io.tributary.cli.options.ParentWatch;
import io.tributary.cli.options.TableOptions;
import io.tributary.cli.progress.CtrlC;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.data.DataFormat;
import io.tributary.client.data.files.FileFormats;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.usage.Require;
import io.tributary.simulation.custom.ServerFunctions;
import io.tributary.simulation.run.RunOutcome;
import io.tributary.simulation.run.Scenario;
import io.tributary.simulation.run.ScenarioRun;
import io.tributary.simulation.study.StudyFolder;
import io.tributary.simulation.virtual.Deal;
import io.tributary.simulation.virtual.Partition;
import io.tributary.training.network.NetworkKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Stack;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** {@code tributary simulate}: many virtual sites in one process, for researchers. */
@Command(
    name = "simulate",
    customSynopsis = {
      "tributary simulate --job=FILE [OPTIONS]",
      "       tributary simulate --next-of=FOLDER [OPTIONS]",
      "       tributary simulate partition --job=FILE [OPTIONS]"
    },
    commandListHeading = "%nCommands:%n",
    description = {
      "Run a job on this machine, with virtual sites.",
      "It runs the real coordinator and training code, without a network. The model does not"
          + " depend on the number of workers. See docs/reference/simulation.md."
    },
    footer = {
      "",
      "The default cohort is the job's, or all sites if there are fewer. The default quorum is the"
          + " same share of the cohort as in the job. With --dropout the quorum is at most half of the"
          + " updates that are expected. A quorum that the dropout would probably miss is refused.",
      "",
      "Examples:",
      "  tributary simulate --job job.yaml --data sites --out run",
      "  tributary simulate --job examples/jobs/shakespeare.yaml --sites 20",
      "  tributary simulate --job examples/jobs/shakespeare.yaml --sites 100 \\",
      "      --cohort 100 --partition dirichlet:0.3 --dropout 0.1 --seed 7 \\",
      "      --out runs/skewed",
      "  tributary simulate --job job.yaml --data all.csv --site-column hospital",
      "  tributary simulate --job job.yaml --data texts --partition by-file \\",
      "      --sites 12 --output json"
    })
public final class SimulateCommand extends Verb {
  /** All that a file may state by itself. None of these runs a program or says where to write. */
  private static final List<String> FOR_FILES =
      List.of(
          ("--data --test --config --sites --site-column --partition --dropout --masks --compare --seed --rounds"
                  + " --cohort --quorum --threads --precision --workers --decimal-comma --encoding --resize"
                  + " --initial-weights --kind --output --text --label --policy"
                  + " --decimal-point --delimiter --sheet --hidden-rows --header-line --footer-rows --quotes --missing-values")
              .split(" ", -1));

  /** If a table is a query, these choose the query and the jar of its driver. */
  private static final Set<String> OF_QUERIES = Set.of("--data", "--test", "--config");

  @Option(
      names = "--job",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = "The job's YAML file.")
  private Path job;

  @Option(
      names = "--next-of",
      paramLabel = "FOLDER",
      description =
          "Instead of --job and --out: run every *.yaml of the folder that no other"
              + " process has taken. Results go to FOLDER/NAME.out. NAME.options may hold more options, one word on each line;"
              + " if it has --trainer, --network or a query, repeat that on the command line.")
  private Path study;

  @Option(
      names = "--cluster",
      paramLabel = "ADDRESS",
      description =
          "Train and aggregate on Apache Spark: local[N], spark://HOST:PORT, yarn or k8s://URL. The model"
              + " is the same.")
  private String address;

  @Option(
      names = "--sites",
      scope = ScopeType.INHERIT,
      description =
          "The number of virtual sites. Without it, each file or folder in a directory of texts or images is a site."
              + " So is each file in a directory of tables. A single table needs it, or --site-column.")
  private Integer sites;

  @Option(
      names = "--site-column",
      scope = ScopeType.INHERIT,
      description = "The column that names each row's site.")
  private String siteColumn;

  @Option(
      names = "--text",
      paramLabel = "COLUMN",
      scope = ScopeType.INHERIT,
      description = "For texts in CSV or JSON Lines: their column. May be repeated. Default: text.")
  private List<String> textColumns;

  @Option(
      names = "--label",
      paramLabel = "COLUMN",
      scope = ScopeType.INHERIT,
      description =
          "For texts, or a table of images: the column of the labels. Default: the job's data.label.name, or label.")
  private String labelColumn;

  @Option(
      names = "--test",
      description =
          "A table, images or texts that no site has. The finished model is evaluated on them. If the job has `evaluate.on: test`, the rounds' checkpoints are too.")
  private Path test;

  @Option(
      names = "--compare",
      description =
          "Also train each site alone and the pooled data, and compare them with the federated model on the same validation records. See docs/how-to/evaluating.md.")
  private boolean compare;

  @Option(
      names = "--network",
      description = "For model.external: the file of its DL4J or SameDiff network.")
  private Path network;

  @Option(
      names = "--kind",
      description =
          "The kind of the --network file: ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
  private NetworkKind kind = NetworkKind.MULTI_LAYER_NETWORK;

  @Option(
      names = "--trainer",
      paramLabel = "WORD",
      arity = "1..*",
      parameterConsumer = AllTheRest.class,
      description =
          "For model.external: the command of a trainer in any language. It must be the last option. For Python, see docs/how-to/python.md.")
  private List<String> trainer;

  /** A trainer's options are not ours. */
  public static final class AllTheRest implements CommandLine.IParameterConsumer {
    @Override
    @SuppressWarnings("JdkObsolete") // picocli hands a Stack over
    public void consumeParameters(
        Stack<String> words,
        CommandLine.Model.ArgSpec option,
        CommandLine.Model.CommandSpec command) {
      option.setValue(Stream.generate(words::pop).limit(words.size()).toList());
    }
  }

  @Option(
      names = "--initial-weights",
      converter = ModelPath.class,
      paramLabel = "DIR",
      description = "The model directory that the job's model.initial-weights names.")
  private Path initialWeights;

  @Option(
      names = "--print-config",
      description = "Print the job with its defaults and where each came from, and end.")
  private boolean printConfig;

  @Option(names = "--stop-with-parent", hidden = true)
  private Long parent;

  @Option(names = "--server-functions", hidden = true)
  private Path functions;

  @Mixin private TableOptions tables;

  @Option(
      names = "--partition",
      scope = ScopeType.INHERIT,
      description =
          "How the data is split among sites: "
              + Partition.KINDS
              + ". See docs/reference/simulation.md."
              + " Default: iid, or by-file for a directory without --sites.")
  private String partition;

  @Option(
      names = "--policy",
      paramLabel = "POLICY",
      description =
          "The sites' policy: default, none, a value of policy.require, or a YAML file with the key policy, such as a site's file. Default: none with --sites, and otherwise that of a real site which requires nothing.")
  private String policy;

  @Option(
      names = "--dropout",
      description =
          "Probability, below 1, that a site goes away after it took a training task."
              + " Default: ${DEFAULT-VALUE}.")
  private double dropout;

  @Option(
      names = "--masks",
      description =
          "For a job with privacy.masked: really compute the masks of secure aggregation. It is slower,"
              + " and the model is the same.")
  private boolean masks;

  @Option(
      names = "--seed",
      scope = ScopeType.INHERIT,
      description =
          "The seed of weights, selection, splits, batches, partition and dropouts. Default: the job's.")
  private Long seed;

  @Option(names = "--rounds", description = "The number of rounds. Default: the job's.")
  private Integer rounds;

  @Option(names = "--cohort", description = "Sites per round. Default: see below.")
  private Integer cohort;

  @Option(names = "--quorum", description = "Minimum updates per round. Default: see below.")
  private Integer quorum;

  @Option(
      names = "--data",
      scope = ScopeType.INHERIT,
      description =
          "Texts, conversations, images or a table: a file or a directory. Texts are plain, CSV or JSON Lines,"
              + " or lie in folders by label. Default for a language model: three plays by speaking role.")
  private Path data;

  @Option(
      names = "--workers",
      description =
          "How many sites train at the same time; results do not depend on it. Default: the"
              + " machine's cores, divided by --threads, or fewer if a pretrained model needs their memory.")
  private Integer workers;

  @Option(
      names = "--threads",
      defaultValue = "${env:TRIBUTARY_THREADS:-1}",
      description =
          "Threads that each site trains with, as training.threads in a real site's file. Another count changes floating-point rounding, and so the model's digest. Default: ${DEFAULT-VALUE}.")
  private int threads = 1;

  @Option(
      names = "--precision",
      description =
          "The precision of matmuls in fine-tuning, like training.precision in a real site's file: float32,"
              + " bfloat16, int8, or auto (the default), which chooses by processor and model.")
  private String precision = "auto";

  @Option(
      names = "--out",
      description =
          "A new directory for the model, report.html, rounds.csv and rounds.jsonl. Run the same command again to resume. Default: a temporary one, deleted at the"
              + " end.")
  private Path out;

  @Option(
      names = "--output",
      scope = ScopeType.INHERIT,
      description =
          "text, or json: one JSON object as the last line instead of the conclusions."
              + " Default: ${DEFAULT-VALUE}.")
  private OutputFormat output = OutputFormat.TEXT;

  @Override
  public Integer call() throws IOException {
    Require.that((job == null) != (study == null), "give either --job FILE or --next-of FOLDER");
    if (printConfig) {
      Require.that(job != null, "--print-config prints one job: give --job FILE");
      out().print(new ScenarioRun(scenario(), job, new RunPrinter(err(), err())).explained());
      out().flush();
      return 0;
    }
    if (parent != null) {
      ParentWatch.stopWith(parent);
    }
    if (study != null) {
      Require.that(
          out == null && scenario().cluster().isEmpty(),
          "--next-of works without --out and without a cluster");
      Require.that(Files.isDirectory(study), "--next-of " + study + " is no folder");
      advise("Run the same command again to resume the unfinished runs.");
      return study();
    }
    if (out != null) {
      advise("Run the same command again to resume after the last finished round.");
      return simulate(out);
    }
    advise("Nothing was kept. A simulation can resume only if it has --out DIR.");
    try (ScratchDirectory scratch = ScratchDirectory.create("simulate").unforced()) {
      return simulate(scratch.path().resolve("simulation"));
    }
  }

  @Command(
      name = "partition",
      mixinStandardHelpOptions = true,
      description = "Show what each site of a simulation would get, by class. Nothing is trained.",
      footer = {
        "",
        "Example:",
        "  tributary simulate partition --job examples/jobs/shakespeare.yaml \\",
        "      --sites 20 --partition dirichlet:0.3 --plot"
      })
  int showDeal(
      @Option(
              names = "--plot",
              arity = "0..1",
              paramLabel = "FILE.html",
              fallbackValue = "partition.html",
              description =
                  "Write a chart and the whole table, also as Markdown and CSV. Without a name, the file is ${FALLBACK-VALUE}.")
          Path plot,
      @Option(names = "--force", description = "Replace the files of --plot.") boolean force,
      @Mixin TableOptions written)
      throws IOException {
    Require.that(job != null, "--job is missing: name the job's file");
    tables = written;
    ScenarioRun.Shares shares =
        new ScenarioRun(dealing(), job, new RunPrinter(out(), err())).deal();
    Deal deal = shares.deal();
    Path page = plot == null ? null : deal.sheet(shares.job()).write(plot, force, Map.of()).get(0);
    return print(
        output,
        deal,
        text -> {
          SimulationDisplay.deal(text, deal);
          text.println(
              page == null
                  ? "--plot draws it, and writes the whole table."
                  : "The chart and the whole table are in " + page);
        });
  }

  /** A command of these options, for a job of a study. */
  public static SimulateCommand of(List<String> words) {
    return new SimulateCommand().and(words);
  }

  /**
   * A command of the user's own options and those of a file, which a stranger may have written.
   *
   * @param advice what to do if the file states more than it may
   */
  public static SimulateCommand of(List<String> own, Path file, List<String> more, String advice) {
    SimulateCommand command = of(own);
    List<List<String>> agreed = command.options();
    for (List<String> option : command.and(more).needingConsent()) {
      Require.that(
          agreed.contains(option),
          "%s sets %s, but a file may set only %s, and no query. %s"
              .formatted(file, String.join(" ", option), String.join(", ", FOR_FILES), advice));
    }
    return command;
  }

  /** The options that were read last, each as its name and its values. */
  private List<List<String>> options() {
    List<List<String>> options = new ArrayList<>();
    List<CommandLine.Model.OptionSpec> read =
        new ArrayList<>(commandLine().getParseResult().matchedOptions());
    for (CommandLine.Model.OptionSpec option : commandLine().getCommandSpec().options()) {
      if (option.parameterConsumer() != null && option.getValue() != null) {
        read.add(option); // picocli does not count --trainer as matched
      }
    }
    for (CommandLine.Model.OptionSpec option : read) {
      Object value = option.getValue();
      Stream<?> values = value instanceof List<?> words ? words.stream() : Stream.of(value);
      options.add(
          Stream.concat(Stream.of(option.longestName()), values.map(String::valueOf)).toList());
    }
    return options;
  }

  /** Those of them that count only if the user states them on the command line. */
  public List<List<String>> needingConsent() {
    boolean query =
        Stream.of(data, test)
            .anyMatch(path -> path != null && FileFormats.at(path) == DataFormat.SQL);
    return options().stream()
        .filter(
            each -> !FOR_FILES.contains(each.get(0)) || (query && OF_QUERIES.contains(each.get(0))))
        .toList();
  }

  /** These options replace those that it has. */
  private SimulateCommand and(List<String> words) {
    try {
      CommandLine.ParseResult parsed =
          Main.explaining(new CommandLine(this))
              .setExpandAtFiles(false)
              .parseArgs(words.toArray(String[]::new));
      Require.that(
          !parsed.hasSubcommand(), "partition is a command and no option: write --partition");
    } catch (CommandLine.ParameterException e) {
      throw UserErrorException.usage(
          e.getMessage() + "; `tributary simulate --help` lists the options of a simulation", e);
    }
    return this;
  }

  public static boolean hasOption(String name) {
    return new CommandLine(new SimulateCommand()).getCommandSpec().findOption(name) != null;
  }

  /** The options that say how the data is dealt. */
  private Scenario dealing() {
    return new Scenario()
        .data(data)
        .builtIn(new Plays())
        .reading(tables.stated())
        .text(textColumns)
        .label(labelColumn)
        .sites(sites)
        .siteColumn(siteColumn)
        .partition(partition)
        .seed(seed)
        .network(network)
        .kind(kind)
        .trainer(trainer);
  }

  /** What the options ask for. */
  public Scenario scenario() {
    return dealing()
        .test(test)
        .policy(policy)
        .dropout(dropout)
        .masks(masks)
        .compare(compare)
        .rounds(rounds)
        .cohort(cohort)
        .quorum(quorum)
        .threads(threads)
        .precision(precision)
        .initialWeights(initialWeights)
        .functions(functions == null ? null : ServerFunctions.read(functions))
        .clusterAddress(address);
  }

  /** Takes the folder's jobs, one after the other. */
  private int study() throws IOException {
    List<String> words = commandLine().getParseResult().expandedArgs();
    List<String> stated = words.subList(words.indexOf("simulate") + 1, words.size());
    List<Integer> exitCodes = new ArrayList<>(List.of(0));
    StudyFolder.Taken taken =
        StudyFolder.takeAll(
            study,
            file -> {
              out().println("Takes " + file);
              SimulateCommand one =
                  of(
                      stated,
                      StudyFolder.optionsFile(file),
                      StudyFolder.options(file),
                      "If you trust it, add the same words to your command line");
              one.commandLine().setOut(out()).setErr(err());
              one.job = file;
              one.out = StudyFolder.out(file);
              exitCodes.add(one.simulate(one.out));
            },
            (file, why) -> {
              err().println("tributary: " + file + " is left undone: " + OneLine.ofEach(why));
              exitCodes.add(UserErrorException.Kind.FAILED.exitCode());
            });
    err()
        .printf(
            "No job of %s is left to take: this process took %d, and others are at work on %d.%nA job that has ended is not run again, also with other options: delete its NAME.out for that.%n",
            study, taken.here(), taken.elsewhere());
    return Collections.max(exitCodes);
  }

  private int simulate(Path directory) throws IOException {
    RunPrinter printer = new RunPrinter(out(), err());
    RunOutcome outcome = new ScenarioRun(scenario(), job, printer).run(directory, workers);
    boolean completed = outcome.result().isCompleted();
    if (study == null) {
      LiveLine.finish();
    }
    List<String> more = new ArrayList<>();
    if (out != null) {
      more.add("The report is " + outcome.writeReport());
    }
    boolean compares = outcome.options().job().compare() != null;
    if (!outcome.options().job().method().isAnalysis() && !compares) {
      more.add(
          out == null
              ? "The model is deleted now; --out DIR keeps it."
              : "The model is in " + outcome.model());
    } else if (completed) {
      more.add(
          out == null
              ? "--out DIR keeps the result, with CSV files and a report"
                  + (compares ? "." : " that has plots and a methods paragraph.")
              : "Each of its tables is a CSV file beside it.");
    }
    if (study != null) {
      StudyFolder.markEnded(job, outcome);
    } else if (out != null && completed && !compares) {
      more.addAll(NextSteps.afterSimulation(outcome.options().job(), out));
    }
    print(
        output,
        outcome.fields(),
        text -> {
          printer.conclude(outcome, test, out != null);
          more.forEach(text::println);
        });
    return completed ? 0 : UserErrorException.Kind.FAILED.exitCode();
  }

  /** A parent process speaks to the user itself. */
  private void advise(String sentences) {
    if (parent == null) {
      CtrlC.advise(sentences);
    }
  }
}

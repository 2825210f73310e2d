package io.tributary.cli.simulate;

import io.tributary.cli.Main;
import io.tributary.cli.OutputFormat;
import io.tributary.cli.Usage;
import io.tributary.cli.Verb;
import io.tributary.cli.job.JobCommand;
import io.tributary.cli.job.NextSteps;
import io.tributary.cli.options.ParentWatch;
import io.tributary.cli.options.TableOptions;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.data.DataFiles;
import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Table;
import io.tributary.client.data.TableExamples;
import io.tributary.client.data.TableReading;
import io.tributary.client.train.ProgramFile;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.RoundRules;
import io.tributary.common.job.Scores;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Json;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.coordinator.JobSheet;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.simulation.virtual.Cluster;
import io.tributary.simulation.virtual.Deal;
import io.tributary.simulation.virtual.Partition;
import io.tributary.simulation.virtual.SimulatedData;
import io.tributary.simulation.virtual.Simulation;
import io.tributary.simulation.virtual.SimulationListener;
import io.tributary.simulation.virtual.SimulationOptions;
import io.tributary.simulation.virtual.SimulationResult;
import io.tributary.simulation.virtual.TextRecords;
import io.tributary.simulation.virtual.TrainerProcesses;
import io.tributary.training.Evaluation;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.network.NetworkKind;
import io.tributary.training.table.ScaledRows;
import io.tributary.training.table.TableEngine;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.Stack;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** {@code tributary simulate}: many virtual sites in one process, for researchers. */
@Command(
    name = "simulate",
    description = {
      "Run a job with virtual sites in this process: the real coordinator, ledger, update pipeline"
          + " and trainers, without sockets and without waiting.",
      "The same job, seed, sites and data give the same model as a real federation, whatever the"
          + " number of workers. See docs/reference/simulation.md."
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
          ("--data --test --config --sites --site-column --partition --dropout --masks --seed --rounds"
                  + " --cohort --quorum --threads --workers --decimal-comma --encoding --resize"
                  + " --initial-weights --kind --output --text --label"
                  + " --decimal-point --delimiter --sheet --header-line --footer-rows --quotes --missing-values")
              .split(" ", -1));

  /** If a table is a query, these choose the query and the jar of its driver. */
  private static final Set<String> OF_QUERIES = Set.of("--data", "--test", "--config");

  @Option(names = "--job", scope = ScopeType.INHERIT, description = "The job's YAML file.")
  private Path job;

  @Option(
      names = "--next-of",
      paramLabel = "FOLDER",
      description =
          "Instead of --job and --out: run every *.yaml of the folder that no other"
              + " process has taken. Results go to FOLDER/NAME.out. NAME.options may hold more options, one word on each line;"
              + " --trainer, --network or a query in it must stand on the command line too.")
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
          "The number of virtual sites. Without it, each file or folder in a directory of texts is a site."
              + " A table needs it, except with --site-column or --partition by-file.")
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
          "The column of the texts' labels. Default: the job's data.label.name, or label.")
  private String labelColumn;

  @Option(
      names = "--test",
      description =
          "A table or pictures that no site has. The finished model is evaluated on them. With evaluate.on: test in the job, so are the models of the rounds.")
  private Path test;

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
      paramLabel = "DIR",
      description = "The model directory that the job's model.initial-weights names.")
  private Path initialWeights;

  @Option(names = "--stop-with-parent", hidden = true)
  private Long parent;

  @Mixin private TableOptions tables;

  @Option(
      names = "--partition",
      scope = ScopeType.INHERIT,
      description =
          "How texts or rows are dealt: "
              + Partition.KINDS
              + ". See docs/reference/simulation.md."
              + " Default: iid, or by-file for texts without --sites.")
  private String partition;

  @Option(
      names = "--dropout",
      description =
          "Probability, below 1, that a site goes away after it took a training task."
              + " Default: ${DEFAULT-VALUE}.")
  private double dropout;

  @Option(
      names = "--masks",
      description =
          "For a job with privacy.masked: really compute the masks. It is slower,"
              + " and the model is the same.")
  private boolean masks;

  @Option(
      names = "--seed",
      scope = ScopeType.INHERIT,
      description =
          "The seed of weights, selection, splits, batches, partition and dropouts. Default: the job's.")
  private Long seed;

  @Option(names = "--rounds", description = "The number of rounds. Default: the job's.")
  Integer rounds;

  @Option(names = "--cohort", description = "Updates wanted a round. Default: see below.")
  private Integer cohort;

  @Option(names = "--quorum", description = "Updates a round needs. Default: see below.")
  private Integer quorum;

  @Option(
      names = "--data",
      scope = ScopeType.INHERIT,
      description =
          "A table, pictures or texts: a file or a directory. Texts are plain, CSV or JSON Lines,"
              + " or lie in folders by label. Default: three plays by speaking role.")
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
          "Threads that each site trains with, as training.threads in a real site's file. Another"
              + " number rounds differently, so the model's digest changes. Default: ${DEFAULT-VALUE}.")
  int threads = 1;

  @Option(
      names = "--out",
      description =
          "A new directory for ledger, model, report.html, rounds.csv and rounds.jsonl. The same"
              + " command goes on from what is there. Default: a temporary one, deleted at the"
              + " end.")
  private Path out;

  @Option(
      names = "--output",
      scope = ScopeType.INHERIT,
      description =
          "text, or json: one JSON object as the last line instead of the conclusions."
              + " Default: ${DEFAULT-VALUE}.")
  private OutputFormat output = OutputFormat.TEXT;

  private SimulationListener quiet; // hears the rounds in place of the user
  private Integer countedSites; // kept, because counting may read all texts

  @Override
  public Integer call() throws IOException {
    Usage.require((job == null) != (study == null), "state either --job FILE or --next-of FOLDER");
    if (parent != null) {
      ParentWatch.stopWith(parent);
    }
    if (study != null) {
      Usage.require(
          out == null && cluster().isEmpty(),
          "--next-of works without --out and without a cluster");
      Usage.require(Files.isDirectory(study), "--next-of " + study + " is no folder");
      return study();
    }
    if (out != null) {
      return simulate(out);
    }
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
                  "Write a picture and the whole table, also as Markdown and CSV. Default: ${FALLBACK-VALUE}.")
          Path plot,
      @Option(names = "--force", description = "Replace these files.") boolean force,
      @Mixin TableOptions written)
      throws IOException {
    Usage.require(job != null, "--job is missing: name the job's file");
    tables = written;
    JobSpec stated = JobFiles.read(job, this::siteCount);
    Usage.require(!stated.asksStatistics(), "a job that asks for statistics is not simulated");
    SimulatedData rows = stated.modelConfig() instanceof TextModelConfig ? texts(stated) : table();
    Usage.require(
        sites != null, "--sites is missing: say how many, or name a table's --site-column");
    Deal deal =
        Deal.of(
            new SimulationRequest(job, data, sites, partition, 0, seed, null, null, null, 1, 1)
                .resolve(Path.of(""), rows));
    Path page = plot == null ? null : deal.sheet(stated.name()).write(plot, force, Map.of()).get(0);
    return print(
        output,
        deal,
        text -> {
          SimulationDisplay.deal(text, deal);
          text.println(
              page == null
                  ? "--plot draws it, and writes the whole table."
                  : "The picture and the whole table are in " + page);
        });
  }

  /** The launcher hands a command with --cluster to Spark, which starts it beside the provider. */
  Optional<Cluster> cluster() {
    Optional<Cluster> cluster =
        ServiceLoader.load(Cluster.class, Cluster.class.getClassLoader()).findFirst();
    Usage.require(
        address == null || cluster.map(Cluster::address).equals(Optional.of(address)),
        cluster.isEmpty()
            ? "--cluster needs Spark: start it by bin/tributary or spark-submit, as"
                + " docs/reference/simulation.md says"
            : "spark-submit --master says where the cluster is: leave out --cluster");
    Usage.require(
        cluster.isEmpty() || workers == null,
        "a cluster's cores are its workers: leave out --workers");
    return cluster;
  }

  /** A command of these options, for a job of a {@link Study}. */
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
      Usage.require(
          agreed.contains(option),
          "%s states %s, but a file may state only %s, and no query. %s"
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
            .anyMatch(path -> path != null && DataFormat.at(path) == DataFormat.SQL);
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
      Usage.require(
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

  /** Runs a job of a study without a word on its rounds, beside others that share its tables. */
  void quietly(
      Path file,
      Integer cores,
      Map<DataSource, Table> read,
      SimulationListener listener,
      PrintWriter warnings)
      throws IOException {
    workers = cores;
    tables.shared = read;
    quiet = listener;
    int unusedInResult = inStudy(file, new PrintWriter(Writer.nullWriter()), warnings);
  }

  private int inStudy(Path file, PrintWriter results, PrintWriter warnings) throws IOException {
    commandLine().setOut(results).setErr(warnings);
    job = file;
    study = file.toAbsolutePath().getParent();
    out = Study.out(file);
    return simulate(out);
  }

  /** Takes the folder's jobs, one after the other. */
  private int study() throws IOException {
    List<String> words = commandLine().getParseResult().expandedArgs();
    List<String> stated = words.subList(words.indexOf("simulate") + 1, words.size());
    Set<Path> tried = new HashSet<>();
    List<Integer> exitCodes = new ArrayList<>(List.of(0));
    int busy;
    int before;
    do {
      busy = 0;
      before = tried.size();
      List<Path> files;
      try (Stream<Path> all = Files.list(study)) {
        files = all.filter(file -> file.toString().endsWith(".yaml")).sorted().toList();
      }
      Usage.require(!files.isEmpty(), "--next-of " + study + " has no job file *.yaml");
      for (Path file : files) {
        if (tried.contains(file) || Study.hasEnded(file)) {
          continue;
        }
        try {
          Study.Work work =
              () -> {
                tried.add(file);
                out().println("Takes " + file);
                SimulateCommand one =
                    of(
                        stated,
                        Study.optionsFile(file),
                        Study.options(file),
                        "If you trust it, add the same words to your command line");
                exitCodes.add(one.inStudy(file, out(), err()));
              };
          busy += Study.take(file, work) ? 0 : 1;
        } catch (UserErrorException | IOException e) {
          tried.add(file);
          err()
              .println(
                  "tributary: "
                      + file
                      + " is left undone: "
                      + OneLine.ofEach(
                          e instanceof IOException io ? Study.whyNot(io) : e.getMessage()));
          exitCodes.add(UserErrorException.Kind.FAILED.exitCode());
        }
      }
    } while (tried.size() > before);
    err()
        .printf(
            "No job of %s is left to take: this process took %d, and others are at work on %d.%nA job that has ended is not run again, also with other options: delete its NAME.out for that.%n",
            study, tried.size(), busy);
    return Collections.max(exitCodes);
  }

  private void requireOptionsFit(ModelConfig model) {
    Usage.require(
        trainer == null || (model instanceof ExternalConfig && network == null),
        "--trainer goes with model.external, and without --network");
    Usage.require(
        (model instanceof ExternalConfig) == (network != null || trainer != null),
        "a job with model.external needs --network FILE or --trainer COMMAND, and no other job takes them");
    Usage.require(
        test == null || model instanceof TableConfig,
        "--test is for jobs with data.features or data.image: leave it out");
  }

  /** The number of sites of a job on texts. */
  public int siteCount() {
    if (countedSites == null) {
      countedSites = textRequest().siteCount();
    }
    Usage.requireRange("--sites", countedSites, 1, Partition.MAX_SITES);
    return countedSites;
  }

  /** The folders of the texts' files, where they are labels or sites for this job; else empty. */
  String folders(JobSpec stated) {
    if (data == null
        || !(stated.modelConfig() instanceof TextModelConfig)
        || (sites != null && stated.objective() != Objective.CLASSIFICATION)) {
      return "";
    }
    return DataFiles.at(data).stream()
        .map(file -> data.relativize(file).getParent())
        .toList()
        .toString();
  }

  private TextRequest textRequest() {
    return new TextRequest(
        data,
        () -> tables.texts(data, textColumns, labelColumn),
        textColumns != null || labelColumn != null,
        sites,
        siteColumn,
        partition);
  }

  /** Reads texts that are dealt whole, and takes their natural sites; null for running text. */
  private TextRecords texts(JobSpec stated) {
    TextRecords texts =
        textRequest().read(stated, warning -> err().println("warning: " + warning)).orElse(null);
    Usage.require(
        texts == null || !tables.excludesTexts(),
        "--decimal-comma and --resize are not for texts: leave them out");
    choosePartition(sites == null ? "by-file" : "iid");
    if (sites == null) {
      sites = texts.parts().size();
    }
    return texts;
  }

  private void choosePartition(String standard) {
    Usage.require(
        siteColumn == null || partition == null || partition.equals("iid"),
        "--site-column says where each row goes: leave out --partition");
    partition = siteColumn != null ? "by-file" : partition != null ? partition : standard;
  }

  /** Reads the job's table, and takes its natural sites; null if a trainer has its own data. */
  private SimulatedData.TableRows table() {
    Usage.require(
        textColumns == null && labelColumn == null,
        "--text and --label are for texts, but the job reads a table: leave them out");
    choosePartition("iid");
    if (trainer != null && data == null && siteColumn == null && partition.equals("iid")) {
      return null;
    }
    Usage.require(data != null, "the job reads a table: name it by --data FILE");
    SimulatedData.TableRows rows =
        new SimulatedData.TableRows(
            tables.read(data, true),
            siteColumn,
            network == null ? null : ProgramFile.of(network),
            kind);
    if (sites == null && partition.equals("by-file")) {
      sites = rows.naturalSites().size();
    }
    return rows;
  }

  private ScaledRows testRows(TableConfig model) {
    Table table = tables.read(test);
    TableReading reading =
        new TableReading(table, IntStream.range(0, table.rows()), model).understood();
    reading
        .problems()
        .forEach(warning -> err().println("warning: " + OneLine.of(warning.toString())));
    Usage.require(reading.usable().length > 0, "--test " + test + " has no row without a gap");
    return reading
        .scaled(
            reading.usable(), TableExamples.scaledHere(model, reading, reading.usable()).features())
        .assembled(model.inputs() + 1);
  }

  private int simulate(Path directory) throws IOException {
    JobSpec stated = JobFiles.read(job, this::siteCount);
    Usage.require(
        !stated.asksStatistics(),
        "statistics are asked of real sites: `tributary client explain` shows one site's answer");
    Usage.require(
        (stated.model().initialWeights() == null) == (initialWeights == null),
        "a job with model.initial-weights needs --initial-weights DIR, and no other job takes it");
    requireOptionsFit(stated.modelConfig());
    if (stated.modelConfig() instanceof TextModelConfig) {
      return simulate(directory, stated, texts(stated));
    }
    SimulatedData.TableRows rows = table();
    try (TrainerProcesses processes =
        trainer == null ? null : new TrainerProcesses(trainer, rows)) {
      return simulate(directory, stated, processes == null ? rows : processes);
    }
  }

  private int simulate(Path directory, JobSpec stated, SimulatedData rows) throws IOException {
    Usage.require(
        sites != null, "--sites is missing: say how many, or name a table's --site-column");
    Usage.require(
        test == null || stated.model().personal() == null,
        "--test does not go with model.personal: only the sites have whole models; leave it out");
    ScaledRows tested = test == null ? null : testRows((TableConfig) stated.modelConfig());
    SimulationOptions options =
        new SimulationRequest(
                job, data, sites, partition, dropout, seed, rounds, cohort, quorum, workers,
                threads)
            .resolve(directory, rows);
    Optional<Cluster> cluster = cluster();
    if (cluster.isEmpty()) {
      Workers.requireRoom(options.job(), options.workers());
    }
    RoundRules rules = options.job().round();
    double share = (double) Math.min(rules.selectedSites(), options.sites()) / options.sites();
    SimulationDisplay display =
        new SimulationDisplay(
            out(),
            options.job().rounds() * share,
            options.data().unit(),
            stated.countsRightTokens() ? Objective.CLASSIFICATION : stated.objective());
    display.onTest(stated.evaluatesOnTest());
    if (quiet == null) {
      LiveLine.show(display);
    }
    SimulationResult result =
        Simulation.run(
            Kinds.with(
                Kinds.with(options.withMasks(masks), "initial-weights", initialWeights),
                "test",
                tested),
            quiet == null ? display : quiet,
            cluster);
    if (study == null) {
      LiveLine.finish();
    }
    Map<String, Object> json = Json.fields(result);
    List<String> more = new ArrayList<>();
    ModelDirectory model =
        CoordinatorHome.job(directory.resolve("coordinator"), stated.name()).modelDirectory();
    if (siteColumn != null) {
      json.put("partition", "column:" + siteColumn);
    }
    if (tested != null && result.isCompleted()) {
      Double loss = result.finalLoss();
      Scores scores = result.scores();
      if (!stated.evaluatesOnTest()) {
        try (TableEngine engine =
            new TableEngine(model.description().table(), model.weights(model.description()))) {
          Evaluation evaluation = engine.evaluate(tested, done -> {});
          loss = evaluation.meanLoss();
          scores = evaluation.answers().scores(stated.data(), tested.count());
        }
      }
      json.put("testLoss", loss);
      json.put("testScores", scores);
      more.add(
          String.format(
              Locale.ROOT,
              "%s: loss %.4f; %s",
              test,
              loss,
              scores == null ? "no scores" : scores.sentence()));
    }
    if (rows != null && share < 1) {
      more.add(
          "Each round trained at %s of %s sites; --cohort %2$s takes all."
              .formatted(rules.cohort(), sites));
    }
    if (out != null) {
      String how =
          "%d sites, partition %s, dropout %s, %d threads, data %s; seconds are virtual"
              .formatted(sites, json.get("partition"), dropout, threads, options.dataName());
      more.add(
          "The report is "
              + JobSheet.report(
                      out.resolve("coordinator"),
                      out.resolve("certs").resolve(CertificateFiles.ROOT),
                      stated.name(),
                      JobCommand.Report.about(how),
                      out.resolve("report.html"),
                      true)
                  .get(0));
    }
    more.add(
        out == null
            ? "The model is deleted now; --out DIR keeps it."
            : "The model is in " + model.path());
    if (out != null && study == null && result.isCompleted()) {
      more.addAll(NextSteps.afterSimulation(options.job(), out));
    }
    if (study != null) {
      DurableFiles.write(out.resolve(Study.RESULT), Json.MAPPER.writeValueAsBytes(json));
    }
    print(
        output,
        json,
        text -> {
          display.conclude(result);
          more.forEach(text::println);
        });
    return result.isCompleted() ? 0 : UserErrorException.Kind.FAILED.exitCode();
  }
}

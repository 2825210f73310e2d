package io.tributary.cli.demo;

import io.tributary.cli.demo.SiteKiller.Meanwhile;
import io.tributary.cli.progress.Counted;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.SiteConfig;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableReading;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Scores;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TableConfig;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.simulation.FederationHome;
import io.tributary.simulation.LocalFederation;
import io.tributary.simulation.LoopbackPort;
import io.tributary.training.table.TableEngine;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/**
 * Heart disease in four real hospitals: a coordinator and four clients over mutual TLS, one of them
 * killed; then what each hospital has gained, and a prediction at one of them. The data: Janosi,
 * Steinbrunn, Pfisterer and Detrano, 1988; UCI Machine Learning Repository, CC BY 4.0.
 */
public final class HeartsDemo extends Demo<HeartsDemo.Result> {
  private static final String ARCHIVE =
      "https://archive.ics.uci.edu/ml/machine-learning-databases/heart-disease/";

  private record Hospital(String site, String file) {}

  private static final List<Hospital> HOSPITALS =
      List.of(
          new Hospital("cleveland", "processed.cleveland.data"),
          new Hospital("hungary", "processed.hungarian.data"),
          new Hospital("switzerland", "processed.switzerland.data"),
          new Hospital("long-beach", "processed.va.data"));

  /** What the user chooses. */
  public static final class Options extends DemoOptions {
    @Option(
        names = "--data",
        description = "A directory with UCI's four files processed.*.data. Default: downloaded.")
    private Path data;

    @Option(
        names = "--seed",
        description = "Seed of the validation patients and the batches. Default: the job's.")
    private Long seed;
  }

  /**
   * The AUC of four models on some held-out patients; null where these are of one kind only.
   *
   * @param own of the hospital's own model; for all patients null
   * @param others mean over the other hospitals' models; for all patients, over all four
   */
  public record Line(
      String patients, long heldOut, Double own, Double others, Double federation, Double pooled) {}

  /**
   * What is printed for machines.
   *
   * @param newPatientIll the probability that the model at the killed site gives
   */
  public record Result(
      int rounds,
      int killed,
      String modelDigest,
      List<Line> auc,
      double newPatientIll,
      double seconds) {}

  private final Options options;
  private final Path examples;
  private SiteKiller killer;

  /** A demo that starts processes of {@code distribution} and prints to {@code out}. */
  public HeartsDemo(Options options, Path distribution, PrintWriter out) {
    super(options, distribution, out);
    this.options = options;
    this.examples = distribution.resolve("examples").resolve("hearts");
  }

  @Override
  Result run(Path directory) throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    LiveLine.show("fetching the hospitals' files and making certificates");
    JobSpec stated = JobSpec.read(examples.resolve("job.yaml"));
    JobSpec job = options.seed == null ? stated : Kinds.with(stated, "seed", options.seed);
    Map<String, Object> reading =
        Kinds.parameters(SiteConfig.read(examples.resolve("site.yaml")).data());
    Map<String, FederationHome.SiteFiles> files = new LinkedHashMap<>();
    for (Hospital hospital : HOSPITALS) {
      files.put(
          hospital.site(),
          new FederationHome.SiteFiles(hospital.file(), patients(hospital), reading, null));
    }
    FederationHome home =
        FederationHome.createWith(directory, job, files, LoopbackPort.free(), Clock.systemUTC());
    say(
        "Heart disease in four hospitals (Janosi, Steinbrunn, Pfisterer, Detrano 1988; UCI, CC BY"
            + " 4.0).");
    say(
        "A logistic regression on %d findings, %d rounds over mutual TLS. No patient's row leaves"
            + " its hospital.",
        job.data().features().size(), job.rounds());
    say("Files and logs: %s%n", home.directory());
    JobSummary summary = federate(home, "patient");
    ModelDirectory model = finishedAt(home, HOSPITALS.get(1).site());
    float[] weights = model.weights(model.description());
    say("%nOn validation patients the federation's model is %s.", summary.scores().sentence());
    List<Line> lines = compare(job, home, weights);
    double ill = predict(model.description().table(), weights);
    LiveLine.finish();
    sayNext(job, summary, home);
    return new Result(
        summary.rounds(),
        killer.killed() ? 1 : 0,
        model.description().digest(),
        lines,
        ill,
        (System.nanoTime() - startNanos) / 1e9);
  }

  /** Shows what private records cost the four hospitals. */
  public PriceOfPrivacy price(double epsilon) throws IOException, InterruptedException {
    var unusedChecked = PriceOfPrivacy.rules(epsilon);
    return inDirectory(directory -> {
      DataSource reading = SiteConfig.read(examples.resolve("site.yaml")).data();
      SortedMap<SiteName, SiteTable> sites = new TreeMap<>();
      for (Hospital hospital : HOSPITALS) {
        Path file =
            Files.write(
                Files.createDirectories(directory).resolve(hospital.file()), patients(hospital));
        sites.put(
            new SiteName(hospital.site()),
            (SiteTable) SiteData.read(Kinds.with(reading, "path", file.toString()), null));
      }
      JobSpec noisy = JobSpec.read(examples.resolve("private.yaml"));
      JobSpec plain = Kinds.with(JobSpec.read(examples.resolve("job.yaml")), "data", noisy.data());
      say(
          "Heart disease in four hospitals: examples/hearts/private.yaml, and job.yaml with the"
              + " same scaling.");
      return PriceOfPrivacy.measure(
          this,
          epsilon,
          options.seed == null ? plain : Kinds.with(plain, "seed", options.seed),
          noisy,
          sites,
          "AUC",
          Scores::auc,
          directory);
    });
  }

  private byte[] patients(Hospital hospital) throws IOException, InterruptedException {
    String instead =
        "The demo needs a connection to %s, or --data DIR with the files %s from there"
            .formatted(
                ARCHIVE, HOSPITALS.stream().map(Hospital::file).collect(Collectors.joining(", ")));
    Path recipe = examples.resolveSibling("reproduce/heart/table.yaml");
    FetchedFiles.Wanted wanted =
        new FetchedFiles.Wanted(
            "The patients of " + hospital.site(),
            hospital.file(),
            ConfigReader.readYamlKeys(recipe).path("files").path(hospital.file()).asText(),
            URI.create(ARCHIVE + hospital.file()),
            instead + ". `tributary demo` runs without a network");
    return Files.readAllBytes(
        options.data != null ? wanted.in(options.data) : FetchedFiles.ofUser().get(wanted));
  }

  @Override
  List<String> startSites(LocalFederation federation) throws IOException {
    killer = new SiteKiller(federation, HOSPITALS.get(1).site(), 1, true, Meanwhile.WAITS);
    return super.startSites(federation);
  }

  @Override
  Optional<String> look(LocalFederation federation, Optional<JobStatus> status)
      throws IOException, InterruptedException {
    return status.isEmpty() ? Optional.empty() : killer.observe(status.get());
  }

  private static ModelDirectory finishedAt(FederationHome home, String site) {
    try (Stream<Path> models = Files.list(home.siteDirectory(site).resolve("home/finished"))) {
      return new ModelDirectory(models.findFirst().orElseThrow(IOException::new));
    } catch (IOException e) {
      throw new UserErrorException(
          UserErrorException.Kind.FAILED,
          site + " has no finished model: --keep keeps the logs that say why",
          e);
    }
  }

  private List<Line> compare(JobSpec job, FederationHome home, float[] federation) {
    List<Line> lines = new ArrayList<>();
    String row = "%-14s %10s %11s %15s %11s %13s";
    say(
        "%nAUC: how often an ill patient gets a higher risk than a healthy one (0.5 is chance, 1 is"
            + " always).");
    say(
        row,
        "patients of",
        "validation",
        "own model",
        "others' models",
        "federation",
        "all in one");
    try (Comparison comparison = new Comparison(job, home, 1, new Counted())) {
      float[] initial = InitialWeights.create(job.modelConfig().layout(), job.seed());
      float[] pooled = comparison.pooled(initial);
      Map<String, float[]> alone = new LinkedHashMap<>();
      home.sites().forEach(site -> alone.put(site, comparison.alone(site, initial)));
      for (String name : Stream.concat(home.sites().stream(), Stream.of("all four")).toList()) {
        boolean all = !alone.containsKey(name);
        Function<float[], Scores> here =
            weights -> all ? comparison.union(weights) : comparison.own(name, weights);
        Scores scores = here.apply(federation);
        if (scores.auc() == null) {
          lines.add(new Line(name, scores.examples(), null, null, null, null));
          say("%-14s %10s %11s", name, scores.examples(), "-, all " + scores.majority());
          continue;
        }
        double others =
            home.sites().stream()
                .filter(site -> !site.equals(name))
                .mapToDouble(site -> here.apply(alone.get(site)).auc())
                .average()
                .orElseThrow();
        Line line =
            new Line(
                name,
                scores.examples(),
                all ? null : here.apply(alone.get(name)).auc(),
                others,
                scores.auc(),
                here.apply(pooled).auc());
        lines.add(line);
        say(
            row,
            name,
            line.heldOut(),
            number(line.own()),
            number(others),
            number(line.federation()),
            number(line.pooled()));
      }
    }
    say(
        "others' models: each trained at one hospital alone, in the mean. all in one: trained on"
            + " all rows in one place.");
    say("With so few patients, one hospital's figures change much with --seed.");
    return lines;
  }

  private double predict(TableConfig model, float[] weights) {
    Table patient =
        Table.read(DataSource.of(examples.resolve("new.csv").toString()), DataLimits.standard());
    float[] row = new float[model.features().size()];
    new TableReading(patient, IntStream.of(0), model.features(), null)
        .understood()
        .scaled(new int[] {0}, model.features())
        .source()
        .read(0, row);
    double ill = new TableEngine(model, weights).predict(row)[1];
    say(
        "%nA new, invented patient, by the model in the state directory of %s:",
        HOSPITALS.get(1).site());
    say(
        "  %s",
        IntStream.range(0, row.length)
            .mapToObj(c -> patient.names().get(c) + " " + patient.texts(c).apply(0))
            .collect(Collectors.joining(", ")));
    say(
        "  probability of heart disease: %.2f. This shows the software; it is no medical advice.%n",
        ill);
    return ill;
  }
}

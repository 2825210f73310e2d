package io.tributary.cli.demo;

import static io.tributary.common.config.UserErrorException.failed;
import static io.tributary.common.config.UserErrorException.usage;

import io.tributary.cli.progress.Counted;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.SiteConfig;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.SiteData;
import io.tributary.client.scoring.Baseline;
import io.tributary.client.train.ModelTrainer;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Scores;
import io.tributary.common.model.Feature;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.older.OlderClones;
import io.tributary.common.runtime.ResidentMemory;
import io.tributary.common.tensor.Layout;
import io.tributary.common.time.Durations;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.examples.spam.Mail;
import io.tributary.examples.spam.MailingListSites;
import io.tributary.examples.spam.SpamCorpus;
import io.tributary.simulation.FederationHome;
import io.tributary.simulation.LocalFederation;
import io.tributary.simulation.LoopbackPort;
import io.tributary.simulation.ManagedProcess;
import io.tributary.training.TrainingEngine;
import io.tributary.training.pretrained.ImportOptions;
import io.tributary.training.pretrained.PretrainedImport;
import io.tributary.training.pretrained.PretrainedModel;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A pretrained encoder put to use across sites that differ as much as sites do: SpamAssassin's
 * mails by mailing list, most of which have hardly any spam or nothing else.
 *
 * <pre>
 *   corpus ─► mails by list ─► a site each ─┐
 *   MiniLM ─► coordinator's home ───────────┴► processes ─► rounds ─► macro-F1, and whom to beat
 * </pre>
 *
 * <p>Real processes over mutual TLS on loopback: a coordinator, and a few hosts of several sites
 * each. Every site has its own certificate, connection, home and data.
 */
public final class SpamDemo extends Demo<SpamResult> {
  private static final int MAX_HOSTS = 4;

  private final SpamOptions options;
  private final Map<Long, Long> peakBytes = new LinkedHashMap<>(); // by process
  private Map<String, List<Mail>> mails = Map.of(); // by site
  private List<List<String>> hosts = List.of(); // the sites of each process

  /** A demo that starts processes of {@code distribution} and prints to {@code out}. */
  public SpamDemo(SpamOptions options, Path distribution, PrintWriter out) {
    super(options, distribution, out);
    this.options = options;
  }

  private record Prepared(JobSpec job, FederationHome home, Path imported) {
    /** The weights that the coordinator started from: they follow from the job and the import. */
    float[] initialWeights() throws IOException {
      return Baseline.firstWeights(job, imported);
    }
  }

  private Prepared prepare(Path directory) throws IOException, InterruptedException {
    LiveLine.show("fetching and reading the mails");
    mails = readMails();
    Path source = SpamSources.model(options.model, note -> say("%s", note));
    LiveLine.show("importing the encoder and making certificates");
    Path imported = directory.resolve("coordinator/home/imported/minilm");
    Files.createDirectories(imported.getParent());
    String digest = PretrainedImport.read(source, ImportOptions.DEFAULTS).write(imported);
    Path tokenizer = directory.resolve(PretrainedModel.TOKENIZER_FILE);
    Files.copy(imported.resolve(PretrainedModel.TOKENIZER_FILE), tokenizer);
    JobSpec job = options.job(statedJob(distribution, imported), mails.size(), digest);
    FederationHome home =
        FederationHome.createWith(
            directory,
            job,
            SpamSites.files(mails, tokenizer),
            LoopbackPort.free(),
            Clock.systemUTC());
    return new Prepared(job, home, imported);
  }

  /**
   * Shows what private records cost. Each mail is encoded once; the head is then a logistic
   * regression on a table of these numbers.
   */
  public PriceOfPrivacy price(double epsilon) throws IOException, InterruptedException {
    var unusedChecked = PriceOfPrivacy.rules(epsilon);
    if (options.tune != SpamOptions.Tune.HEAD) {
      throw usage(
          "--epsilon goes with --tune head only: twelve runs of another kind would take days");
    }
    return inDirectory(
        directory -> {
          Prepared prepared = prepare(directory);
          JobSpec job = prepared.job();
          JobSpec table = head(job);
          List<String> columns = table.data().features().stream().map(Feature::name).toList();
          long began = System.nanoTime();
          SortedMap<SiteName, SiteData> sites = encoded(prepared, columns);
          double seconds = (System.nanoTime() - began) / 1e9;
          say(
              "Each mail is encoded once, in %s; all runs train a linear head on these"
                  + " numbers.",
              Durations.ofSeconds(seconds));
          JobSpec plain =
              table
                  .with(job.seed(), job.rounds(), job.round())
                  .withLocal(job.local())
                  .withUpdate(job.update())
                  .withServer(job.server());
          JobSpec noisy = JobSpec.read(distribution.resolve("examples/jobs/spam-private.yaml"));
          return PriceOfPrivacy.measure(
              this,
              epsilon,
              plain,
              plain
                  .withLocal(noisy.local())
                  .withServer(noisy.server())
                  .withAggregation(noisy.aggregation()),
              sites,
              "Macro-F1",
              Scores::macroF1,
              seconds,
              directory);
        });
  }

  /** The shipped job with the encoder's own tokenizer, whose file differs between hub and jar. */
  static JobSpec statedJob(Path distribution, Path imported) {
    String tokenizer = new ModelDirectory(imported).description().textConfig().tokenizer();
    return OlderClones.apply(
        JobSpec.read(distribution.resolve("examples/jobs/spam.yaml")),
        List.of(),
        Map.of("model.tokenizer", "'" + tokenizer + "'"));
  }

  /** The job's head alone: a logistic regression on what the encoder makes of a mail. */
  static JobSpec head(JobSpec job) {
    return JobSpec.fromYaml(
        "{name: spam, rounds: 1, model: {preset: logistic-regression}, local: {learning-rate: 1, steps: 1}, round: {cohort: 1}, data: {held-out-share: %s, label: {name: label, classes: %s}, features: %s}}"
            .formatted(
                job.data().heldOutShare(),
                job.data().classes(),
                IntStream.range(0, ((TransformerConfig) job.modelConfig()).width())
                    .mapToObj("{name: x%s, mean: 0, deviation: 1}"::formatted)
                    .toList()));
  }

  private SortedMap<SiteName, SiteData> encoded(Prepared prepared, List<String> columns)
      throws IOException {
    float[] weights = prepared.initialWeights();
    int all = mails.values().stream().mapToInt(List::size).sum();
    AtomicInteger done = new AtomicInteger();
    Counted shown = new Counted();
    LiveLine.show(shown);
    SortedMap<SiteName, SiteData> sites = new TreeMap<>();
    try (TrainingEngine engine =
        new TrainingEngine(
            1, Math.max(2, Math.min(MAX_HOSTS, Runtime.getRuntime().availableProcessors())))) {
      for (String site : mails.keySet()) {
        SiteConfig config = SiteConfig.read(prepared.home().siteConfig(site));
        List<String> lines = new ArrayList<>(List.of(String.join(",", columns) + ",label"));
        new ModelTrainer(engine, SiteData.read(config.data(), config.tokenizerPath()))
            .encode(
                prepared.job(),
                weights,
                () -> shown.at("encoding mail", done.incrementAndGet(), all),
                (features, label) ->
                    lines.add(
                        Arrays.toString(features).replaceAll("[\\[\\] ]", "")
                            + ","
                            + prepared.job().data().classes().get(label)));
        sites.put(
            new SiteName(site),
            SiteData.read(
                DataSource.of(
                    Files.write(prepared.home().siteDirectory(site).resolve("features.csv"), lines)
                        .toString()),
                null));
      }
    }
    return sites;
  }

  @Override
  SpamResult run(Path directory) throws IOException, InterruptedException {
    Prepared prepared = prepare(directory);
    JobSpec job = prepared.job();
    FederationHome home = prepared.home();
    int cores = Runtime.getRuntime().availableProcessors();
    hosts = SpamSites.hosts(mails, Math.min(Math.min(MAX_HOSTS, cores), mails.size()));
    introduce(job, home);
    long startNanos = System.nanoTime();
    JobSummary summary = federate(home, "mail");
    double federationSeconds = (System.nanoTime() - startNanos) / 1e9;
    float[] initial = prepared.initialWeights();
    Counted shown = new Counted();
    LiveLine.show(shown);
    try (Comparison evaluator = new Comparison(job, home, cores, shown)) {
      SpamResult result = conclude(evaluator, initial, summary, startNanos, federationSeconds);
      LiveLine.finish();
      sayNext(job, summary, home);
      return result;
    }
  }

  private Map<String, List<Mail>> readMails() throws IOException, InterruptedException {
    Path source = SpamSources.mails(options.data);
    List<Mail> all;
    try {
      all = SpamCorpus.read(source);
    } catch (IOException e) {
      throw new UserErrorException(
          UserErrorException.Kind.FAILED, "the mails cannot be read: " + e.getMessage(), e);
    }
    Map<String, List<Mail>> sites = MailingListSites.split(all, options.sites);
    if (sites.size() < 2) {
      throw new UserErrorException(
          UserErrorException.Kind.FAILED,
          "%s has %s mailing lists with at least %s different mails: two are needed for a federation"
              .formatted(source, sites.size(), MailingListSites.MIN_MAILS));
    }
    long used = sites.values().stream().mapToLong(List::size).sum();
    say(
        "SpamAssassin by mailing list: %d sites with %,d of %,d different mails (the rest is of"
            + " smaller lists), headers stripped; they never leave their site.",
        sites.size(), used, all.size());
    return sites;
  }

  private void introduce(JobSpec job, FederationHome home) {
    say("  %-42s %6s %6s %6s", "site", "mails", "spam", "share");
    mails.forEach(
        (site, list) ->
            say(
                "  %-42s %,6d %,6d %5.0f%%",
                site,
                list.size(),
                SpamSites.spam(list),
                100.0 * SpamSites.spam(list) / list.size()));
    Layout layout = job.modelConfig().layout();
    say(
        "Model: all-MiniLM-L6-v2, %,d parameters, of which %,d are trained (--tune %s); %d rounds"
            + " over mutual TLS on loopback.",
        layout.parameterCount(), layout.trainableCount(), options.tune, job.rounds());
    say("Processes: a coordinator and %d that host the sites.", hosts.size());
    say("Files and logs: %s", home.directory());
    say("");
  }

  @Override
  List<String> startSites(LocalFederation federation) throws IOException {
    List<String> clients = new ArrayList<>();
    for (List<String> sites : hosts) {
      String name = "client-" + (clients.size() + 1);
      federation.startHost(name, sites);
      clients.add(name);
    }
    return clients;
  }

  @Override
  Optional<String> look(LocalFederation federation, Optional<JobStatus> status) {
    ManagedProcess coordinator = federation.process(LocalFederation.COORDINATOR);
    observeMemory(coordinator.pid());
    for (int i = 1; i <= hosts.size(); i++) {
      ManagedProcess client = federation.process("client-" + i);
      observeMemory(client.pid());
      if (!client.alive() && client.exitCode().orElse(0) != 0 && coordinator.alive()) {
        throw failed(client.name() + " has ended", client);
      }
    }
    return Optional.empty();
  }

  /** Asks while the process runs, for the system forgets with it. */
  private void observeMemory(long pid) {
    long bytes = ResidentMemory.peakBytes(pid);
    if (bytes > 0) {
      peakBytes.put(pid, bytes);
    }
  }

  private SpamResult conclude(
      Comparison evaluator,
      float[] initial,
      JobSummary summary,
      long startNanos,
      double federationSeconds)
      throws IOException {
    ModelDirectory models = new ModelDirectory(Path.of(summary.modelDirectory()));
    float[] trained = models.weights(models.description());
    Map<String, Double> before = new LinkedHashMap<>();
    Map<String, Double> after = new LinkedHashMap<>();
    double initialF1 = score(evaluator, initial, before);
    double finalF1 = score(evaluator, trained, after);
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    say("");
    say(
        "Macro-F1 (0 to 1, higher is better) on all sites' validation mails: %.3f before, %.3f after"
            + " %d rounds (%s, and %s to evaluate).",
        initialF1,
        finalF1,
        summary.rounds(),
        Durations.ofSeconds(federationSeconds),
        Durations.ofSeconds(seconds - federationSeconds));
    Map<String, Double> alone = new LinkedHashMap<>();
    Double pooled = null;
    if (!options.noBaseline) {
      say(
          "For comparison, not counted in the time: all mails in one place, and each site alone"
              + " ...");
      pooled = evaluator.union(evaluator.pooled(initial)).macroF1();
      for (String site : mails.keySet()) {
        alone.put(site, evaluator.union(evaluator.alone(site, initial)).macroF1());
      }
    }
    Double aloneMean =
        alone.isEmpty()
            ? null
            : alone.values().stream().collect(Collectors.averagingDouble(each -> each));
    observeMemory(ProcessHandle.current().pid());
    List<SpamResult.Site> perSite = new ArrayList<>();
    mails.forEach(
        (site, list) ->
            perSite.add(
                new SpamResult.Site(
                    site,
                    list.size(),
                    (int) SpamSites.spam(list),
                    before.get(site),
                    after.get(site),
                    alone.get(site))));
    SpamResult result =
        new SpamResult(
            mails.size(),
            mails.values().stream().mapToInt(List::size).sum(),
            hosts.size(),
            summary.rounds(),
            options.tune.toString(),
            initialF1,
            finalF1,
            aloneMean,
            pooled,
            summary.modelDigest(),
            options.kept() ? summary.modelDirectory() : null,
            summary.bytesUp(),
            summary.bytesDown(),
            seconds,
            federationSeconds,
            peakBytes.isEmpty()
                ? null
                : peakBytes.values().stream().mapToLong(Long::longValue).sum(),
            perSite);
    print(result);
    return result;
  }

  /** Scores a model on the union, and at each site that holds out both kinds. */
  private double score(Comparison evaluator, float[] weights, Map<String, Double> own) {
    double union = evaluator.union(weights).macroF1();
    for (String site : mails.keySet()) {
      Scores scores = evaluator.own(site, weights);
      if (scores.majorityAccuracy() < 1) {
        own.put(site, scores.macroF1());
      }
    }
    return union;
  }

  private void print(SpamResult result) {
    say(
        "  %-42s %8s %8s %8s",
        "site (F1, higher is better; own mails)", "before", "after", "alone*");
    for (SpamResult.Site site : result.perSite()) {
      say(
          "  %-42s %8s %8s %8s",
          site.site(),
          number(site.macroF1Initial()),
          number(site.macroF1Final()),
          number(site.macroF1Alone()));
    }
    say(
        "  - where a site has validation mails of one kind only; * its own model, on all sites' mails");
    if (result.macroF1Pooled() != null) {
      say(
          "Mean of the sites alone: %s. All mails in one place, as many steps as all sites: %s.",
          number(result.macroF1AloneMean()), number(result.macroF1Pooled()));
    }
    say(
        "%.1f MB up, %.1f MB down; all processes together at most %s.",
        result.bytesUp() / 1e6,
        result.bytesDown() / 1e6,
        result.peakResidentBytes() == null
            ? "unknown memory"
            : String.format(Locale.ROOT, "%.1f GB", result.peakResidentBytes() / 1e9));
  }
}

package io.tributary.cli.demo;

import io.tributary.cli.demo.SiteKiller.Meanwhile;
import io.tributary.cli.progress.Counted;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.data.texts.TextDataset;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.time.Durations;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.examples.shakespeare.RoleSites;
import io.tributary.examples.shakespeare.SpokenPlays;
import io.tributary.simulation.FederationHome;
import io.tributary.simulation.LocalFederation;
import io.tributary.simulation.LoopbackPort;
import io.tributary.training.decode.ByteText;
import io.tributary.training.decode.DecodingEngines;
import io.tributary.training.decode.GeneratedText;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.decode.TextGenerator;
import io.tributary.training.decode.TextGenerator.Listener;
import io.tributary.training.decode.TokenChoice.SamplingSettings;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The main job, end to end: three plays split by speaking role, a real coordinator process and one
 * real process a site over mutual TLS on loopback, federated averaging for some rounds, one site
 * killed while it trains, and an honest comparison.
 *
 * <pre>
 *   plays → sites' texts → certificates → processes → rounds (table) → baseline → sample
 * </pre>
 */
final class ShakespeareDemo extends Demo<DemoResult> {
  private static final double LN_2 = StrictMath.log(2);
  private static final String PROMPT = "To be, or not to be";
  private static final int SAMPLE_BYTES = 300;

  private final ShakespeareOptions options;
  private SiteKiller killer;

  /** A demo that starts processes of {@code distribution} and prints to {@code out}. */
  public ShakespeareDemo(ShakespeareOptions options, Path distribution, PrintWriter out) {
    super(options, distribution, out);
    this.options = options;
  }

  @Override
  DemoResult run(Path directory) throws IOException, InterruptedException {
    LiveLine.show("reading the plays and making certificates");
    Map<String, byte[]> texts = texts();
    JobSpec job = job();
    FederationHome home =
        FederationHome.create(directory, job, texts, LoopbackPort.free(), Clock.systemUTC());
    introduce(job, texts, home);
    long startNanos = System.nanoTime();
    JobSummary summary = federate(home, "byte");
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    if (summary.heldOutLossInitial() == null || summary.heldOutLossFinal() == null) {
      throw new UserErrorException(
          UserErrorException.Kind.FAILED,
          "no site reported a validation loss: --keep keeps the logs that say why");
    }
    return conclude(job, home, summary, seconds);
  }

  private JobSpec job() {
    JobSpec job = JobSpec.read(distribution.resolve("examples/jobs/shakespeare.yaml"));
    // One site is killed and one more may fail: the rest make the quorum.
    int quorum = Math.max(PrivacyRules.FEWEST_MEMBERS, options.sites - 2);
    return job.with(options.seed, options.rounds, job.round().withCohort(options.sites, quorum));
  }

  private Map<String, byte[]> texts() throws IOException {
    Map<String, byte[]> texts = new LinkedHashMap<>();
    RoleSites.split(SpokenPlays.read(), options.sites)
        .forEach((name, text) -> texts.put(name, text.getBytes(StandardCharsets.UTF_8)));
    return texts;
  }

  private void introduce(JobSpec job, Map<String, byte[]> texts, FederationHome home) {
    long bytes = texts.values().stream().mapToLong(text -> text.length).sum();
    say(
        "Shakespeare by speaking role: %d sites, %,d bytes of text that never leave them.",
        texts.size(), bytes);
    texts.forEach((name, text) -> say("  %-20s %,9d bytes", name, text.length));
    say(
        "Model: %,d parameters; %d rounds of federated averaging over mutual TLS on loopback.",
        job.modelConfig().layout().parameterCount(), job.rounds());
    say("Files and logs: %s", home.directory());
    say("");
  }

  @Override
  List<String> startSites(LocalFederation federation) throws IOException {
    List<String> sites = federation.home().sites();
    killer =
        new SiteKiller(
            federation,
            sites.get(1),
            2,
            false,
            sites.size() > PrivacyRules.FEWEST_MEMBERS ? Meanwhile.GOES_ON : Meanwhile.WAITS);
    return super.startSites(federation);
  }

  @Override
  Optional<String> look(LocalFederation federation, Optional<JobStatus> status)
      throws IOException, InterruptedException {
    return options.noKill || status.isEmpty() ? Optional.empty() : killer.observe(status.get());
  }

  private DemoResult conclude(
      JobSpec job, FederationHome home, JobSummary summary, double seconds) {
    String largest =
        home.sites().stream()
            .max(Comparator.comparingInt(site -> data(home, site).byteCount()))
            .orElseThrow();
    say("");
    say(
        "Validation loss on all sites' validation text: %s before, %s after %d rounds (%s).",
        loss(summary.heldOutLossInitial()),
        loss(summary.heldOutLossFinal()),
        summary.rounds(),
        Durations.ofSeconds(seconds));
    Double alone = options.noBaseline ? null : baseline(job, home, largest);
    if (alone != null) {
      say(
          "Largest site alone (%s), as many steps, stopped early: %s on the same text.",
          largest, loss(alone));
    }
    say(
        "Coordinator: %s resident at most; %.1f MB up, %.1f MB down; round overhead %.2f s"
            + " (median).",
        summary.peakResidentBytes() == null
            ? "unknown memory"
            : Math.round(summary.peakResidentBytes() / 1e6) + " MB",
        summary.bytesUp() / 1e6,
        summary.bytesDown() / 1e6,
        summary.roundOverheadSecondsMedian());
    Path models = Path.of(summary.modelDirectory());
    LiveLine.show("writing a sample");
    say("");
    say("The global model continues \"%s\":", PROMPT);
    say("%s", sample(models));
    LiveLine.finish();
    say("");
    sayNext(job, summary, home);
    return new DemoResult(
        summary.rounds(),
        home.sites().size(),
        killer.killed() ? 1 : 0,
        killer.rejoined() ? 1 : 0,
        summary.heldOutLossInitial(),
        summary.heldOutLossFinal(),
        largest,
        alone,
        summary.modelDigest(),
        options.kept() ? summary.modelDirectory() : null,
        summary.bytesUp(),
        summary.bytesDown(),
        seconds,
        summary.peakResidentBytes(),
        summary.roundOverheadSecondsMedian());
  }

  private double baseline(JobSpec job, FederationHome home, String largest) {
    Counted shown = new Counted();
    LiveLine.show(shown);
    say("Now %s trains alone, for comparison (not counted in the time) ...", largest);
    try (Comparison comparison = new Comparison(job, home, 1, shown)) {
      float[] initial = InitialWeights.create(job.modelConfig().layout(), job.seed());
      return comparison.unionLoss(
          comparison.stoppedEarly(largest, initial, roundsTaken(home, largest)));
    }
  }

  /** Rounds in which the site's update was folded, from the coordinator's own record. */
  private int roundsTaken(FederationHome home, String site) {
    return (int)
        records(home).stream()
            .flatMap(record -> record.sites().stream())
            .filter(each -> each.site().equals(site) && each.state().equals("folded"))
            .count();
  }

  private static TextDataset data(FederationHome home, String site) {
    return TextDataset.read(home.siteDirectory(site).resolve("data"));
  }

  private static String sample(Path models) {
    ModelDirectory directory = new ModelDirectory(models);
    ModelDescription description = directory.description();
    TextGenerator generator =
        new TextGenerator(
            description.textConfig(),
            directory.weights(description),
            new ByteText(description.textConfig().vocabularySize()),
            DecodingEngines.cached());
    GenerationSettings settings =
        GenerationSettings.of(SamplingSettings.of(0.7, 20, 1), SAMPLE_BYTES);
    GeneratedText sample =
        generator.generate(List.of(PROMPT), settings, Listener.none()).texts().get(0);
    return ("> " + PROMPT + sample.text()).replace("\n", "\n> ");
  }

  private static String loss(double loss) {
    return String.format(Locale.ROOT, "%.3f nats (%.3f bits) per byte", loss, loss / LN_2);
  }
}

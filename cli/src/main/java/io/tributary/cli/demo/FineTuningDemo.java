package io.tributary.cli.demo;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.cli.job.NextSteps;
import io.tributary.cli.progress.LiveLine;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.examples.shakespeare.RoleSites;
import io.tributary.examples.shakespeare.SpokenPlays;
import io.tributary.simulation.FederationHome;
import io.tributary.simulation.LocalFederation;
import io.tributary.simulation.LoopbackPort;
import io.tributary.training.natives.PlatformSupport;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Option;

/**
 * Four Shakespeare roles fine-tune a pretrained language model with LoRA, and one is killed on the
 * way. If the model cannot be had, they train a tiny transformer from scratch.
 */
public final class FineTuningDemo extends Demo<FineTuningResult> {
  private static final int SITES = 4;
  private static final String PROMPT = "Good morrow, my lord. The night";

  /** What the user chooses. */
  public static final class Options extends DemoOptions {
    @Option(
        names = "--seed",
        description = "Seed of the first weights, splits and batches. Default: the job's.")
    private Long seed;
  }

  /** The job that can run here, with the keys of its file. */
  private record Plan(String model, boolean pretrained, ObjectNode keys) {}

  private final Options options;
  private JobSpec job;
  private SiteKiller killer;

  /** A demo that starts processes of {@code distribution} and prints to {@code out}. */
  public FineTuningDemo(Options options, Path distribution, PrintWriter out) {
    super(options, distribution, out);
    this.options = options;
  }

  @Override
  FineTuningResult run(Path directory) throws IOException, InterruptedException {
    Plan plan = plan();
    long startNanos = System.nanoTime();
    FederationHome home = prepare(plan, directory);
    JobSummary summary = federate(home, plan.pretrained() ? "token" : "byte");
    if (summary.heldOutLossInitial() == null || summary.heldOutLossFinal() == null) {
      throw UserErrorException.failed(
          "the sites reported no validation loss: run with --keep and read their logs");
    }
    say(
        "%nValidation loss (lower is better): %.3f before, %.3f after.",
        summary.heldOutLossInitial(), summary.heldOutLossFinal());
    LiveLine.show("continuing a prompt with both models");
    Continuations texts = Continuations.of(Path.of(summary.modelDirectory()), job.seed(), PROMPT);
    LiveLine.finish();
    say(
        "%nBefore%s:%n%s",
        plan.pretrained() ? "" : " (random weights)", (PROMPT + texts.before() + " ...").indent(2));
    say("After:%n%s", (PROMPT + texts.after() + " ...").indent(2));
    if (!plan.pretrained()) {
      say(
          "A minute from scratch teaches only the commonest words. Each text is cut where it begins to loop.%n");
    }
    sayNext(job, summary, home);
    sayOwnTexts();
    return new FineTuningResult(
        plan.model(),
        plan.pretrained(),
        home.sites().size(),
        killer.killed() ? 1 : 0,
        killer.rejoined() ? 1 : 0,
        summary.heldOutLossInitial(),
        summary.heldOutLossFinal(),
        PROMPT,
        texts.before(),
        texts.after(),
        options.kept() ? summary.modelDirectory() : null,
        (System.nanoTime() - startNanos) / 1e9);
  }

  private Plan plan() {
    PlatformSupport.require(/* tokenizes= */ false); // the tiny model needs no more
    HubModel model = pretrainedModel();
    try {
      model.fetch();
      say("%d sites fine-tune %s with LoRA.", SITES, model.name());
      return new Plan(model.name(), true, example("demo.yaml"));
    } catch (UserErrorException e) {
      say("No pretrained model, because %s.", e.getMessage());
      say("%d sites train the built-in tiny transformer from scratch instead.", SITES);
      ObjectNode tiny = example("demo-tiny.yaml");
      return new Plan(tiny.at("/model/preset").asText(), false, tiny);
    }
  }

  private HubModel pretrainedModel() {
    JsonNode model = example("demo.yaml").path("model");
    return new HubModel(model.path("from").asText(), model.path("revision").textValue());
  }

  private ObjectNode example(String file) {
    return ConfigReader.readYamlKeys(distribution.resolve("examples/jobs").resolve(file));
  }

  private FederationHome prepare(Plan plan, Path directory) throws IOException {
    LiveLine.show("preparing the model and making certificates");
    if (options.seed != null) {
      plan.keys().put("seed", options.seed);
    }
    String yaml = ConfigReader.toYaml(plan.keys());
    job = readJob(Files.writeString(Files.createDirectories(directory).resolve("job.yaml"), yaml));
    Map<String, byte[]> texts = largestRoles();
    FederationHome home =
        FederationHome.create(directory, job, texts, LoopbackPort.free(), Clock.systemUTC());
    Files.writeString(home.job(), yaml); // as stated: the coordinator resolves model.from itself
    say("Each is a process on mutual TLS, with one Shakespeare role whose lines never leave it:");
    texts.forEach((site, text) -> say("  %-16s %,7d bytes", site, text.length));
    say("Files and logs: %s%n", directory);
    return home;
  }

  /** The split's last site, a chorus of all smaller roles, is left out. */
  private static Map<String, byte[]> largestRoles() throws IOException {
    Map<String, byte[]> texts = new LinkedHashMap<>();
    RoleSites.split(SpokenPlays.read(), SITES + 1).entrySet().stream()
        .limit(SITES)
        .forEachOrdered(
            role -> texts.put(role.getKey(), role.getValue().getBytes(StandardCharsets.UTF_8)));
    return texts;
  }

  @Override
  List<String> startSites(LocalFederation federation) throws IOException {
    killer =
        new SiteKiller(federation, federation.home().sites().get(1), job.rounds(), false, false);
    return super.startSites(federation);
  }

  @Override
  Optional<String> look(LocalFederation federation, Optional<JobStatus> status)
      throws IOException, InterruptedException {
    return status.isPresent() ? killer.observe(status.get()) : Optional.empty();
  }

  private void sayOwnTexts() {
    say("%nTo fine-tune on your own texts (docs/how-to/fine-tuning.md), write job.yaml:");
    say("  name: mine%n  model: {from: %s, tuning: {kind: lora}}", pretrainedModel().name());
    say("Put one text file for each site into sites/, and run:");
    say("  %s simulate --job job.yaml --data sites --out run", NextSteps.command());
    say("  %s generate --model run --prompt \"Dear colleague\"", NextSteps.command());
  }
}

package io.tributary.cli.demo;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.cli.demo.SiteKiller.Meanwhile;
import io.tributary.cli.job.NextSteps;
import io.tributary.cli.progress.LiveLine;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.system.UserCache;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.simulation.FederationHome;
import io.tributary.simulation.LocalFederation;
import io.tributary.simulation.LoopbackPort;
import io.tributary.training.natives.PlatformSupport;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/**
 * Four sites fine-tune a pretrained language model with LoRA, and one is killed on the way. If the
 * model cannot be had, other sites train a tiny transformer from scratch.
 */
public final class FineTuningDemo extends Demo<FineTuningResult> {
  /** What the user chooses. */
  public static final class Options extends DemoOptions {
    @Option(
        names = "--seed",
        description = "Seed of the first weights, splits and batches. Default: the job's.")
    private Long seed;
  }

  /** The job that can run here, with the keys of its file. */
  private record Plan(String model, Story story, ObjectNode keys) {}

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
    JobSummary summary = federate(home, plan.story().unit());
    if (summary.heldOutLossInitial() == null || summary.heldOutLossFinal() == null) {
      throw UserErrorException.failed(
          "the sites reported no validation loss: run with --keep and read their logs");
    }
    say(
        "%nValidation loss (lower is better): %.3f before, %.3f after.",
        summary.heldOutLossInitial(), summary.heldOutLossFinal());
    LiveLine.show("trying the model from before and after");
    Path models = Path.of(summary.modelDirectory());
    BeforeAndAfter texts = plan.story().compare(models, job.seed(), out);
    say("%nTo fine-tune on your own texts, see docs/how-to/fine-tuning.md.");
    Optional<Path> kept = options.kept() ? Optional.of(models) : keepInCache(models);
    kept.ifPresent(model -> sayNext(plan.story(), home, model));
    return new FineTuningResult(
        plan.model(),
        plan.story() instanceof Clinic,
        home.sites().size(),
        killer.killed() ? 1 : 0,
        killer.rejoined() ? 1 : 0,
        summary.heldOutLossInitial(),
        summary.heldOutLossFinal(),
        texts.prompt(),
        texts.before(),
        texts.after(),
        kept.map(Path::toString).orElse(null),
        (System.nanoTime() - startNanos) / 1e9);
  }

  /** Saves the model from the temporary directory, in place of the last demo's. */
  private Optional<Path> keepInCache(Path models) {
    Path kept = UserCache.directory().resolve("demo-model").toAbsolutePath();
    try (ScratchDirectory beside =
            ScratchDirectory.in(Files.createDirectories(UserCache.directory()), "demo");
        Stream<Path> files = Files.list(models)) {
      Path whole = Files.createDirectory(beside.path().resolve("model"));
      for (Path file : files.toList()) {
        Files.move(file, whole.resolve(file.getFileName()));
      }
      ScratchDirectory.deleteTree(kept);
      return Optional.of(Files.move(whole, kept));
    } catch (IOException e) {
      say(
          "The model cannot be kept in %s (%s). Name another directory by --home.",
          kept, OneLine.of(e));
      return Optional.empty();
    }
  }

  private void sayNext(Story story, FederationHome home, Path model) {
    String command = NextSteps.command();
    if (options.kept()) {
      say("To see the job:");
      say(
          "  %s job show %s --config %s",
          command, job.name(), NextSteps.word(home.coordinatorConfig().toString()));
    }
    say("To try the model%s:", options.kept() ? "" : ", which is kept until the next demo");
    say(
        "  %s generate --model %s %s",
        command, NextSteps.word(model.toString()), story.generateOptions());
  }

  private Plan plan() {
    PlatformSupport.require(/* tokenizes= */ false); // the tiny model needs no more
    HubModel model = pretrainedModel();
    try {
      model.fetch();
      say("%d sites fine-tune %s with LoRA.", Story.SITES, model.name());
      return new Plan(
          model.name(),
          new Clinic(distribution.resolve("examples/assistant/demo")),
          example("demo.yaml"));
    } catch (UserErrorException e) {
      say("No pretrained model, because %s.", e.getMessage());
      say("%d sites train the built-in tiny transformer from scratch instead.", Story.SITES);
      ObjectNode tiny = example("demo-tiny.yaml");
      return new Plan(tiny.at("/model/preset").asText(), new Roles(), tiny);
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
    FederationHome home =
        FederationHome.createWith(
            directory, job, plan.story().introduce(out), LoopbackPort.free(), Clock.systemUTC());
    Files.writeString(home.job(), yaml); // as stated: the coordinator resolves model.from itself
    say("Files and logs: %s%n", directory);
    return home;
  }

  @Override
  List<String> startSites(LocalFederation federation) throws IOException {
    // The model needs all later rounds to learn what this site knows.
    killer =
        new SiteKiller(federation, federation.home().sites().get(1), 1, false, Meanwhile.PAUSES);
    return super.startSites(federation);
  }

  @Override
  Optional<String> look(LocalFederation federation, Optional<JobStatus> status)
      throws IOException, InterruptedException {
    return status.isPresent() ? killer.observe(status.get()) : Optional.empty();
  }
}

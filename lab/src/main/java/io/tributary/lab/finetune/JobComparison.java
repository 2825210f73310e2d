package io.tributary.lab.finetune;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.cli.Distribution;
import io.tributary.client.predict.Prediction;
import io.tributary.client.predict.TrainedModel;
import io.tributary.common.algorithm.Momentum;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.ThreadsVariable;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.Requirement;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.scores.RightAnswers;
import io.tributary.common.stated.TunedDefaults;
import io.tributary.common.store.Json;
import io.tributary.lab.bench.PyTorchPeer;
import io.tributary.lab.link.FaultyLink;
import io.tributary.simulation.FederationHome;
import io.tributary.simulation.Launcher;
import io.tributary.simulation.LoopbackPort;
import io.tributary.training.TrainingEngine;
import io.tributary.training.engine.Precision;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Our default job for a classifier or a language model, on loopback, with us or with Flower: a
 * server, and a process with one thread for each site.
 */
public final class JobComparison {
  private static final Duration LONGEST = Duration.ofHours(2);
  private static final long LOOK_MILLIS = 50;
  private final List<Path> files;
  private final Material material;
  private final JobSpec job;
  private final Path directory;
  private final Optional<Material> test;
  private final boolean classifies;

  /**
   * One framework's figures.
   *
   * @param seconds from the start of the server to the end of the last process
   * @param peakBytes the sum of all processes' peaks
   * @param loss on the sites' validation sets, after the last round
   * @param accuracy on the test set, which for a language model counts whole answers, and only the
   *     calls of tools if there are any; null without a test set
   */
  public record Side(
      String name,
      double seconds,
      long upBytes,
      long downBytes,
      long peakBytes,
      double loss,
      @Nullable Double accuracy) {}

  private interface Accuracy {
    double of(Material test, JsonNode end) throws IOException;
  }

  /** Fetches the model, so that neither side's time has a download from the hub. */
  public JobComparison(
      String model, List<Path> files, @Nullable Path test, @Nullable Integer rounds, Path directory)
      throws IOException {
    this.files = files;
    this.classifies = !Material.holdsPrompts(files.get(0));
    this.material = new Material(model, files.get(0).toString(), classifies);
    this.test = Optional.ofNullable(test).map(this::materialOf);
    Map<String, Object> keys =
        new HashMap<>(
            Map.of(
                "name",
                "bench",
                "seed",
                0,
                "model",
                Map.of("from", material.model()),
                "round",
                Map.of("cohort", files.size())));
    if (classifies) {
      SortedSet<String> classes = new TreeSet<>();
      for (Path file : Stream.concat(files.stream(), Stream.ofNullable(test)).toList()) {
        classes.addAll(materialOf(file).sortedClasses());
      }
      keys.put("data", Map.of("classes", classes));
    }
    if (rounds != null) {
      keys.put("rounds", rounds);
    }
    this.job = JobFiles.fromYaml(Json.of(keys), Path.of(""), "the benchmark");
    this.directory = directory;
  }

  private Material materialOf(Path file) {
    return new Material(material.model(), file.toString(), classifies);
  }

  /**
   * Runs a coordinator and sites that do not have the base model yet.
   *
   * @param out a new directory for the coordinator's and the sites' files; null for a temporary one
   */
  public Side ours(Precision precision, @Nullable Path out)
      throws IOException, InterruptedException {
    Map<String, FederationHome.SiteFiles> data = new LinkedHashMap<>();
    for (Path file : files) {
      data.put(
          "site-" + data.size(),
          new FederationHome.SiteFiles(
              classifies ? "texts.csv" : "prompts.jsonl",
              Files.readAllBytes(file),
              classifies ? Material.COLUMNS : Map.of(),
              null));
    }
    int port = LoopbackPort.free();
    String program = Launcher.of(Distribution.path()).command().get(0);
    try (FaultyLink link = FaultyLink.to(port)) {
      FederationHome home =
          FederationHome.createWith(
                  out == null
                      ? Files.createTempDirectory(directory, "job").resolve("ours")
                      : out.toAbsolutePath(),
                  job,
                  data,
                  link.port(),
                  Clock.systemUTC())
              .requiring(Requirement.NOTHING);
      for (var site : home.sites()) {
        ObjectNode keys = ConfigReader.readYaml(home.siteConfig(site), ObjectNode.class);
        keys.withObjectProperty("training").put("precision", precision.toString());
        Files.writeString(home.siteConfig(site), keys.toString());
      }
      Path config = home.coordinatorConfig();
      Files.writeString(
          config, Files.readString(config).replace("port: " + link.port(), "port: " + port));
      return run(
          new ProcessBuilder(
              program,
              "coordinator",
              "start",
              "--config",
              config.toString(),
              "--job",
              home.job().toString(),
              "--output",
              "json"),
          home.sites().stream()
              .map(site ->
                  new ProcessBuilder(
                      program,
                      "client",
                      "start",
                      "--config",
                      home.siteConfig(site).toString(),
                      "--until-done"))
              .toList(),
          link,
          "heldOutLossFinal",
          this::ourAccuracy);
    }
  }

  /** Both sides read the same tokens. An answer is right if each of its tokens is the likeliest. */
  private List<Example> answersOf(Material conversations) throws IOException {
    ExampleSource source = conversations.examples(job);
    List<Examples> both = List.of(source.training(0, 0), source.heldOut());
    List<Example> calls = both.stream().flatMap(each -> Example.calls(job, each).stream()).toList();
    return calls.isEmpty()
        ? both.stream().flatMap(each -> Example.each(job, each).stream()).toList()
        : calls;
  }

  private double ourRightAnswers(List<Example> test, JsonNode end) {
    ModelDirectory model = ModelDirectory.at(Path.of(end.required("modelDirectory").asText()));
    Examples tokens = Example.all(test, false);
    Examples all =
        Examples.of(
            test.size(),
            (index, batch, sequence) -> {
              tokens.fill(index, batch, sequence);
              batch.setAnswersEnd(sequence, test.get(index).inputs().size());
            });
    TextModelConfig config = (TextModelConfig) model.description().config();
    try (TrainingEngine engine =
        new TrainingEngine(ThreadsVariable.orAllCores(), 1, Precision.FLOAT32)) {
      RightAnswers answers =
          Objects.requireNonNull(
              engine
                  .use(config)
                  .evaluate(
                      model.weights(model.description()),
                      new ExampleSource.Of(config.contextLength(), all, all, 0),
                      done -> {},
                      () -> {})
                  .rightAnswers());
      return (double) answers.right() / answers.total();
    }
  }

  private double ourAccuracy(Material test, JsonNode end) throws IOException {
    if (test.holdsConversations()) {
      return ourRightAnswers(answersOf(test), end);
    }
    List<String> right = test.column(classifies ? "label" : "completion");
    try (var predictor =
        TrainedModel.open(Path.of(end.required("modelDirectory").asText()))
            .textPredictor(Prediction.class)) {
      var answers = predictor.predictAll(test.column(classifies ? "text" : "prompt"));
      return (double)
              IntStream.range(0, right.size())
                  .filter(i -> textOf(answers.get(i)).equals(right.get(i)))
                  .count()
          / right.size();
    }
  }

  private static String textOf(Prediction answer) {
    return answer instanceof Prediction.Classification classified
        ? classified.label()
        : answer instanceof Prediction.Generation written ? written.text() : "";
  }

  /** Runs Flower's server and clients, which find the base model in the hub's cache. */
  public Side flower(String python) throws IOException, InterruptedException {
    int port = LoopbackPort.free();
    try (FaultyLink link = FaultyLink.to(port)) {
      Path start = directory.resolve("start");
      FirstWeights.export(job, start);
      List<Path> plans = new ArrayList<>();
      for (Path file : files) {
        plans.add(writePlan(file, start));
      }
      return run(
          script(
              python,
              1,
              "server",
              port,
              files.size(),
              job.rounds(),
              job.server().optimizer() instanceof Momentum own ? own.momentum() : 0,
              job.server().learningRate()),
          plans.stream().map(plan -> script(python, 1, "site", link.port(), plan)).toList(),
          link,
          "loss",
          (texts, end) -> {
            Object file =
                texts.holdsConversations()
                    ? Files.writeString(directory.resolve("test.tokens"), Json.of(answersOf(texts)))
                    : texts.file();
            try (var scoring =
                new MeasuredProcess(
                    "the peer's test",
                    script(python, ThreadsVariable.orAllCores(), "test", file, plans.get(0)),
                    directory)) {
              return scoring.answer().required("score").asDouble();
            }
          });
    }
  }

  private Path writePlan(Path site, Path start) throws IOException {
    ExampleSource source = materialOf(site).examples(job);
    return Files.writeString(
        Files.createTempFile(directory, "site", ".json"),
        Json.of(
            Map.of(
                "model",
                material.model(),
                "classes",
                classifies ? job.data().classNames() : List.of(),
                "file",
                site.toString(),
                "start",
                start.toString(),
                "steps",
                TrainingEngine.stepCount(source, TunedDefaults.atSite(job, source.trainingCount())),
                "batch",
                job.local().batchSize(),
                "rates",
                IntStream.rangeClosed(1, job.rounds())
                    .mapToObj(
                        round -> job.local().learningRate(classifies ? 1 : round, job.rounds()))
                    .toList(),
                "balanced",
                job.method() == Method.BALANCED_ROUNDS,
                "training",
                material.holdsConversations()
                    ? Example.each(job, source.training(0, 0))
                    : List.of(),
                "validation",
                Example.validation(job, source, Integer.MAX_VALUE))));
  }

  private static ProcessBuilder script(String python, int threads, Object... words) {
    return PyTorchPeer.builder(
        PyTorchPeer.command(python, "flower_job.py", Stream.of(words)), threads);
  }

  private Side run(
      ProcessBuilder server,
      List<ProcessBuilder> sites,
      FaultyLink link,
      String lossKey,
      Accuracy accuracy)
      throws IOException, InterruptedException {
    List<MeasuredProcess> all = new ArrayList<>();
    long began = System.nanoTime();
    try {
      all.add(new MeasuredProcess("the server", server, directory));
      for (ProcessBuilder site : sites) {
        all.add(
            new MeasuredProcess(
                "a site", site.redirectOutput(ProcessBuilder.Redirect.DISCARD), directory));
      }
      long peak = 0;
      for (int ended = 0; ended < all.size(); ) {
        if (System.nanoTime() - began > LONGEST.toNanos()) {
          throw UserErrorException.failed(
              "the job did not end within " + LONGEST.toHours() + " hours: lower --rounds");
        }
        Thread.sleep(LOOK_MILLIS);
        peak = all.stream().mapToLong(MeasuredProcess::peakBytes).sum();
        ended = 0;
        for (MeasuredProcess process : all) {
          ended += process.ended() ? 1 : 0;
        }
      }
      double seconds = (System.nanoTime() - began) / 1e9;
      JsonNode end = all.get(0).answer();
      return new Side(
          end.path("name").asText("Tributary"),
          seconds,
          link.upBytes(),
          link.downBytes(),
          peak,
          end.required(lossKey).asDouble(),
          test.isEmpty() ? null : accuracy.of(test.get(), end));
    } finally {
      all.forEach(MeasuredProcess::close);
    }
  }
}

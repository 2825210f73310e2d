package io.tributary.lab.finetune;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.client.data.images.SiteImages;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.data.texts.TokenizedTexts;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.common.runtime.OldGarbage;
import io.tributary.common.store.Json;
import io.tributary.training.PrivateSteps;
import io.tributary.training.TrainingEngine;
import io.tributary.training.backend.cpu.Processor;
import io.tributary.training.decode.DecodingEngines;
import io.tributary.training.decode.TokenSampler;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.engine.Precision;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;
import io.tributary.training.examples.SingleTexts;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.IntConsumer;

/**
 * Our side of {@code bench finetune}, in a process of its own: it takes a turn of the plan for each
 * line that it reads.
 */
public final class OurTurns {
  private final Plan plan;
  private final JobSpec job;
  private final Precision precision;
  private final TextModelConfig model;
  private final TrainingEngine engine;
  private final BufferedReader orders =
      new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
  private final Optional<SiteImages> images;
  private float[] weights;

  private OurTurns(Plan plan, int threads, Precision precision) throws IOException {
    this.plan = plan;
    this.precision = precision;
    job = plan.material().job(plan.workload());
    model = job.model().textConfig();
    engine = new TrainingEngine(threads, 1, precision).use(model);
    weights = FirstWeights.of(job);
    images = plan.images().isEmpty() ? Optional.empty() : plan.material().read().images();
  }

  /** Takes the plan's file, the number of threads and the precision. */
  public static void main(String[] words) throws IOException {
    OldGarbage.watch();
    new OurTurns(
            Json.MAPPER.readValue(Path.of(words[0]).toFile(), Plan.class),
            Integer.parseInt(words[1]),
            Precision.valueOf(words[2].toUpperCase(Locale.ROOT)))
        .run();
  }

  private void run() throws IOException {
    switch (plan.workload()) {
      case GENERATE -> generate();
      case DP_SGD -> trainPrivately();
      case CHAT, PLAIN, TEXTS, FULL, IMAGES ->
          byTurns(turn ->
              weights =
                  engine
                      .train(
                          weights,
                          source(turn),
                          job.local(),
                          plan.learningRate(),
                          0,
                          (step, steps, loss) -> {},
                          () -> {})
                      .parameters());
    }
    awaitOrder();
    ObjectNode end = Json.MAPPER.createObjectNode().put("name", "Tributary");
    if (!plan.validation().isEmpty()) {
      engine.close();
      try (TrainingEngine exact = new TrainingEngine(engine.threads(), 1, Precision.FLOAT32)) {
        end.put(
            "loss", exact.use(model).evaluate(weights, source(0), done -> {}, () -> {}).meanLoss());
      }
    }
    System.out.println(end.put("gflops", Processor.peakFlops(engine.threads(), precision) / 1e9));
  }

  private void awaitOrder() throws IOException {
    if (orders.readLine() == null) {
      throw new EOFException("the benchmark has ended");
    }
  }

  private void byTurns(IntConsumer work) throws IOException {
    for (int turn = 0; turn < plan.turns().size(); turn++) {
      awaitOrder();
      long began = System.nanoTime();
      work.accept(turn);
      System.out.println(
          Json.MAPPER.createObjectNode().put("seconds", (System.nanoTime() - began) / 1e9));
    }
  }

  private void generate() throws IOException {
    Arrays.fill(weights, 1e-4f); // as after training, no adapter is zero
    try (DecodingEngine decoder = DecodingEngines.cached().open(model, weights, 1)) {
      byTurns(turn -> {
        int[] prompt =
            plan.turns().get(turn).get(0).get(0).inputs().stream()
                .mapToInt(token -> token)
                .toArray();
        int token = TokenSampler.likeliest(decoder.prefill(new int[][] {prompt}));
        for (int written = 1; written < plan.newTokens(); written++) {
          token = TokenSampler.likeliest(decoder.step(new int[] {token}));
        }
      });
    }
  }

  private void trainPrivately() throws IOException {
    TokenizedTexts texts = ((SiteTexts) plan.material().read()).readBy(model).orElseThrow();
    SingleTexts single = texts.single(job);
    byTurns(turn -> {
      int[][] records =
          Plan.records(turn, texts.count())
              .mapToObj(text -> new int[] {text})
              .toArray(int[][]::new);
      PrivateSteps steps =
          new PrivateSteps(
              job,
              engine.use(job).byRecord(weights, single),
              records,
              (row, failure) -> {
                throw failure;
              });
      weights =
          model
              .layout()
              .plusTrainableDelta(
                  weights, steps.train(plan.learningRate(), plan.noise(), done -> {}));
    });
  }

  private Examples examples(List<Example> listed) {
    return images.isPresent()
        ? Example.all(listed, images.get(), VisionRules.of(model).orElseThrow())
        : Example.all(listed, plan.classes() > 0);
  }

  /** Each batch of the turn is an epoch, so that the engine's shuffling keeps it together. */
  private ExampleSource source(int turn) {
    return new ExampleSource.Of(
        model.contextLength(),
        plan.workload().batch,
        (seed, epoch) -> examples(plan.turns().get(turn).get(epoch)),
        examples(plan.validation()),
        plan.validation().stream().mapToLong(Example::asked).sum());
  }
}

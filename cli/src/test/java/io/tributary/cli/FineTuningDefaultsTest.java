package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.CheckedMean;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.ServerRules;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.NormRules;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.FineTuningDefaults;
import io.tributary.common.stated.ReadJobs;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.common.stated.TunedDefaults;
import io.tributary.common.store.Json;
import io.tributary.common.tensor.Layout;
import io.tributary.training.TrainingEngine;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.jobs.JobChanges;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.jobs.StatedJobs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FineTuningDefaultsTest {
  private static final String CLASSES = "data: {classes: [bad, good]}";
  private static final String DP_SGD = "privacy: {protect: record, epsilon: 8, delta: 1.0e-5}";
  private static final String BOUNDED_STEPS =
      "aggregation: {rule: weighted-mean}, server: {optimizer: momentum, momentum: 0.6}, local: {steps: 40, batch-size: 4, site-steps: {least: 1, most: 100000000}}";
  private static final TransformerConfig DECODER = new TransformerConfig(256, 16, 2, 4, 24, 160);

  private Workspace here;

  @BeforeEach
  void writeFiles(@TempDir Path directory) throws IOException {
    here = new Workspace(directory);
    writeEncoder(here);
    here.writeReviews("sites/film.csv", "film");
    here.writeReviews("sites/meal.csv", "meal");
  }

  /** Writes a tiny sentence encoder into the directory m. */
  static void writeEncoder(Workspace here) throws IOException {
    writeCheckpoint(
        here,
        "m",
        DECODER
            .edit()
            .stack(Stack.ENCODER)
            .norm(NormRules.Kind.LAYER_NORM, NormRules.Place.AFTER)
            .feedForward(FeedForwardRules.of(FeedForwardRules.Kind.GELU_ERF))
            .head(HeadRules.languageModel(HeadRules.Kind.MASKED_LM, true))
            .build());
    here.write("m/1_Pooling/config.json", Json.of(Map.of("pooling_mode_mean_tokens", true)));
  }

  private static void writeCheckpoint(Workspace here, String name, TransformerConfig config)
      throws IOException {
    Path directory = here.directory().resolve(name);
    ModelExport.plan("tiny", config, ModelExport.Format.SAFETENSORS, WeightType.F32, directory)
        .write(InitialWeights.create(config.layout(), 1), directory);
  }

  private JobSpec job(String head, String more) throws IOException {
    return JobFiles.read(
        here.write(
            "job.yaml",
            "{name: a, rounds: 1, model: {from: m, head: {%s}}, %s}".formatted(head, more)));
  }

  private String simulated(String out) throws IOException {
    return here.json("simulate --job ~job.yaml --data ~sites --out ~" + out)
        .get("modelDigest")
        .asText();
  }

  @Test
  @Tag("slow")
  void aClassifiersSitePassesOverItsDataOnceARoundWhateverItsSize() throws IOException {
    JobSpec job = job("", CLASSES + ", local: {batch-size: 25, head: trained}");
    assertThat(TrainingEngine.stepCount(1_000_000, TunedDefaults.atSite(job, 1_000_000)))
        .isEqualTo(40_000);
    String byDefault = simulated("default");
    job("", CLASSES + ", local: {batch-size: 25, epochs: 1}");
    assertThat(simulated("stated")).isEqualTo(byDefault);
  }

  @Test
  void statedStepsAndThoseOfDpSgdNeverFollowTheData() throws IOException {
    for (String keys : List.of("local: {steps: 10}", DP_SGD)) {
      JobSpec job = job("", CLASSES + ", " + keys);
      assertThat(TunedDefaults.atSite(job, 3).steps()).isEqualTo(10);
      assertThat(job.server()).isEqualTo(ServerRules.DEFAULT);
    }
  }

  @Test
  void momentumGoesWithSecureAggregationAndYieldsToEveryOtherAlgorithm() throws IOException {
    assertThat(job("", CLASSES + ", privacy: {masked: true}, local: {head: trained}").server())
        .isEqualTo(FineTuningDefaults.SERVER);
    for (String name : List.of("scaffold", "fednova", "feddyn", "ditto", "q-fedavg", "fedbuff")) {
      assertThat(
              job(
                      "",
                      CLASSES
                          + ", local: {optimizer: sgd}, round: {over-selection: 2}, algorithm: {name: "
                          + name
                          + "}")
                  .server())
          .isEqualTo(ServerRules.DEFAULT);
    }
  }

  @Test
  void aNewTaggerExpectsNoEntityWithoutHavingSeenAnyData() throws IOException {
    Layout layout = job("", "data: {classes: [B-PER, O, I-PER]}, " + DP_SGD).modelConfig().layout();
    float[] first = InitialWeights.create(layout, 1);
    int bias = (int) layout.tensor(ModelTensors.bias(ModelTensors.CLASSIFIER)).offset();
    assertThat(IntStream.range(bias, bias + 3).mapToDouble(i -> Math.exp(first[i])).toArray())
        .containsExactly(new double[] {0.05, 0.9, 0.05}, within(1e-6));
    assertThat(job("prior: []", "data: {entities: [PER]}").model().head().prior()).isNull();
  }

  @Test
  void aLanguageModelOfFewRoundsTakesSmallStepsWithoutMomentum() throws IOException {
    writeCheckpoint(here, "writer", DECODER);
    JobSpec job =
        JobFiles.read(here.write("job.yaml", "{name: a, rounds: 1, model: {from: writer}}"));
    assertThat(List.of(job.local().steps(), job.local().batchSize())).containsExactly(20, 2);
    assertThat(job.server()).isEqualTo(ServerRules.DEFAULT);
  }

  @Test
  @Tag("slow")
  void aJobTakesThePoolingAndTheFrozenAOfTheWeightsThatItStartsFrom() throws IOException {
    here.write(
        "job.yaml",
        "{name: a, rounds: 1, model: {from: m, tuning: {freeze-a: true}}, %s}".formatted(CLASSES));
    JsonNode first = here.json("simulate --job ~job.yaml --data ~sites --out ~first");
    here.write(
        "job.yaml",
        "{name: b, rounds: 1, model: {from: m, initial-weights: %s}, %s}"
            .formatted(first.get("modelDigest"), CLASSES));
    assertThat(
            here.json("simulate --job ~job.yaml --data ~sites --initial-weights ~first")
                .path("initialLoss")
                .asDouble())
        .isCloseTo(first.path("finalLoss").asDouble(), within(1e-6));
  }

  @Test
  void aBegunJobKeepsWhatItMadeOfItsCheckpoint() throws IOException {
    TinyChatModel.write(here.directory().resolve("chat"), TinyChatModel.TEMPLATE);
    Path file = here.write("chat.yaml", "{name: a, rounds: 1, model: {from: chat}}");
    JobSpec chat = JobFiles.read(file);
    JobSpec refusedTemplate = withBase(chat, "chat-template", null);
    assertThat(refusedTemplate).isNotEqualTo(chat);
    assertThat(goesOn(file, refusedTemplate)).isTrue();
  }

  private static JobSpec withBase(JobSpec job, String key, Object value) {
    return Kinds.with(
        job, "model", Kinds.with(job.model(), "base", Kinds.with(job.model().base(), key, value)));
  }

  @Test
  void aCloneTakesTheStepsThatItStatesInFull() throws IOException {
    JobSpec clone = cloned(job("", CLASSES), Map.of("local.steps", "200")).job();
    assertThat(TunedDefaults.atSite(clone, 3).steps()).isEqualTo(200);
  }

  @Test
  void theDefaultStepsKeepTheCheckOfOverlongUpdates() throws IOException {
    JobSpec job = job("", CLASSES + ", round: {cohort: 5}, " + BOUNDED_STEPS);
    CheckedMean rule = (CheckedMean) CheckedMean.of(job.aggregator(), job.local());
    assertThat(rule.equalSteps()).isTrue();
    assertThat(rule.examplesForAllSteps()).isEqualTo(160);
  }

  @ParameterizedTest
  @ValueSource(strings = {"classification", "multi-label", "regression"})
  @Tag("slow")
  void aDraftRemembersTheColumnOfItsLabels(String objective) throws IOException {
    for (String site : List.of("a", "b")) {
      here.write(
          "stars/" + site + ".csv",
          IntStream.range(0, 30)
              .mapToObj(row -> site + row + "," + row % 3 + ",x\n")
              .collect(Collectors.joining("", "text,stars,other\n", "")));
    }
    here.run(
        0,
        "job new --from ~stars --text text --label stars --model ~m --out ~draft.yaml --objective "
            + objective);
    here.run(0, "simulate --job ~draft.yaml --data ~stars --rounds 1 --out ~run");
    assertThat(here.json("evaluate --model ~run --data ~stars/a.csv").path("records").asInt())
        .isEqualTo(30);
  }

  @Test
  void sitesCountInFullUnlessTheJobStatesItsAggregation() throws IOException {
    assertThat(job("", CLASSES).aggregation()).isEqualTo(AggregationRules.UNBOUNDED);
    assertThat(job("", CLASSES + ", aggregation: {rule: weighted-mean}").aggregation())
        .isEqualTo(AggregationRules.DEFAULT);
    String masked = CLASSES + ", privacy: {masked: true}";
    assertThat(job("", masked).update().maxWeight()).isGreaterThan(1_000_000);
    assertThat(job("", masked + ", update: {max-weight: 50}").update().maxWeight()).isEqualTo(50);
  }

  @Test
  void aJobKeepsItsBestRoundWhereTheLossCanTell() throws IOException {
    assertThat(job("", CLASSES).keep()).isEqualTo(JobSpec.Keep.BEST);
    for (String keys :
        List.of(DP_SGD, "keep: last", "evaluate: {on: test}", "local: {class-weights: {bad: 9}}")) {
      assertThat(job("", CLASSES + ", " + keys).keep()).isNotEqualTo(JobSpec.Keep.BEST);
    }
  }

  @Test
  void aBegunJobKeepsItsStepsAndBounds() throws IOException {
    JobSpec stored = job("window: 0", CLASSES + ", " + BOUNDED_STEPS);
    assertThat(job("", CLASSES)).isNotEqualTo(stored);
    assertThat(goesOn(here.directory().resolve("job.yaml"), stored)).isTrue();
  }

  @Test
  void openKeysSurviveTheWireAndACloneThatDoesNotStateThem() throws IOException {
    JobSpec job = job("", CLASSES);
    Submission open = ReadJobs.submissionOf(job);
    assertThat(open.openKeys()).containsOnly("round.cohort", "round.quorum");
    assertThat(Submission.read(open.toJson(), "it").toJson()).isEqualTo(open.toJson());
    assertThat(cloned(job, Map.of("round.quorum", "1")).openKeys()).containsExactly("round.cohort");
    assertThat(cloned(job, Map.of("round.cohort", "5")).openKeys()).isEmpty();
  }

  @Test
  void aMaskedJobKeepsAStatedWeightThatEqualsTheDefault() throws IOException {
    String table =
        "{name: a, rounds: 1, model: {preset: gpt-tiny}, local: {learning-rate: 1, steps: 1}, round: {cohort: 3}, privacy: {masked: true}%s}";
    String weight = ", update: {max-weight: 1048576}";
    JobSpec unstated = JobSpec.fromYaml(table.formatted(""));
    JobSpec stated = JobSpec.fromYaml(table.formatted(weight));
    assertThat(unstated.update().maxWeight()).isEqualTo(65_536);
    assertThat(
            List.of(
                stated,
                JobSpec.fromJson(stated.toJson()),
                job("", CLASSES + ", privacy: {masked: true}" + weight),
                cloned(unstated, Map.of("update.max-weight", "1048576")).job()))
        .extracting(job -> job.update().maxWeight())
        .containsOnly(1_048_575L);
  }

  @Test
  void aCloneKeepsAStatedBestRound() throws IOException {
    JobSpec job = job("", CLASSES + ", keep: best, local: {class-weights: {bad: 9}}");
    assertThat(cloned(job, Map.of("rounds", "2")).job().keep()).isEqualTo(JobSpec.Keep.BEST);
  }

  @Test
  void aCloneWithDpSgdDropsTheDefaultsThatDoNotGoWithIt() throws IOException {
    JobSpec clone =
        cloned(
                job("", CLASSES + ", local: {head: trained}"),
                Map.of("privacy", DP_SGD.substring("privacy: ".length())))
            .job();
    assertThat(clone.local().steps()).isEqualTo(10);
    assertThat(clone.keep()).isNull();
  }

  @Test
  void aNewHeadIsSolvedUnlessTheJobStatesWhatOnlyTrainingFollows() throws IOException {
    for (String keys :
        List.of(
            CLASSES,
            "objective: regression",
            "data: {entities: [PER]}",
            CLASSES + ", objective: multi-label",
            CLASSES + ", privacy: {masked: true}",
            CLASSES + ", server: {optimizer: momentum}",
            CLASSES + ", update: {encoding: int8}",
            CLASSES + ", local: {steps: 3, head: solved}")) {
      assertThat(job("", keys).method().solvesHead()).as(keys).isTrue();
    }
    for (String keys :
        List.of(
            DP_SGD,
            "local: {steps: 3}",
            "local: {head: trained}",
            "aggregation: {rule: median}",
            "aggregation: {max-share: 0.5}",
            "update: {clipping-norm: 1}")) {
      assertThat(new String(job("", CLASSES + ", " + keys).toJson(), StandardCharsets.UTF_8))
          .as(keys)
          .doesNotContain("solved", "\"trained\"");
    }
  }

  @Test
  void underPrivacyASolvedHeadIsNoisyAndNoCopySendsExactSums() throws IOException {
    JobSpec noisy = job("", CLASSES + ", local: {head: solved}, " + DP_SGD);
    assertThat(noisy.local().head()).isEqualTo(LocalTraining.Head.NOISY);
    assertThat(
            Kinds.with(
                    job("", CLASSES + ", local: {head: solved, steps: 1}"),
                    "privacy",
                    noisy.privacy())
                .local()
                .head())
        .isNull();
  }

  /** Whether a file means a job that was stored without its stated keys. */
  static boolean goesOn(Path file, JobSpec stored) {
    return resolved(StatedJobs.read(file)).goesOnWith(Submission.of(stored));
  }

  static Submission cloned(JobSpec source, Map<String, String> set) {
    return JobChanges.clone(
        ReadJobs.submissionOf(source), List.of(), set, FineTuningDefaultsTest::resolved, any -> {});
  }

  static Submission resolved(StatedJob stated) {
    return StatedJobs.submission(stated, () -> JobFiles.DEFAULT_SITES, any -> Optional.empty());
  }
}

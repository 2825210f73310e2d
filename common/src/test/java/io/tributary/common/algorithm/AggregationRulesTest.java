package io.tributary.common.algorithm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelSpec;
import io.tributary.common.job.RoundRules;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AggregationRulesTest {
  private static AggregationRules read(String yaml) {
    return ConfigReader.readYamlText(
        yaml.getBytes(StandardCharsets.UTF_8), AggregationRules.class, "the rules");
  }

  @Test
  void theWeightedMeanIsTheDefault() {
    assertThat(AggregationRules.DEFAULT.name()).isEqualTo("weighted-mean");
    assertThat(AggregationRules.DEFAULT.rule().fewestUpdates()).isEqualTo(1);
  }

  @Test
  void theMeansBoundWhatOneSiteCountsForUnlessTheJobSaysNone() {
    assertThat(read("rule: unweighted-mean").rule()).isEqualTo(new UnweightedMean(1.0 / 3, 1.5));
    AggregationRules none = read("{max-share: none, max-norm-ratio: none}");
    assertThat(none).isEqualTo(AggregationRules.UNBOUNDED);
    assertThat(new String(ConfigReader.toCanonicalJson(none), StandardCharsets.UTF_8))
        .isEqualTo(
            "{\"max-norm-ratio\":\"none\",\"max-share\":\"none\",\"rule\":\"weighted-mean\"}");
    assertThat(read("{max-share: 1, max-norm-ratio: 2}").rule())
        .isEqualTo(new WeightedMean(1.0, 2.0));
  }

  @Test
  void anUnknownRuleIsRefusedWithTheKnownOnes() {
    assertThatThrownBy(() -> read("rule: mode"))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("mode")
        .hasMessageContaining("multi-krum");
  }

  @ParameterizedTest
  @CsvSource({
    "'{rule: median, byzantine: 1}', aggregation.byzantine is 1 but the rule median does not",
    "'{trim-share: 0.2}', aggregation.trim-share is 0.2 but the rule weighted-mean does not",
    "'{rule: krum, byzantine: 1, keep: 2}', aggregation.keep is 2 but the rule krum does not",
    "'{max-share: 0}', aggregation.max-share is 0.0 but must be",
    "'{max-share: 1.5}', aggregation.max-share is 1.5 but must be",
    "'{max-norm-ratio: 0.5}', aggregation.max-norm-ratio is 0.5 but must be",
    "'{max-share: nobody}', max-share is the text",
    "'{max-share: [1]}', max-share is a list but must be a number",
    "'{rule: median, max-share: 0.3}', aggregation.max-share is 0.3 but the rule median does not",
    "'{rule: krum}', aggregation.byzantine is missing",
    "'{rule: norm-clipped-mean}', aggregation.clipping-norm is missing",
    "'{rule: norm-clipped-mean, clipping-norm: 0.0}', aggregation.clipping-norm is 0.0",
    "'{rule: trimmed-mean, trim-share: 0.5}', aggregation.trim-share is 0.5",
    "'{rule: geometric-median, max-iterations: 0}', aggregation.max-iterations is 0",
  })
  void whatDoesNotFitIsRefusedWithItsName(String yaml, String message) {
    assertThatThrownBy(() -> read(yaml))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining(message);
  }

  @Test
  void krumNeedsTwiceAsManyUpdatesAsMayBeArbitraryAndThreeMore() {
    Aggregator krum = read("{rule: krum, byzantine: 2}").rule();
    assertThat(krum.fewestUpdates()).isEqualTo(7);
    krum.requireEnough("round.quorum", 7);
    assertThatThrownBy(() -> krum.requireEnough("round.quorum", 6))
        .hasMessageContaining("round.quorum is 6 but the rule krum needs 7 updates");
    assertThat(read("{rule: multi-krum, byzantine: 1, keep: 9}").rule().fewestUpdates())
        .isEqualTo(9);
  }

  @Test
  void aRuleThatComparesUpdatesTakesABoundedCohort() {
    Aggregator median = read("rule: median").rule();
    median.requireNotTooMany("round.cohort", 2048);
    assertThatThrownBy(() -> median.requireNotTooMany("round.cohort", 2049))
        .hasMessageContaining("round.cohort is 2049 but the rule median compares")
        .hasMessageContaining("at most 2048");
    AggregationRules.DEFAULT.rule().requireNotTooMany("round.cohort", RoundRules.MAX_COHORT);
  }

  private static JobSpec job(int cohort) {
    return JobSpec.builder()
        .name("job")
        .seed(3L)
        .rounds(2)
        .model(
            ModelSpec.builder()
                .vocabularySize(256)
                .width(4)
                .layers(1)
                .heads(2)
                .feedForwardWidth(8)
                .contextLength(4)
                .build())
        .local(LocalTraining.builder().learningRate(0.1).batchSize(4).epochs(1).build())
        .round(new RoundRules(cohort, 1.0, 2, null, null, null, null, null))
        .build();
  }

  @Test
  void theCohortOfTheJobBoundsItsSitesHoweverFewUpdatesCome() {
    List<FoldInput> three =
        List.of(
            MemoryUpdates.input(1, 1), MemoryUpdates.input(1 << 20, -8), MemoryUpdates.input(1, 1));
    assertThat(MemoryUpdates.aggregate(job(4).aggregator(), three)).isPositive();
    assertThat(MemoryUpdates.aggregate(job(3).aggregator(), three)).isLessThan(-7.99);
  }

  @Test
  void everyRuleIsWrittenWithItsNameAndItsParametersAlone() {
    for (String name : AggregationRules.names()) {
      AggregationRules rules =
          AggregationRules.of(name, Map.of("byzantine", 1, "clipping-norm", 2.0));
      String json = new String(ConfigReader.toCanonicalJson(rules), StandardCharsets.UTF_8);
      assertThat(json).contains("\"rule\":\"" + name + "\"");
      assertThat(read(json)).as(json).isEqualTo(rules);
    }
    assertThat(
            new String(
                ConfigReader.toCanonicalJson(read("{rule: multi-krum, byzantine: 1, keep: 3}")),
                StandardCharsets.UTF_8))
        .isEqualTo("{\"byzantine\":1,\"keep\":3,\"rule\":\"multi-krum\"}");
    assertThat(
            new String(
                ConfigReader.toCanonicalJson(read("rule: trimmed-mean")), StandardCharsets.UTF_8))
        .isEqualTo("{\"rule\":\"trimmed-mean\",\"trim-share\":0.1}");
  }
}

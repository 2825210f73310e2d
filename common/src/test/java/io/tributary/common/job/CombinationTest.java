package io.tributary.common.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.tensor.TensorSpec;
import java.util.LinkedHashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CombinationTest {
  private static final String JOB =
      "name: a;rounds: 3;model: {preset: gpt-tiny};local: {optimizer: sgd, learning-rate: 0.1, steps: 2};round: {cohort: 4};";

  /** A later line takes the place of an earlier one with its key. */
  private static JobSpec job(String lines) {
    Map<String, String> byKey = new LinkedHashMap<>();
    for (String line : (JOB + lines).split(";", 0)) {
      byKey.put(line.substring(0, line.indexOf(':')), line);
    }
    return JobSpec.fromYaml(String.join("\n", byKey.values()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          algorithm: {name: scaffold};privacy: {masked: true} | needs single updates
          algorithm: {name: feddyn};privacy: {masked: true} | needs single updates
          algorithm: {name: ditto};privacy: {protect: record, epsilon: 3, delta: 1.0e-5} | privacy.protect record
          update: {encoding: int8};privacy: {protect: record, epsilon: 3, delta: 1.0e-5} | privacy.protect record
          algorithm: {name: fednova};aggregation: {rule: median} | its formula is a mean
          algorithm: {name: q-fedavg};aggregation: {max-share: 0.4} | aggregation.max-share
          algorithm: {name: scaffold};local: {learning-rate: 0.1, steps: 2} | set local.optimizer: sgd
          algorithm: {name: scaffold};server: {optimizer: adam} | server.optimizer adam
          algorithm: {name: scaffold, sites: 3} | set the number of all sites
          algorithm: {name: scaffold, alpha: 1} | algorithm.alpha is 1
          algorithm: {name: ditto};keep: best | newest round only
          algorithm: {name: ditto};model: {preset: gpt-tiny, personal: ['*.bias']} | model.personal
          algorithm: {name: fedbuff} | round.over-selection 1
          algorithm: {name: fedbuff};round: {cohort: 2, over-selection: 2};update: {encoding: top-k} | late work does not
          algorithm: {name: fedbuff};round: {cohort: 2, over-selection: 2};evaluate: {target-accuracy: 0.9} | late sites do not evaluate
          model: {preset: gpt-tiny, personal: [haed]} | no trained tensor has such a name
          model: {preset: gpt-tiny, personal: ['*']} | would share nothing
          """)
  void whatDoesNotFitIsRefusedWithTheReason(String lines, String reason) {
    assertThatThrownBy(() -> job(lines))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining(reason);
  }

  /** Each * is tried on every tensor, before a site's policy has seen the job. */
  @Test
  void aStrangersPersonalNamesAreBounded() {
    String model = "model: {preset: gpt-tiny, personal: ['%s.bias']}";

    assertThat(job(model.formatted("*".repeat(64))).hasOwnModels()).isTrue();
    assertThatThrownBy(() -> job(model.formatted("*".repeat(65))))
        .hasMessageContaining("the number of * in model.personal");
    assertThatThrownBy(() -> job(model.formatted("*" + "a".repeat(256))))
        .hasMessageContaining("the length of a name in model.personal");
  }

  @Test
  void fedAvgByNameIsTheJobWithoutAnAlgorithm() {
    assertThat(job("algorithm: {name: fedavg}").toJson()).isEqualTo(job("").toJson());
  }

  @Test
  void anAlgorithmOfPlainMeansTurnsTheBoundsOffAndTravels() {
    JobSpec job = job("algorithm: {name: feddyn, alpha: 0.1}");

    assertThat(job.aggregation()).isEqualTo(AggregationRules.UNBOUNDED);
    assertThat(JobSpec.fromJson(job.toJson())).isEqualTo(job);
  }

  @Test
  void personalTensorsAreNoPartOfAnUpdate() {
    JobSpec job = job("model: {preset: gpt-tiny, personal: ['layer.1.*norm*']}");

    assertThat(job.ownLayout().trainableTensors())
        .extracting(TensorSpec::name)
        .hasSize(4)
        .allMatch(name -> name.matches("layer\\.1\\..*norm.*"));
    assertThat(job.sizes().updateBytes())
        .isEqualTo(job("").sizes().updateBytes() - 4L * job.ownLayout().trainableCount());
  }
}

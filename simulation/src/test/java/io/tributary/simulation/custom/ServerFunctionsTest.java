package io.tributary.simulation.custom;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.algorithm.Custom;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.stated.StatedJob;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerFunctionsTest {
  private static final ServerFunctions BOTH =
      new ServerFunctions("unused", "vote", "Nesterov", null, null, null, null);

  private static JobSpec job(String more) {
    return JobSpec.fromYaml(
        """
        name: idea
        rounds: 1
        model: {preset: linear-regression}
        data: {features: [{name: x, range: [0, 1]}], label: {name: y, range: [0, 1]}}
        local: {optimizer: sgd, learning-rate: 0.25, steps: 2}
        round: {cohort: 3, over-selection: 1}
        """
            + more);
  }

  @Test
  void theStoredJobNamesTheFunctionsInPlaceOfFedAvg() {
    JobSpec stored = JobSpec.fromJson(BOTH.into(job(""), StatedJob.copyOf(job(""))).toJson());
    assertThat(stored.aggregation().rule()).isEqualTo(new Custom("vote"));
    assertThat(stored.server().optimizer()).isEqualTo(new Custom("Nesterov"));
  }

  @Test
  void anObserverLeavesTheJobAsItIs() {
    JobSpec job = job("algorithm: {name: scaffold}");
    assertThat(
            new ServerFunctions("unused", null, null, "print", null, null, null)
                .into(job, StatedJob.copyOf(job)))
        .isEqualTo(job);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "aggregation: {rule: median} | aggregate= would replace it",
        "aggregation: {max-share: 0.5} | aggregate= would replace it",
        "server: {learning-rate: 0.5} | server_step= would replace it",
        "algorithm: {name: feddyn} | weighs the updates itself",
        "aggregation: {rule: custom, function: other} | leave it out of the job"
      })
  void nothingThatAJobStatesIsSilentlyReplaced(String stated, String why) {
    assertThatThrownBy(() -> BOTH.into(job(stated), StatedJob.copyOf(job(stated))))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining(why);
  }

  @Test
  void secureAggregationHidesTheUpdatesButNotTheirMean() {
    JobSpec masked = job("").withMasks();
    for (ServerFunctions curious :
        List.of(BOTH, new ServerFunctions("unused", null, null, "print", null, null, null))) {
      assertThatThrownBy(() -> curious.into(masked, StatedJob.copyOf(masked)))
          .hasMessageContaining("secure aggregation");
    }
    assertThat(
            new ServerFunctions("unused", null, "step", null, null, null, null)
                .into(masked, StatedJob.copyOf(masked))
                .masksUpdates())
        .isTrue();
  }

  @Test
  void aRuleSelectsOnlyWhereNoOtherSitesAreNeeded() {
    ServerFunctions selects = new ServerFunctions("unused", null, null, null, "worst", null, null);
    JobSpec plain = job("");
    assertThat(selects.into(plain, StatedJob.copyOf(plain))).isEqualTo(plain);
    assertThatThrownBy(() -> selects.into(plain.withMasks(), StatedJob.copyOf(plain.withMasks())))
        .hasMessageContaining("privacy.masked");
    JobSpec wide = plain.with(plain.seed(), 1, Kinds.with(plain.round(), "over-selection", 2.0));
    assertThatThrownBy(() -> selects.into(wide, StatedJob.copyOf(wide)))
        .hasMessageContaining("round.over-selection");
  }
}

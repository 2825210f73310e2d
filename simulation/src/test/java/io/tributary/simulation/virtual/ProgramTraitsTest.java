package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.program.Payload;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.Stage;
import io.tributary.common.program.Trait;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A program's traits are only declared, so they are checked against what it does. */
class ProgramTraitsTest {
  @TempDir Path directory;

  @ParameterizedTest
  @EnumSource(RoundKind.class)
  void traitsAgreeWithReleasesAndSteps(RoundKind kind) throws IOException {
    RoundProgram program = RoundProgram.of(kind.job(directory, false));
    List<Payload> released = program.releases().stream().map(each -> each.payload()).toList();
    int rounds = program.job().rounds();

    assertThat(Stream.of(Payload.values()).filter(program::sends))
        .containsExactlyInAnyOrderElementsOf(released);
    assertThat(program.has(Trait.LOCAL_STEPS))
        .isEqualTo(rounds == 0 || released.stream().anyMatch(Payload::isUpdate));
    assertThat(program.has(Trait.EXTRA_STEPS)).isEqualTo(program.maxSequence() > rounds);
    assertThat(program.has(Trait.SINGLE_PASS))
        .isEqualTo(program.has(Trait.ENCODES_RECORDS) && !program.has(Trait.LOCAL_STEPS));
  }

  @Test
  void aSolvingJobAdmitsOnlyItsOwnSteps() throws IOException {
    RoundProgram adapters = RoundProgram.of(RoundKind.ADAPTERS.job(directory, false));

    assertThat(adapters.objection(1, new Stage(Stage.Kind.CENSUS, 0, 1))).isEmpty();
    assertThat(adapters.objection(9, Stage.training(2))).isEmpty();
    assertThat(adapters.objection(9, Stage.training(3))).contains("the job trains in no round 3");
    assertThat(adapters.objection(2, new Stage(Stage.Kind.SCALE, 0, 2)))
        .contains("only a noisy head has such an exchange");
    assertThat(
            adapters.objection(
                2,
                new Stage(
                    Stage.Kind.GRADIENT, 0, 2, List.of(), List.of(1f), Stage.training(1).pool())))
        .contains("the task's logit offsets do not fit the job's head");
  }
}

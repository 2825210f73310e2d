package io.tributary.coordinator.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.tributary.common.job.RoundRules;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.OutcomeCode;
import io.tributary.common.wire.v1.TaskOffer;
import io.tributary.common.wire.v1.TaskOutcome;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Sites that are connected and do nothing, beside three that work, with the waits of a real job.
 */
@Tag("slow")
class StalledSiteTest {
  private static final int ROUNDS = 8;
  private static final double UNDISTURBED_SECONDS =
      (ScriptedSite.TRAINING_MILLIS + ScriptedSite.EVALUATION_MILLIS) / 1_000.0;

  @TempDir private Path home;

  private static World world(Path home, int cohort, int quorum) {
    World world =
        new World(
            home,
            World.job(ROUNDS, new RoundRules(cohort, null, quorum, null, null, null, null, null)));
    world.connect(new ScriptedSite(world, "one", 0.5f, 3));
    world.connect(new ScriptedSite(world, "two", 0.5f, 3));
    world.connect(new ScriptedSite(world, "three", 0.5f, 3));
    return world;
  }

  @ParameterizedTest(name = "cohort {0}, quorum {1}")
  @CsvSource({"3, 3", "4, 3", "2, 1"})
  void aMuteSiteIsGivenUpWithin90SecondsAndFromThenOnRoundsTakeTheirUsualTime(
      int cohort, int quorum) {
    World world = world(home, cohort, quorum);
    ScriptedSite mute =
        new ScriptedSite(world, "mute", 0, 3) {
          @Override
          void offered(TaskOffer offer, TaskId task) {}
        };
    world.connect(mute);

    assertThat(world.play().outcome()).isEqualTo("completed");

    List<RoundRecord> records = world.records();
    assertThat(records.get(0).seconds()).as("it is given up").isBetween(60.0, 90.0);
    assertThat(records.get(0).heldOut().loss()).isEqualTo(2.5);
    assertThat(records).hasSize(ROUNDS + 1);
    assertThat(records.subList(1, records.size()))
        .allSatisfy(
            round -> assertThat(round.seconds()).isLessThanOrEqualTo(1.5 * UNDISTURBED_SECONDS));
    assertThat(mute.outcomes)
        .isNotEmpty()
        .extracting(TaskOutcome::getCode)
        .containsOnly(OutcomeCode.OUTCOME_CODE_LATE);
    assertThat(mute.outcomes.get(0).getReason())
        .isEqualTo("it made no progress for 60 s while expected to answer");
  }

  @Test
  void aSiteThatEvaluatesButNeverTrainsIsReplacedWithinTheAttemptAndThenSelectedLast() {
    World world = worldWithIdler(home, 3);

    assertThat(world.play().outcome()).isEqualTo("completed");

    List<RoundRecord> rounds = world.records().subList(1, ROUNDS + 1);
    assertThat(rounds).extracting(RoundRecord::attempt).containsOnly(1);
    assertThat(rounds)
        .allSatisfy(round ->
            assertThat(round.sites()).filteredOn(site -> site.state().equals("folded")).hasSize(3));
    List<RoundRecord> held =
        rounds.stream().filter(round -> round.seconds() > 2 * UNDISTURBED_SECONDS).toList();
    assertThat(held).as("each time it has to prove itself for longer").hasSizeBetween(1, 2);
    assertThat(held.get(0).sites())
        .filteredOn(site -> site.site().equals("idler"))
        .singleElement()
        .satisfies(site ->
            assertThat(site.reason())
                .matches("it made no progress for ([67]\\d|80) s while expected to answer"));
  }

  @Test
  void aCoordinatorThatDiesAfterItAskedAnotherSiteGoesOnWithThatOne() {
    World calm = worldWithIdler(home.resolve("calm"), 2);
    calm.play();
    int round = 1;
    while (!hasIdler(calm.records().get(round))) {
      round++;
    }

    World world = worldWithIdler(home.resolve("dying"), 2);
    world.dyingAt(
        CrashMoment.ATTEMPT_OPENED, round + 1); // one for each round, then the replacement
    assertThat(world.play().outcome()).isEqualTo("completed");

    assertThat(world.restarts).isEqualTo(1);
    assertThat(world.headDigest()).isEqualTo(calm.headDigest());
    assertThat(world.records().get(round).attempt()).isEqualTo(1);
    assertThat(world.records().get(round).outcome()).isEqualTo("committed");
    assertThat(world.records().get(round).sites())
        .extracting(RoundRecord.Site::site, RoundRecord.Site::state, RoundRecord.Site::reason)
        .containsExactlyElementsOf(
            calm.records().get(round).sites().stream()
                .map(site -> tuple(site.site(), site.state(), site.reason()))
                .toList());
  }

  @ParameterizedTest(name = "cohort {0}")
  @CsvSource({"4", "3"})
  void aSiteThatFakesProgressCostsARoundItsDeadlineAndIsThenSelectedLast(int cohort) {
    World world = world(home, cohort, 3);
    world.connect(
        new ScriptedSite(world, "faker", 0, 3) {
          @Override
          void offered(TaskOffer offer, TaskId task) {
            if (task.kind() == TaskId.Kind.EVALUATE) {
              super.offered(offer, task);
            } else {
              accept(task, offer);
              step(task, 1);
            }
          }

          private void step(TaskId task, int done) {
            if (outcomes.stream().noneMatch(outcome -> outcome.getKey().equals(task.toProto()))) {
              progress(task, done, 1_000_000);
              world.later(2_000, () -> step(task, done + 1));
            }
          }
        });

    assertThat(world.play().outcome()).isEqualTo("completed");

    List<RoundRecord> records = world.records();
    List<RoundRecord> held =
        records.stream().filter(record -> record.seconds() > 2 * UNDISTURBED_SECONDS).toList();
    assertThat(held)
        .as("four evaluations later it is selected like others, once")
        .extracting(RoundRecord::round)
        .containsExactly(1, 5);
    assertThat(held.get(0).reason()).startsWith("the deadline of 10 min passed, and ");
    assertThat(held.get(0).pace())
        .singleElement()
        .satisfies(pace ->
            assertThat(pace.reason())
                .startsWith("selected last, because tasks of it stalled or were overdue (1)"));
  }

  private static boolean hasIdler(RoundRecord record) {
    return record.sites().stream().anyMatch(site -> site.site().equals("idler"));
  }

  /** Its fourth site evaluates, and never begins to train. */
  private static World worldWithIdler(Path home, int cohort) {
    World world = world(home, cohort, cohort);
    world.connect(
        new ScriptedSite(world, "idler", 0, 3) {
          @Override
          void offered(TaskOffer offer, TaskId task) {
            if (task.kind() == TaskId.Kind.EVALUATE) {
              super.offered(offer, task);
            }
          }
        });
    return world;
  }
}

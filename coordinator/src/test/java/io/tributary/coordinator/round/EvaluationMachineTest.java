package io.tributary.coordinator.round;

import static io.tributary.coordinator.round.Rounds.site;
import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.round.EvaluationState.Evaluating;
import io.tributary.coordinator.round.EvaluationState.Finished;
import io.tributary.coordinator.round.EvaluationState.Gathering;
import io.tributary.coordinator.round.RoundEffect.Conclude;
import io.tributary.coordinator.round.RoundEffect.Offer;
import io.tributary.coordinator.round.RoundEffect.Outcome;
import io.tributary.coordinator.round.RoundEffect.WakeAt;
import io.tributary.coordinator.round.SiteTask.Patience;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;

class EvaluationMachineTest {
  private static final EvaluationPlan PLAN = plan(10_000, Map.of(), Patience.FULL);
  private static final HeldOutLoss LOSS = new HeldOutLoss(250, 100);

  private final EvaluationMachine machine = new EvaluationMachine(PLAN);
  private EvaluationState state = machine.initial();
  private List<RoundEffect.OfTask> effects = List.of();

  private static EvaluationPlan plan(
      long deadlineMillis, Map<SiteName, Patience> patience, Patience others) {
    return new EvaluationPlan(
        1, 2, 300, deadlineMillis, 1_000, 0.5, patience, others, Overtime.NONE);
  }

  private void take(EvaluationEvent event) {
    var step = machine.step(state, event);
    state = step.state();
    effects = step.effects();
  }

  @Test
  void asksEveryConnectedSiteAndFinishesWhenAllHaveReported() {
    take(new RoundEvent.Began(0, Rounds.sites(3)));
    assertThat(effects)
        .containsExactly(
            new Offer(site(0), 1),
            new Offer(site(1), 1),
            new Offer(site(2), 1),
            new WakeAt(10_000));
    for (int i = 0; i < 3; i++) {
      assertThat(state).isInstanceOf(Evaluating.class);
      take(new EvaluationEvent.Reported(10, site(i), LOSS));
    }
    assertThat(state).isInstanceOf(Finished.class);
    assertThat(state.tasks().get(site(1)).state()).isEqualTo(new SiteState.Reported(LOSS));
  }

  @Test
  void asksASiteAgainThatWasEjectedAndReadmittedMeanwhile() {
    take(new RoundEvent.Began(0, Rounds.sites(2)));
    take(new RoundEvent.Ejected(10, site(1), 1));
    take(new RoundEvent.SiteDisconnected(10, site(1), 0));
    take(new RoundEvent.SiteConnected(20, site(1)));
    assertThat(effects).containsExactly(new Offer(site(1), 1));
  }

  @Test
  void waitsForTheWantedSitesOnlySoLong() {
    take(new RoundEvent.Began(0, Rounds.sites(1)));
    assertThat(state).isInstanceOf(Gathering.class);
    assertThat(effects).containsExactly(new WakeAt(300));
    take(new RoundEvent.TimePassed(300));
    assertThat(state).isInstanceOf(Evaluating.class);
    assertThat(state.tasks()).hasSize(1);
  }

  @Test
  void finishesEmptyWhenNobodyComes() {
    take(new RoundEvent.Began(0, Rounds.sites(0)));
    take(new RoundEvent.TimePassed(300));
    assertThat(state).isInstanceOf(Finished.class);
    assertThat(((Finished) state).reason()).contains("within 0.3 s");
  }

  @Test
  void finishesAtTheDeadlineAndTellsTheSlowOnesTheyAreLate() {
    take(new RoundEvent.Began(0, Rounds.sites(2)));
    take(new EvaluationEvent.Reported(10, site(0), LOSS));
    take(new RoundEvent.TimePassed(9_999));
    assertThat(state).isInstanceOf(Evaluating.class);
    take(new RoundEvent.TimePassed(10_000));
    assertThat(state).isInstanceOf(Finished.class);
    assertThat(effects)
        .singleElement()
        .isInstanceOfSatisfying(
            Conclude.class, c -> assertThat(c.outcome()).isEqualTo(Outcome.LATE));
  }

  @Test
  void takesASiteThatConnectsWhileItIsOpen() {
    take(new RoundEvent.Began(0, Rounds.sites(2)));
    take(new RoundEvent.SiteConnected(5, site(7)));
    assertThat(effects).containsExactly(new Offer(site(7), 1));
    assertThat(state.tasks()).containsKey(site(7));
  }

  @Test
  void aRefusedReportIsNoReportAndIsAnsweredTheSameAgain() {
    take(new RoundEvent.Began(0, Rounds.sites(2)));
    take(new EvaluationEvent.ReportRefused(5, site(0), "loss_total is NaN"));
    List<RoundEffect.OfTask> first = effects;
    assertThat(first)
        .singleElement()
        .isInstanceOfSatisfying(
            Conclude.class, c -> assertThat(c.outcome()).isEqualTo(Outcome.REFUSED));
    take(new EvaluationEvent.Reported(6, site(0), LOSS));
    assertThat(effects).isEqualTo(first);
  }

  @Test
  void uncountedWorkLeavesACountStandingOnceItHasBegun() {
    take(new RoundEvent.Began(0, Rounds.sites(2)));
    for (int done = 0; done < 2; done++) {
      take(new RoundEvent.WorkAdvanced(10, site(done), 1, done, 40));
      take(new RoundEvent.WorkAdvanced(20, site(done), 1, 0, 0));
    }
    assertThat(state.tasks().get(site(0)).state()).isEqualTo(new SiteState.Evaluating(0, 0));
    assertThat(state.tasks().get(site(1)).state()).isEqualTo(new SiteState.Evaluating(1, 40));
  }

  @Test
  void givesUpASiteThatStallsAndFinishesWithTheOthers() {
    take(new RoundEvent.Began(0, Rounds.sites(2)));
    take(new EvaluationEvent.Reported(10, site(0), LOSS));
    take(new RoundEvent.Stalled(600, new TreeMap<>(Map.of(site(0), 590L, site(1), 600L))));
    assertThat(state).isInstanceOf(Finished.class);
    assertThat(state.tasks().get(site(0)).state()).isEqualTo(new SiteState.Reported(LOSS));
    assertThat(state.tasks().get(site(1)).state())
        .isEqualTo(new SiteState.Late("it made no progress for 0.6 s while expected to answer"));
    assertThat(effects)
        .singleElement()
        .isInstanceOfSatisfying(
            Conclude.class, c -> assertThat(c.outcome()).isEqualTo(Outcome.LATE));
  }

  @Test
  void sitesOutsideTheRoundGetAsLongAgainAsItsOwnAndThoseThatMissedThatNothing() {
    EvaluationMachine choosy =
        new EvaluationMachine(
            plan(
                30_000,
                Map.of(site(0), Patience.FULL, site(1), Patience.FULL, site(3), Patience.NONE),
                Patience.SHORT));
    EvaluationState asked =
        choosy.step(choosy.initial(), new RoundEvent.Began(0, Rounds.sites(4))).state();
    EvaluationState one =
        choosy.step(asked, new EvaluationEvent.Reported(10, site(0), LOSS)).state();
    one = choosy.step(one, new RoundEvent.TimePassed(5_999)).state();
    assertThat(one).as("a site of the round is waited for").isInstanceOf(Evaluating.class);

    long took = 6_000; // longer than the least patience
    var enough = choosy.step(one, new EvaluationEvent.Reported(took, site(1), LOSS));
    assertThat(enough.state()).isInstanceOf(Evaluating.class);
    assertThat(enough.effects()).endsWith(new WakeAt(2 * took));
    EvaluationState third =
        choosy.step(enough.state(), new EvaluationEvent.Reported(took + 1, site(2), LOSS)).state();
    assertThat(third).as("nobody waits for the fourth").isInstanceOf(Finished.class);
    assertThat(choosy.step(enough.state(), new RoundEvent.TimePassed(2 * took - 1)).state())
        .isInstanceOf(Evaluating.class);
    assertThat(choosy.step(enough.state(), new RoundEvent.TimePassed(2 * took)).state())
        .isInstanceOf(Finished.class);
  }

  @Test
  void stoppingWithdrawsWhatIsOpen() {
    take(new RoundEvent.Began(0, Rounds.sites(2)));
    take(new RoundEvent.Stopped(1, "stop"));
    assertThat(state).isInstanceOf(Finished.class);
    assertThat(effects)
        .allSatisfy(
            effect -> assertThat(((Conclude) effect).outcome()).isEqualTo(Outcome.WITHDRAWN));
  }

  @Property
  void everyEvaluationEndsWhenNothingButTimePasses(
      @ForAll @Size(max = 60) List<@IntRange(max = 49) Integer> draws) {
    EvaluationMachine mixed =
        new EvaluationMachine(
            plan(10_000, Map.of(site(0), Patience.FULL, site(1), Patience.NONE), Patience.SHORT));
    EvaluationState played = mixed.initial();
    List<RoundEffect.OfTask> all = new ArrayList<>();
    long now = 0;
    var begun = mixed.step(played, new RoundEvent.Began(now, Rounds.sites(2)));
    played = begun.state();
    all.addAll(begun.effects());
    for (int draw : draws) {
      now += draw * 7L;
      var step = mixed.step(played, event(draw, now));
      played = step.state();
      all.addAll(step.effects());
    }
    int wakes = 0;
    while (!played.isEnded()) {
      for (RoundEffect.OfTask effect : all) {
        now = effect instanceof WakeAt wake ? Math.max(now, wake.atMillis()) : now;
      }
      var step = mixed.step(played, new RoundEvent.TimePassed(now));
      played = step.state();
      all.addAll(step.effects());
      assertThat(++wakes).isLessThan(20);
    }
    assertThat(played.tasks().values()).noneMatch(task -> task.state().isWorking());
  }

  private static EvaluationEvent event(int draw, long now) {
    int index = draw / 10;
    return switch (draw % 10) {
      case 0, 1 -> new RoundEvent.SiteConnected(now, site(index));
      case 2, 3 -> new RoundEvent.SiteDisconnected(now, site(index), 0);
      case 4 -> new RoundEvent.TaskAccepted(now, site(index), 1);
      case 5 ->
          now % 2 == 0
              ? new RoundEvent.TaskRefused(now, site(index), 1, "no")
              : new RoundEvent.Ejected(now, site(index), 1);
      case 6 -> new RoundEvent.WorkAdvanced(now, site(index), 1, 1, 2);
      case 7 -> new EvaluationEvent.ReportRefused(now, site(index), "NaN");
      case 8 ->
          index % 2 == 0
              ? new EvaluationEvent.Reported(now, site(index), LOSS)
              : new RoundEvent.Stalled(now, new TreeMap<>(Map.of(site(index), 60_000L)));
      default -> new RoundEvent.TimePassed(now);
    };
  }

  /** Some of three sites report, and the others still work at the deadline. */
  private static EvaluationState atDeadline(Overtime overtime, int reports, long totalSteps) {
    EvaluationMachine patient =
        new EvaluationMachine(
            new EvaluationPlan(1, 3, 300, 10_000, 1_000, 0.5, Map.of(), Patience.FULL, overtime));
    EvaluationState now =
        patient.step(patient.initial(), new RoundEvent.Began(0, Rounds.sites(3))).state();
    for (int i = 0; i < 3; i++) {
      EvaluationEvent event =
          i < reports
              ? new EvaluationEvent.Reported(10, site(i), LOSS)
              : new RoundEvent.WorkAdvanced(10, site(i), 1, 0, totalSteps);
      now = patient.step(now, event).state();
    }
    return patient.step(now, new RoundEvent.TimePassed(10_000)).state();
  }

  @Test
  void workGetsOvertimeEvenOnceTheLossCounts() {
    assertThat(atDeadline(new Overtime(3), 2, 0).inOvertime()).isTrue();
    assertThat(atDeadline(new Overtime(3), 2, 50).inOvertime()).isTrue();
  }

  @Test
  void uncountedWorkGetsOvertimeWhileItsReportIsEssential() {
    assertThat(atDeadline(new Overtime(3), 1, 0).inOvertime()).isTrue();
    assertThat(atDeadline(Overtime.FOR_ALL_SITES, 2, 0).inOvertime()).isTrue();
  }
}

package io.tributary.coordinator.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.job.JobSpec;
import io.tributary.common.job.RoundRules;
import io.tributary.common.program.Payload;
import io.tributary.common.program.RoundStep;
import io.tributary.common.program.Stage;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.common.wire.v1.TaskOffer;
import io.tributary.common.wire.v1.UploadStatus;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.round.RoundEvent;
import io.tributary.coordinator.round.RoundMachine;
import io.tributary.coordinator.round.RoundPlan;
import io.tributary.coordinator.round.RoundState;
import io.tributary.coordinator.round.UpdateReceipt;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A deployed job with a fast site and one that outlasts the deadlines, in virtual time. */
@Tag("slow")
class SlowSiteTest {
  private static final long MINUTE = 60_000;

  @TempDir private Path home;
  private World world;
  private ScriptedSite fast;

  /** Takes 30 minutes for each task of one kind. */
  private final class Slow extends ScriptedSite {
    final TaskId.Kind kind;
    final Set<TaskId> begun = new HashSet<>();
    long stepMillis = MINUTE / 2;
    int steps = 60;
    int firstStep;
    int hangsAfter = Integer.MAX_VALUE;

    Slow(TaskId.Kind kind) {
      super(world, "slow", 0.25f, 500);
      this.kind = kind;
    }

    @Override
    void offered(TaskOffer offer, TaskId task) {
      if (task.kind() != kind) {
        super.offered(offer, task);
        return;
      }
      accept(task, offer);
      if (begun.add(task)) {
        step(task, firstStep);
      }
    }

    private void step(TaskId task, int done) {
      progress(task, done, steps);
      if (done < steps) {
        if (done < hangsAfter) {
          world.later(stepMillis, () -> step(task, done + 1));
        }
      } else if (kind == TaskId.Kind.TRAIN) {
        offerUpload(task);
      } else {
        report(task, 900, 900);
      }
    }
  }

  private static RoundRules.Builder both() {
    return RoundRules.builder().cohort(2);
  }

  private void deploy(JobSpec job) {
    world = new World(home, job);
    world.deployed = true;
    fast = new ScriptedSite(world, "fast", 0.5f, 3);
    world.connect(fast);
  }

  private Slow slow(TaskId.Kind kind, RoundRules.Builder rules) {
    deploy(World.job(1, rules.build()));
    Slow slow = new Slow(kind);
    world.connect(slow);
    return slow;
  }

  private RoundRecord completed() {
    assertThat(world.play().outcome()).isEqualTo("completed");
    return world.records().get(world.records().size() - 1);
  }

  private static List<String> counted(RoundRecord round) {
    return round.sites().stream()
        .filter(site -> site.state().equals("folded"))
        .map(RoundRecord.Site::site)
        .toList();
  }

  private void assertBothCountAtOnce() {
    RoundRecord round = completed();
    assertThat(round.attempt()).isOne();
    assertThat(counted(round)).containsExactly("fast", "slow");
  }

  @Test
  void aNeededSiteTrainsPastTheDefaultDeadlineAndTheOperatorHearsForHowLong() {
    slow(TaskId.Kind.TRAIN, both());

    assertBothCountAtOnce();
    assertThat(world.delays)
        .singleElement()
        .asString()
        .containsPattern("waits for slow: training, 3[13]% done, about 2[01] min left");
  }

  @Test
  void aCoordinatorThatDiesInOvertimeStillTakesTheUpdate() {
    Slow slow = slow(TaskId.Kind.TRAIN, both());
    world.later(15 * MINUTE, world::restart);

    assertBothCountAtOnce();
    assertThat(slow.begun).hasSize(1);
    assertThat(world.delays).hasSize(2).last().asString().containsPattern("about 1[45] min left");
  }

  @Test
  void aNeededSiteMayTakeMinutesForItsFirstStep() {
    Slow slow = slow(TaskId.Kind.TRAIN, both());
    slow.steps = 3;
    slow.stepMillis = 8 * MINUTE;

    assertBothCountAtOnce();
  }

  @Test
  void theLossWaitsForTheEvaluationOfANeededSite() {
    slow(TaskId.Kind.EVALUATE, both());

    assertThat(completed().heldOut().loss()).isEqualTo((250.0 + 900) / (100 + 900));
    assertThat(world.delays).hasSize(2).allMatch(cause -> cause.contains("slow: evaluating"));
  }

  @Test
  void downloadsAndUploadsGoOnWhileBytesMove() {
    deploy(World.job(1, both().build()));
    world.connect(
        new ScriptedSite(world, "slow", 0.25f, 500) {
          @Override
          void offered(TaskOffer offer, TaskId task) {
            transfer(task.round() == 0 ? 90 : 0, () -> super.offered(offer, task));
          }

          @Override
          void uploadStatus(UploadStatus status) {
            transfer(90, () -> super.uploadStatus(status));
          }

          private void transfer(int pieces, Runnable then) {
            world.moved.merge(name(), 50_000L, Long::sum);
            world.later(10_000, pieces == 0 ? then : () -> transfer(pieces - 1, then));
          }
        });

    assertBothCountAtOnce();
    assertThat(world.delays)
        .satisfiesExactly(
            first -> assertThat(first).contains("slow: fetching the model"),
            second -> assertThat(second).contains("slow: uploading"));
  }

  @Test
  void aSiteThatTheQuorumDoesNotNeedTrainsPastTheDefaultDeadline() {
    slow(TaskId.Kind.TRAIN, both().quorum(1));

    assertBothCountAtOnce();
  }

  @Test
  void aSiteThatMakesProgressIsAwaitedForTenDays() {
    Slow slow = slow(TaskId.Kind.TRAIN, both().quorum(1));
    slow.steps = 10 * 24 * 120;

    assertBothCountAtOnce();
  }

  @Test
  void aRoundWithItsQuorumClosesAtAStatedDeadlineAndSaysWhatItLost() {
    slow(TaskId.Kind.TRAIN, both().quorum(1).deadlineMillis(10 * MINUTE + 1));

    assertThat(completed().reason()).startsWith("the deadline of 10 min passed");
    assertThat(world.delays).isEmpty();
    LateSites late = new LateSites();
    world.records().forEach(late::add);
    assertThat(late.loss(Map.of("fast", 3L, "slow", 500L)).orElseThrow())
        .contains("about 99.4 %", "slow", "round.deadline-millis");
  }

  @Test
  void aFreeSiteDoesNotTakeThePlaceOfASlowOne() {
    slow(TaskId.Kind.TRAIN, both());
    world.later(MINUTE, () -> world.connect(new ScriptedSite(world, "free", 0.5f, 7)));

    assertBothCountAtOnce();
  }

  @Test
  void aSiteThatConnectsInOvertimeDoesNotCostTheSlowOneItsWork() {
    slow(TaskId.Kind.TRAIN, both());
    world.later(25 * MINUTE, () -> world.connect(new ScriptedSite(world, "free", 0.5f, 7)));

    assertBothCountAtOnce();
  }

  @Test
  void aSiteThatHasStalledIsAwaitedAgainOnceItMakesProgress() {
    deploy(World.job(2, both().quorum(1).build()));
    Slow slow = new Slow(TaskId.Kind.TRAIN);
    slow.hangsAfter = 1;
    world.connect(slow);
    world.later(
        MINUTE,
        () -> {
          slow.hangsAfter = Integer.MAX_VALUE;
          slow.firstStep = 1;
        });

    assertBothCountAtOnce();
    assertThat(counted(world.records().get(1))).containsExactly("fast");
  }

  @Test
  void aSiteThatHangsInOvertimeIsGivenUp() {
    slow(TaskId.Kind.TRAIN, both().maxAttempts(1)).hangsAfter = 40;

    assertThat(world.play().reason())
        .startsWith(JobRow.STRANDED)
        .contains("slow: it made no progress");
    assertThat(world.nowMillis()).isBetween(30 * MINUTE, 31 * MINUTE);
  }

  @Test
  void aStatedStallTimeHoldsForANeededSiteToo() {
    slow(TaskId.Kind.TRAIN, both().maxAttempts(1).stallMillis(MINUTE)).stepMillis = 2 * MINUTE;

    assertThat(world.play().reason()).contains("slow: it made no progress");
  }

  @Test
  void aStatedDeadlineIsKeptAndEachResumeHasAllAttempts() {
    Slow slow = slow(TaskId.Kind.TRAIN, both().deadlineMillis(600_001L).maxAttempts(2));

    assertThat(world.play().reason())
        .startsWith(JobRow.STRANDED)
        .contains("slow: it was still training when the deadline of 10 min passed", "job resume");
    world.resume();
    world.runner.forgetRefusals();
    assertThat(world.play().reason()).startsWith(JobRow.STRANDED);
    assertThat(slow.begun).hasSize(4);

    slow.stepMillis = 1_000;
    world.resume();
    assertThat(counted(completed())).containsExactly("fast", "slow");
    assertThat(fast.offers)
        .filteredOn(offer -> TaskId.fromProto(offer.getKey()).kind() == TaskId.Kind.TRAIN)
        .hasSize(1);
  }

  @Test
  void aCrashAsTheTimeRunsOutDoesNotEndTheJobForGood() {
    slow(TaskId.Kind.TRAIN, both().deadlineMillis(MINUTE).maxAttempts(1));
    world.dyingAt(CrashMoment.ATTEMPT_ABORTED, 1);

    assertThat(world.play().reason()).startsWith(JobRow.STRANDED);
    assertThat(world.restarts).isOne();
  }

  @Test
  void anAnalysisWaitsForTheAgreementOfASlowSite() {
    deploy(
        JobSpec.fromYaml(
            "{name: ages, analysis: {method: linear, outcome: age, covariates: [dose]}, round: {cohort: 2}}"));
    world.connect(new Slow(TaskId.Kind.EVALUATE));
    world.play(); // the scripted sites know no sums, so it gets no further

    assertThat(world.records().get(0).heldOut().sites())
        .extracting(RoundRecord.SiteLoss::state)
        .containsExactly("reported", "reported");
  }

  @Test
  void anExchangeWaitsForEverySiteOfItsSolveWhateverTheQuorum() {
    SiteName first = new SiteName("fast");
    TreeSet<SiteName> sites = new TreeSet<>(Set.of(first, new SiteName("slow")));
    deploy(World.job(1, both().quorum(1).build()));
    RoundStep gradient =
        new RoundStep(
            2,
            new Stage(Stage.Kind.GRADIENT, 1, 2),
            Payload.HEAD_SUMS,
            1,
            Optional.empty(),
            new RoundStep.SameAs(1, false));
    RoundPlan plan =
        world.runner.plans().round(gradient, Optional.of(sites), Optional.empty(), sites, 0);
    RoundMachine machine = new RoundMachine(plan, true);
    RoundState state = machine.initial();
    for (RoundEvent event :
        List.of(
            new RoundEvent.Began(0, sites),
            new RoundEvent.UpdateDurable(
                1, first, 1, new UpdateReceipt("sum", 1, SignedStatement.getDefaultInstance())),
            new RoundEvent.TimePassed(plan.deadlineMillis() + MINUTE))) {
      state = machine.step(state, event).state();
    }

    assertThat(state.inOvertime()).isTrue();
  }

  @Test
  void statisticsThatRunOutOfTimeAreAskedForAgain() {
    deploy(
        JobSpec.fromYaml(
            "{name: ages, objective: statistics, data: {columns: [age]}, round: {cohort: 2, evaluation-quorum: 1, evaluation-deadline-millis: 120001}}"));
    Slow slow = new Slow(TaskId.Kind.EVALUATE);
    world.connect(slow);

    assertThat(world.play().reason()).startsWith(JobRow.STRANDED).contains("2 min passed");
    world.resume();
    world.play();
    assertThat(slow.offers).hasSize(2);
  }
}

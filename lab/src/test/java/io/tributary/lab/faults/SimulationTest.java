package io.tributary.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.algorithm.ServerOptimizer;
import io.tributary.common.algorithm.Yogi;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.RoundRules;
import io.tributary.lab.faults.Fault.Trigger;
import io.tributary.lab.faults.process.FakeProcess;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The real coordinator and the real sites keep every promise, whatever goes wrong. */
@Tag("sized")
class SimulationTest {
  /**
   * The slow tests play so many schedules, the quick ones a tenth, and the heavy ones ten times as
   * many.
   */
  private static final long SCHEDULES = Long.getLong("tributary.schedules", 1_000);

  private static final long[] ONCE_BROKEN = {
    12, 16, 19, 30, 132, 216, 526, 644, 930, 1_089, 8_159, 11_723, 25_201, 26_493, 30_573, 31_426,
    -9_909
  };

  private static final int THREADS = 2;
  private static final int MAX_REPORTED = 3;

  @Test
  void everyPromiseIsKeptInTheFirstSchedules() throws InterruptedException {
    play(1, SCHEDULES / 10);
  }

  @Test
  @Tag("slow")
  void everyPromiseIsKeptInEverySchedule() throws InterruptedException {
    play(1, SCHEDULES);
  }

  @Test
  @Tag("slow")
  @Tag("heavy")
  void everyPromiseIsKeptInTenTimesAsMany() throws InterruptedException {
    play(SCHEDULES + 1, 10 * SCHEDULES);
  }

  @Test
  @Tag("slow")
  void everyPromiseIsKeptWithMasks() throws InterruptedException {
    play(-SCHEDULES / 16, -1);
  }

  @Test
  @Tag("slow")
  @Tag("heavy")
  void everyPromiseIsKeptWithMasksInTenTimesAsMany() throws InterruptedException {
    play(-10 * SCHEDULES / 16, -1);
  }

  @Test
  @Tag("slow")
  void everyPromiseIsKeptWithABaseModel() throws InterruptedException {
    play(Schedule.FINE_TUNING, Schedule.FINE_TUNING + 40);
  }

  @Test
  @Tag("slow")
  void everyPromiseIsKeptWithABaseModelInManySchedulesAndWithMasks() throws InterruptedException {
    play(Schedule.FINE_TUNING + 41, Schedule.FINE_TUNING + SCHEDULES * 3 / 5);
    play(-Schedule.FINE_TUNING - SCHEDULES / 32, -Schedule.FINE_TUNING);
  }

  @Test
  @Tag("slow")
  void twoStudiesCompleteThroughDeclinesAndALongAbsence() throws InterruptedException {
    play(Schedule.STUDIES, Schedule.STUDIES + 10);
  }

  @Test
  @Tag("slow")
  void twoStudiesCompleteInManySchedulesAndWithMasks() throws InterruptedException {
    play(Schedule.STUDIES + 11, Schedule.STUDIES + SCHEDULES / 8);
    play(-Schedule.STUDIES - SCHEDULES / 64, -Schedule.STUDIES);
  }

  @Test
  @Tag("slow")
  void aSlowSiteThatIsNeededLosesItsWorkOnlyToAStatedDeadline() {
    RoundRules.Builder rules = RoundRules.builder().cohort(2);

    assertThat(withSlowSite(rules).violation()).isEmpty();
    assertThat(withSlowSite(rules.deadlineMillis(600_001L)).violation().map(Violation::promise))
        .contains(Violation.Promise.SLOW_WORK_COUNTS);
  }

  @Test
  @Tag("slow")
  void aMaskedJobWhoseKeysComeTooLateIsKeptForAResume() {
    RoundRules rules = RoundRules.builder().cohort(3).evaluationDeadlineMillis(1L).build();

    assertThat(serve(Schedule.job(1, 1, rules).withMasks(), List.of()).outcome())
        .containsIgnoringCase("stranded (too few sites finished round 0 in time");
  }

  private static Outcome withSlowSite(RoundRules.Builder rules) {
    return serve(Schedule.job(1, 1, rules.build()), List.of(new Fault.SlowSite(1, 700_000)));
  }

  private static Outcome serve(JobSpec job, List<Fault> faults) {
    return Simulation.run(
        new Schedule(
            Schedule.STUDIES,
            job.round().cohort(),
            false,
            false,
            false,
            Schedule.Keeping.PLAIN,
            job,
            faults,
            900_000),
        Build.SOUND,
        0);
  }

  private static void play(long first, long last) throws InterruptedException {
    AtomicLong next = new AtomicLong(first);
    ConcurrentLinkedQueue<Long> broken = new ConcurrentLinkedQueue<>();
    ConcurrentLinkedQueue<String> errors = new ConcurrentLinkedQueue<>();
    AtomicLong published = new AtomicLong();
    AtomicLong died = new AtomicLong();
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    for (int i = 0; i < THREADS; i++) {
      threads.execute(() -> {
        for (long seed = next.getAndIncrement();
            seed <= last && broken.size() + errors.size() < MAX_REPORTED;
            seed = next.getAndIncrement()) {
          Outcome verdict = Simulation.run(seed);
          published.addAndGet(verdict.publishedRounds());
          died.addAndGet(verdict.deaths());
          if (verdict.violation().isPresent()) {
            broken.add(seed);
          }
          for (String error : ErrorLog.take()) {
            errors.add("seed " + seed + ": " + error);
          }
        }
      });
    }
    threads.shutdown();
    assertThat(threads.awaitTermination(1, TimeUnit.HOURS)).isTrue();

    StringBuilder reports = new StringBuilder();
    for (long seed : broken) {
      reports.append(Simulation.run(Schedule.of(seed), Build.SOUND, Replay.TRACE_LINES).report());
    }
    assertThat(broken).as("%s", reports).isEmpty();
    assertThat(errors).isEmpty();
    // What is played is neither idle nor hopeless.
    assertThat(published.get()).isGreaterThan(last - first);
    assertThat(died.get()).isGreaterThan((last - first) / 2);
  }

  @Test
  @Tag("slow")
  void seedsThatOnceFoundADefectFindNoneNow() {
    for (long seed : ONCE_BROKEN) {
      Outcome verdict = Simulation.run(seed);
      assertThat(verdict.violation()).as("seed %d", seed).isEmpty();
      assertThat(ErrorLog.take()).as("seed %d", seed).isEmpty();
    }
  }

  @Test
  @Tag("slow")
  void aSeedGivesTheSameCourseAgain() {
    for (long seed = -5; seed <= 40; seed++) {
      Outcome once = Simulation.run(seed);
      Outcome again = Simulation.run(Schedule.of(seed), Build.SOUND, 50);
      assertThat(again.fingerprint()).as("seed %d", seed).isEqualTo(once.fingerprint());
      assertThat(again.events()).isEqualTo(once.events());
      assertThat(again.finalDigest()).isEqualTo(once.finalDigest());
      assertThat(again.trace()).isNotEmpty();
    }
  }

  @Test
  @Tag("slow")
  void theModelIsThatOfTheRunWithoutFaultsWhenTheParticipantsAreTheSame() {
    assertThat(
            LongStream.rangeClosed(1, SCHEDULES * 2 / 5)
                .parallel()
                .filter(SimulationTest::endsAsWithoutFaults)
                .count())
        .isGreaterThan(SCHEDULES / 10);
  }

  /** Whether the schedule can be compared; fails if its model is another one. */
  private static boolean endsAsWithoutFaults(long seed) {
    Schedule drawn = Schedule.of(seed);
    RoundRules rules = drawn.job().round().withCohort(drawn.sites(), drawn.sites());
    Schedule everybody = // who is asked is everybody, and everybody must be in the model
        new Schedule(
            seed,
            drawn.sites(),
            false,
            false,
            true,
            drawn.keeping(),
            drawn
                .job()
                .with(
                    drawn.job().seed(),
                    drawn.job().rounds(),
                    new RoundRules(
                        rules.cohort(),
                        1.0,
                        rules.quorum(),
                        rules.deadlineMillis(),
                        rules.rejoinGraceMillis(),
                        rules.evaluationDeadlineMillis(),
                        rules.startWaitMillis(),
                        rules.maxAttempts())),
            drawn.faults(),
            drawn.calmAfterMillis());
    Outcome faulty = Simulation.run(everybody, Build.SOUND, 0);
    assertThat(faulty.violation()).as("seed %d", seed).isEmpty();
    // It may fail for good, when a site trains beyond the deadline too often.
    if (faulty.deaths() == 0 || faulty.publishedRounds() < everybody.job().rounds()) {
      return false;
    }
    Outcome faultless = Simulation.run(everybody.withoutFaults(), Build.SOUND, 0);
    assertThat(faulty.finalDigest())
        .as("seed %d", seed)
        .isEqualTo(faultless.finalDigest())
        .hasSize(64);
    return true;
  }

  @Test
  @Tag("slow")
  void withoutFaultsNothingIsDroppedAndNobodyDies() {
    for (long seed = 1; seed <= 50; seed++) {
      Outcome verdict = Simulation.run(Schedule.of(seed).withoutFaults(), Build.SOUND, 0);
      assertThat(verdict.violation()).as("seed %d", seed).isEmpty();
      assertThat(verdict.publishedRounds())
          .as("seed %d", seed)
          .isEqualTo(verdict.schedule().job().rounds());
      assertThat(verdict.deaths()).isZero();
    }
  }

  @Test
  void aThirdOfTheSchedulesHasAnOptimizerWhoseStateMustSurvive() {
    long stateful = 0;
    for (long seed = 1; seed <= 300; seed++) {
      ServerOptimizer optimizer = Schedule.of(seed).job().server().optimizer();
      stateful += optimizer instanceof Yogi ? 1 : 0;
    }
    assertThat(stateful).isBetween(60L, 140L);
  }

  @Test
  @Tag("slow")
  void schedulesHoldEveryKindOfFaultAndEveryMoment() {
    Set<Object> seen = new HashSet<>();
    for (long seed = -500; seed <= 2_000; seed++) {
      for (Fault fault : Schedule.of(seed).faults()) {
        seen.add(fault.getClass());
        if (fault instanceof Fault.Death death) {
          seen.add(death.how());
          seen.add(death.survival());
          seen.add(death.trigger().getClass());
          if (death.trigger() instanceof Trigger.AtMoment at) {
            seen.add(at.moment());
          }
        }
      }
    }
    LongStream.range(0, 10)
        .forEach(seed ->
            Schedule.of(Schedule.STUDIES + seed)
                .faults()
                .forEach(fault -> seen.add(fault.getClass())));
    List<Object> all = new ArrayList<>(List.of(Fault.class.getPermittedSubclasses()));
    all.remove(Fault.PartitionAt.class); // of PartitionTest
    all.addAll(List.of(Trigger.class.getPermittedSubclasses()));
    all.addAll(EnumSet.allOf(FakeProcess.Death.class));
    all.addAll(EnumSet.allOf(io.tributary.lab.faults.disk.Survival.class));
    all.addAll(EnumSet.allOf(io.tributary.common.store.CrashMoment.class));
    all.remove(
        io.tributary.common.store.CrashMoment.SPEND_RECORDED); // of private jobs: KilledBudgetIT
    assertThat(seen).containsAll(all);
  }
}

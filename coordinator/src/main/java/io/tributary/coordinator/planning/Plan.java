package io.tributary.coordinator.planning;

import io.tributary.common.history.PlanNote;
import io.tributary.common.job.JobSpec;
import io.tributary.common.stated.JobMethod;
import io.tributary.common.stated.Submission;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What is to happen with a job that has not begun. */
public sealed interface Plan {

  /**
   * The planner needs the answers of connected sites to a job.
   *
   * @param only the sites to ask; empty for all
   */
  record Ask(JobSpec job, Set<String> only, boolean wantsValues) implements Plan {}

  /**
   * The job waits for sites that may change it, until they come or a clock runs out.
   *
   * @param sites empty if it waits for sites that are not known yet
   * @param running the clocks that run now
   * @param millis the length of each clock that can end the wait
   */
  record Wait(
      List<Facts.Site> sites, Set<StartWait.Clock> running, Map<StartWait.Clock, Long> millis)
      implements Plan {}

  /** The job's keys are final. */
  sealed interface Decided extends Plan {
    Outline outline();
  }

  /**
   * A way around the cost of a plan, or to let further sites in.
   *
   * @param action what it means, in words for a button
   * @param keys what the job's file has to state for it
   */
  record Alternative(String action, String keys, Submission job) {
    /** Tells a person how to take an alternative. */
    public static String advice(String action, String keys) {
      return "alternative: %s. For that, set `%s`.".formatted(action, keys);
    }
  }

  record Run(Outline outline) implements Decided {}

  /**
   * Too few sites are left for the job's quorum.
   *
   * @param isFinal false if sites that are not enrolled yet could still fill the cohort
   */
  record Refuse(Outline outline, boolean isFinal) implements Decided {}

  /**
   * A job as it would run, and with whom.
   *
   * @param answers none if nothing depended on them
   * @param alternatives edits of the job that the plan offers
   */
  record Outline(
      JobSpec job,
      Answers answers,
      List<Facts.Site> away,
      List<PlanNote> notes,
      List<Alternative> alternatives) {
    public JobMethod.Kind method() {
      return JobMethod.kind(job);
    }
  }
}

package io.tributary.coordinator.scheduling;

import io.tributary.common.job.ValidationJob;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.job.SiteNeed;
import io.tributary.coordinator.ledger.AnswerRow;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.round.Attendance;
import io.tributary.coordinator.round.Attendance.Kind;
import io.tributary.coordinator.round.Attendance.Standing;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the sites have answered to one job, and where each stands by that. The ledger keeps the
 * answers. Confined to the owner's thread.
 */
final class JobAnswers {
  /** A site that keeps changing its mind stops costing writes after so many changes. */
  private static final int MAX_CHANGES = 256;

  private static final int MAX_EVENTS = 32;

  private final JobRow job;
  private final Ledger ledger;
  private final Membership membership;
  private final Set<SiteName> named = new HashSet<>();
  private final Map<SiteName, AnswerRow> answers = new HashMap<>();
  private final Map<SiteName, Integer> changes = new HashMap<>();
  private final Map<SiteName, Integer> events = new HashMap<>();
  private final Set<SiteName> asked = new HashSet<>();
  private final Set<SiteName> failing = new HashSet<>();
  private final Set<SiteName> repeating = new HashSet<>(); // by their last word to this process

  JobAnswers(JobRow job, Ledger ledger, Membership membership) {
    this.job = job;
    this.ledger = ledger;
    this.membership = membership;
    job.spec().namedSites().forEach(site -> named.add(new SiteName(site)));
    ledger.answers(job.runId()).forEach(answer -> answers.put(answer.site(), answer));
    // So that the finished job can name a site that never came.
    List<AnswerRow> unasked =
        candidates().stream()
            .filter(site -> !answers.containsKey(site) && !membership.isEjected(site))
            .map(AnswerRow::none)
            .toList();
    if (membership.isDeployed() && !unasked.isEmpty()) {
      ledger.keepAnswers(job.runId(), unasked);
    }
  }

  /** Forgets a job's declines, so that it also waits for those sites if they are away. */
  static void forgetDeclines(JobRow job, Ledger ledger) {
    List<AnswerRow> cleared =
        ledger.answers(job.runId()).stream()
            .filter(answer -> answer.kind() == AnswerRow.Kind.DECLINED)
            .map(answer -> AnswerRow.none(answer.site()))
            .toList();
    if (!cleared.isEmpty()) {
      ledger.keepAnswers(job.runId(), cleared);
    }
  }

  private Set<SiteName> candidates() {
    if (!named.isEmpty()) {
      return named;
    }
    Set<SiteName> all = membership.all();
    all.removeIf(site -> !concerns(site));
    answers.values().stream() // one that was revoked since is still named
        .filter(answer -> answer.kind() == AnswerRow.Kind.ACCEPTED)
        .forEach(answer -> all.add(answer.site()));
    return all;
  }

  /**
   * Returns the absent sites that have accepted, or cannot answer with their expired certificate.
   */
  Set<SiteName> lost() {
    return candidates().stream()
        .filter(site -> !membership.isConnected(site))
        .filter(site ->
            of(site).kind() == AnswerRow.Kind.ACCEPTED
                || (of(site).kind() != AnswerRow.Kind.DECLINED && membership.hasExpired(site)))
        .collect(Collectors.toSet());
  }

  /** Whether the job is for this site at all. */
  boolean concerns(SiteName site) {
    return named.isEmpty()
        ? ValidationJob.trainsAt(job.spec(), site.value())
        : named.contains(site);
  }

  AnswerRow of(SiteName site) {
    return answers.getOrDefault(site, AnswerRow.none(site));
  }

  /** A site is asked, or asked again. Its earlier answer does not count until it has replied. */
  void ask(SiteName site) {
    asked.add(site);
  }

  boolean awaitsAny() {
    return asked.stream().anyMatch(membership::isConnected);
  }

  /** Takes an answer. Returns whether it is news that people should hear. */
  boolean keep(AnswerRow answer) {
    SiteName site = answer.site();
    asked.remove(site);
    failing.remove(site);
    if (answer.equals(of(site))) {
      return false;
    }
    answers.put(site, answer);
    if (changes.merge(site, 1, Integer::sum) > MAX_CHANGES) {
      return false;
    }
    ledger.keepAnswers(job.runId(), List.of(answer));
    return true;
  }

  /** Notes whether a site waits for a person's approval of a near repeat. */
  void waitsForRepeat(SiteName site, boolean waits) {
    if (waits) {
      repeating.add(site);
    } else {
      repeating.remove(site);
    }
  }

  /**
   * Returns the connected sites that wait for the approval of a near repeat, with their reasons.
   */
  SortedMap<String, String> nearRepeats() {
    SortedMap<String, String> reasons = new TreeMap<>();
    repeating.stream()
        .filter(membership::isConnected)
        .forEach(site -> reasons.put(site.value(), of(site).reason()));
    return reasons;
  }

  /** Writes down which sites are unknown, so that a job that has failed for them still says so. */
  void keepStrangers() {
    for (SiteName site : candidates()) {
      if (membership.isStranger(site)) {
        boolean unusedNews =
            keep(new AnswerRow(site, AnswerRow.Kind.DECLINED, Membership.STRANGER));
      }
    }
  }

  /** Counts an event about a site, and returns whether the operator may still be called. */
  boolean mayCallOperator(SiteName site) {
    return events.merge(site, 1, Integer::sum) <= MAX_EVENTS;
  }

  /** A site's task has failed. That holds until it answers again, as after a restart. */
  void taskFailed(SiteName site) {
    failing.add(site);
  }

  /** Returns the sites whose task has failed in this round, and which have come back since. */
  List<SiteName> recovered(SiteNeed need) {
    return need.settled().entrySet().stream()
        .filter(site -> site.getValue().kind() == Kind.FAILING)
        .map(Map.Entry::getKey)
        .filter(site -> standing(site, need).kind() == Kind.READY)
        .sorted()
        .toList();
  }

  /**
   * Returns the attendance of all usable sites, or that of the committee if it is worse.
   *
   * @param opening whether a sum is being opened, for which a member need only be connected, unless
   *     it waits for an approval
   */
  Attendance attendance(SiteNeed need, boolean opening) {
    SortedMap<SiteName, Standing> sites = new TreeMap<>();
    Stream.concat(candidates().stream(), need.settled().keySet().stream())
        .filter(need.usable())
        .forEach(site -> sites.put(site, standing(site, need)));
    Attendance all =
        new Attendance(sites, need.sites(), !named.isEmpty() || membership.isComplete());
    SortedMap<SiteName, Standing> members = new TreeMap<>();
    need.members()
        .forEach(site ->
            members.put(
                site, opening && !repeating.contains(site) ? presence(site) : standing(site)));
    Attendance committee = new Attendance(members, need.membersNeeded(), true);
    return committee.outlook().compareTo(all.outlook()) > 0 ? committee : all;
  }

  private Standing standing(SiteName site, SiteNeed need) {
    Standing own = standing(site);
    Standing inRound = need.settled().getOrDefault(site, own);
    return inRound.kind() != Kind.FAILING || (own.kind() == Kind.READY && failing.contains(site))
        ? inRound
        : own;
  }

  private Standing standing(SiteName site) {
    if (membership.isStranger(site)) {
      // The sites of analysis.sites may be invited after the job was submitted.
      boolean mayBeInvited = job.spec().sites() == null && of(site).kind() == AnswerRow.Kind.NONE;
      return new Standing(mayBeInvited ? Kind.AWAY : Kind.DECLINED, Membership.STRANGER);
    }
    if (asked.contains(site) && membership.isConnected(site)) {
      return new Standing(Kind.ASKED, "no answer yet, perhaps it is reading its data");
    }
    AnswerRow answer = of(site);
    return switch (answer.kind()) {
      case DECLINED -> new Standing(Kind.DECLINED, answer.reason());
      case UNDECIDED, RESTING ->
          new Standing(
              Kind.POSTPONED,
              answer.reason() + (membership.isConnected(site) ? "" : ", and it is not connected"));
      case NONE, ACCEPTED -> presence(site);
    };
  }

  private Standing presence(SiteName site) {
    return membership.isConnected(site)
        ? Standing.READY
        : new Standing(Kind.AWAY, membership.whyAway(site, job.spec()));
  }
}

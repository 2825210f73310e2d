package io.tributary.coordinator.internal.planning;

import com.google.protobuf.ByteString;
import io.tributary.common.base.FineTuningDefaults.NewDefault.Release;
import io.tributary.common.base.Submission;
import io.tributary.common.job.JobSpec;
import io.tributary.common.older.EarlierDefaults;
import io.tributary.common.policy.FileDigests;
import io.tributary.common.policy.TableMethod;
import io.tributary.common.policy.UpdateLimits;
import io.tributary.common.program.Trait;
import io.tributary.common.wire.v1.DatasetLimits;
import io.tributary.common.wire.v1.SiteLimits;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Answers for the sites that are away or silent, by the limits that they last told. A site may
 * allow a job by its name, which it does not tell. So an objection counts only where another
 * version of the job has none.
 */
final class AbsentSites {
  enum Objection {
    UPDATES,
    EXACT_SUMS,
    PINNED_JOB,
    PINNED_MODEL,
    APPROVAL,
    /** It tells no limits, and they may have been set for the job of its own release. */
    RELEASE
  }

  /** The first objection that a fallback removes. */
  record Gain(Objection objection, String reason) {}

  private final Submission submitted;
  private final List<Facts.Site> sites;
  private final Map<Release, List<JobSpec>> newerThan = new EnumMap<>(Release.class);

  AbsentSites(Submission submitted, Facts facts) {
    this.submitted = submitted;
    this.sites =
        facts.sites().stream()
            .filter(
                site ->
                    site.isAway()
                        ? site.presence() != Facts.Presence.AWAY_SINCE_UPGRADE
                        : site.limits().isPresent() && isSilent(site, facts))
            .toList();
  }

  private static boolean isSilent(Facts.Site site, Facts facts) {
    return facts.answers().values().stream()
        .anyMatch(answers -> answers.sites(Willingness.SILENT::equals).contains(site.name()));
  }

  /** Whether a fallback removes some site's objection, and adds none. */
  boolean prefer(JobSpec fallback, JobSpec job) {
    return !gains(job, fallback).isEmpty() && gains(fallback, job).isEmpty();
  }

  /** Whether each site finds as good a job among the other choices as among these. */
  boolean holdFor(List<JobSpec> choices, List<JobSpec> others) {
    return sites.stream()
        .allMatch(site -> fewestObjections(site, others) <= fewestObjections(site, choices));
  }

  private int fewestObjections(Facts.Site site, List<JobSpec> choices) {
    return choices.stream().mapToInt(job -> objections(site, job).size()).min().orElseThrow();
  }

  /** Returns the sites that have an objection to a job which they lack to its fallback. */
  SortedMap<String, Gain> gains(JobSpec job, JobSpec fallback) {
    SortedMap<String, Gain> gains = new TreeMap<>();
    for (Facts.Site site : sites) {
      Map<Objection, String> removed = objections(site, job);
      removed.keySet().removeAll(objections(site, fallback).keySet());
      removed.forEach((kind, why) -> gains.putIfAbsent(site.name(), new Gain(kind, why)));
    }
    return gains;
  }

  private Map<Objection, String> objections(Facts.Site site, JobSpec job) {
    Map<Objection, String> found = new EnumMap<>(Objection.class);
    SiteLimits told = site.limits().orElse(null);
    if (told == null) {
      if (isNewerThanItsRelease(site, job)) {
        found.put(Objection.RELEASE, "");
      }
      return found;
    }
    if (lacks(told.getApprovedJobsList(), job)) {
      found.put(Objection.APPROVAL, "");
    }
    for (DatasetLimits limits : limitsFor(job, told)) {
      new UpdateLimits(
              limits.hasMaxRounds() ? limits.getMaxRounds() : null,
              limits.hasMaxBytes() ? limits.getMaxBytes() : null)
          .objection(job, job.rounds())
          .ifPresent(why -> found.put(Objection.UPDATES, why));
      if (Trait.EXACT_TABLE_MODEL.holdsFor(job)
          && limits.getUnsolvedMethodsList().contains(TableMethod.of(job).toString())) {
        found.put(Objection.EXACT_SUMS, "this site gives no exact sums of a table");
      }
      if (lacks(limits.getJobsList(), job)) {
        found.put(Objection.PINNED_JOB, "this site's policy.jobs has the earlier job's digest");
      }
      if (limits.getModelsCount() > 0
          && !has(limits.getModelsList(), List.of(FileDigests.ofModel(job)))) {
        found.put(
            Objection.PINNED_MODEL, "this site's policy.models has the earlier model's digest");
      }
    }
    return found;
  }

  /** A data set that the site does not list may be any of those without a name. */
  private static List<DatasetLimits> limitsFor(JobSpec job, SiteLimits told) {
    String name = Objects.requireNonNullElse(job.dataset(), "");
    List<DatasetLimits> own =
        told.getDatasetsList().stream()
            .filter(limits -> limits.hasName() && limits.getName().equals(name))
            .toList();
    return own.isEmpty() && job.dataset() != null
        ? told.getDatasetsList().stream().filter(limits -> !limits.hasName()).toList()
        : own;
  }

  private boolean isNewerThanItsRelease(Facts.Site site, JobSpec job) {
    List<JobSpec> newer =
        site.version()
            .map(
                version ->
                    newerThan.computeIfAbsent(
                        version.release(),
                        release -> EarlierDefaults.newerThan(release, submitted)))
            .orElse(List.of());
    return !newer.isEmpty()
        && new Submission(newer.get(0), newer, submitted.openKeys(), submitted.stated())
            .settledAs(job.round())
            .sizedAs(job)
            .choices()
            .contains(job);
  }

  private static boolean lacks(List<ByteString> digests, JobSpec job) {
    return !digests.isEmpty() && !has(digests, FileDigests.naming(job));
  }

  private static boolean has(List<ByteString> digests, List<String> wanted) {
    return digests.stream()
        .anyMatch(digest -> wanted.contains(HexFormat.of().formatHex(digest.toByteArray())));
  }
}

package io.tributary.client.consent;

import io.tributary.client.consent.JobExaminer.Finding;
import io.tributary.client.data.files.FileChanges;
import io.tributary.common.job.JobSpec;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.v1.JobNews;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A run that the coordinator has asked about, what this site has found, and when it looks again.
 */
@NullMarked
final class AnnouncedRun {
  private static final long FIRST_RETRY_MILLIS = 30_000;
  private static final long MAX_RETRY_MILLIS = 3_600_000;

  final String id;
  final byte[] json;
  final Digest digest;
  final String submittedBy;

  /** The site for which the run's solve waits, or empty. */
  final String lostSite;

  /** Whether a person has let the solve go on without that site. */
  boolean goesOn;

  /** Null if this site cannot read it. */
  @Nullable JobSpec job;

  /** Null if the site does not know which files the job reads. */
  @Nullable FileChanges files;

  SiteConsent.@Nullable Answer told;
  private Finding finding = Finding.FITS;
  private long retryMillis = FIRST_RETRY_MILLIS;
  private long nextRetryMillis;
  private boolean reading;

  AnnouncedRun(JobNews news) {
    id = news.getRunId();
    json = news.getJobJson().toByteArray();
    digest = Digest.sha256(json);
    submittedBy = news.getSubmittedBy();
    lostSite = SiteName.ifValid(news.getLostSite()).map(SiteName::value).orElse("");
  }

  Finding finding() {
    return finding;
  }

  /** A decline stands while the data is read again, so that the interval can grow. */
  void found(Finding now, long nowMillis) {
    reading = now.kind() == JobExaminer.Kind.READING;
    if (reading && finding.declines()) {
      return;
    }
    retryMillis =
        now.equals(finding) ? Math.min(2 * retryMillis, MAX_RETRY_MILLIS) : FIRST_RETRY_MILLIS;
    nextRetryMillis = nowMillis + retryMillis;
    finding = now;
  }

  /**
   * A change of the files is noticed at once. Other causes, such as a database or a library that
   * was missing, are tried again at growing intervals.
   */
  boolean isDue(long nowMillis) {
    return job != null
        && switch (finding.kind()) {
          case FITS -> told != null && told.nearRepeat() && files != null && files.changed();
          case NOT_ASKED, USED_UP -> false;
          case READING -> true;
          case POSTPONED, UNFIT, UNFIT_RECORDS, OVER_BUDGET ->
              reading || (files != null && files.changed()) || nowMillis >= nextRetryMillis;
        };
  }
}

package io.tributary.client.page;

import io.tributary.client.config.SiteDatasets;
import io.tributary.client.consent.ApprovalFiles;
import io.tributary.client.consent.Approvals;
import io.tributary.client.consent.JobDifferences;
import io.tributary.client.consent.LabelFiles;
import io.tributary.client.explain.ReviewOpening;
import io.tributary.client.explain.ReviewSummary;
import io.tributary.client.explain.UpdateExplanation;
import io.tributary.client.history.JobHistory;
import io.tributary.client.history.JobRecord;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.access.Role;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.JobYaml;
import io.tributary.common.page.PageServer.Answer;
import io.tributary.common.page.Route;
import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * {@code client explain}, {@code approve} and {@code refuse} on a site's page. A job is named by
 * its whole digest alone: names are the coordinator's to choose.
 */
final class JobReviews {
  private final ApprovalFiles approvals;
  private final LabelFiles labels;
  private final JobHistory history;
  private final Supplier<SpendAccount> account;
  private final Function<JobSpec, UpdateExplanation> explain;

  /** An explanation reads the site's data, so there is one at a time. */
  private final Semaphore reading = new Semaphore(1);

  /**
   * What a steward decides on.
   *
   * @param seen stands for all that the review depends on, and comes back with the decision
   * @param mayApprove whether an approval could change anything
   * @param request who asks, why, and for which data, by heading
   * @param findings null if the site cannot work the job out
   * @param objection why the site would not take the job anyway; or null
   * @param labels of this site, which the job lacks, with their records
   */
  record Review(
      JobRecord job,
      String decided,
      String seen,
      boolean mayApprove,
      Map<String, String> request,
      Findings findings,
      String objection,
      String yaml,
      Map<String, Integer> labels,
      boolean labelsSent) {}

  /** What would leave, as {@code client explain} prints it. */
  record Findings(
      List<String> summary,
      String warning,
      List<String> leaves,
      List<String> whilePlanned,
      String details) {}

  /** The body of a decision. */
  record Choice(String seen, String reason) {}

  JobReviews(
      ApprovalFiles approvals,
      LabelFiles labels,
      JobHistory history,
      Supplier<SpendAccount> account,
      Function<JobSpec, UpdateExplanation> explain) {
    this.labels = labels;
    this.approvals = approvals;
    this.history = history;
    this.account = account;
    this.explain = explain;
  }

  List<Route> routes() {
    return List.of(
        Route.look(
            "/v1/approvals", call -> Answer.of(200, history.list(account.get())), Role.STEWARD),
        Route.action("/v1/approvals/NAME/read", this::read, Role.STEWARD),
        Route.action(
            "/v1/approvals/NAME/send-labels",
            call -> Answer.of(200, labels.send(call.visitor().who(), entry(call.name()))),
            Role.STEWARD),
        Route.action("/v1/approvals/NAME/approve", call -> decide(call, true), Role.STEWARD),
        Route.action("/v1/approvals/NAME/refuse", call -> decide(call, false), Role.STEWARD));
  }

  private Answer read(Route.Call call) {
    String digest = entry(call.name()).digest();
    JobSpec job = approvals.job(digest).orElseThrow(JobReviews::unknown);
    JobRecord record = record(digest);
    String seen = stateOf(record, job); // before the data is read, which may take minutes
    if (!reading.tryAcquire()) {
      return Answer.error(429, "the site is reading its data for another review: ask again");
    }
    Findings findings = null;
    String objection;
    try {
      UpdateExplanation leaving = explain.apply(job);
      findings =
          new Findings(
              ReviewSummary.of(job, leaving, record.epsilon()),
              leaving.warning(),
              ReviewOpening.leaves(job, leaving),
              ReviewOpening.whilePlanned(job),
              OneLine.ofEach(leaving.text()));
      // The explanation takes the job for a further one, so it would charge a begun one twice.
      objection = record.epsilon() == null ? leaving.refusal() : record.declined();
      approvals.shownTo(call.visitor().who(), job, digest);
    } catch (TaskRefusedException | UserErrorException e) {
      objection = OneLine.of(e.getMessage());
    } finally {
      reading.release();
    }
    Map<String, Integer> lacking = labels.show(digest);
    return Answer.of(
        200,
        new Review(
            record,
            record.decided(),
            seen,
            findings != null && objection == null && awaitsApproval(record),
            request(job, record),
            findings,
            objection,
            OneLine.ofEach(JobYaml.rounded(job)),
            lacking,
            labels.sent(digest).containsAll(lacking.keySet())));
  }

  /** A failed job can be resumed, and the withdrawal from a completed one can be taken back. */
  private static boolean awaitsApproval(JobRecord job) {
    return job.waits()
        || job.state().equals("refused")
        || (job.state().equals("undecided") && job.progress().startsWith("failed"));
  }

  private Map<String, String> request(JobSpec job, JobRecord record) {
    Map<String, String> request = ReviewOpening.request(job, record.submittedBy());
    if (record.question() != null) {
      request.put("Why it waits", record.question());
    }
    JobDifferences.toApproved(approvals, job, record.digest())
        .ifPresent(text -> request.put("What has changed", text));
    return request;
  }

  /** A job that runs changes the budget in every round, and must stay open to a refusal. */
  private String stateOf(JobRecord record, JobSpec job) {
    String dataset = SiteDatasets.nameIn(job);
    SpendAccount now = account.get();
    boolean weighsBudget =
        record.waits() && job.protectsRecords() && now.budgets().covering(dataset) != null;
    return Sha256.hex(
        Arrays.asList(
                record.state(),
                record.decisions(),
                record.question(),
                record.submittedBy(),
                record.ended(),
                weighsBudget ? now.largestJobThatFits(dataset) : null)
            .toString()
            .getBytes(StandardCharsets.UTF_8));
  }

  /** One at a time, so that the second of two decisions finds the first. */
  private Answer decide(Route.Call call, boolean approved) throws IOException {
    Choice choice = ConfigReader.readJson(call.body().readAllBytes(), Choice.class, "the decision");
    String reason = Objects.toString(choice.reason(), "").strip();
    if (!approved && reason.isEmpty()) {
      throw UserErrorException.usage("the reason is missing: tell the operator why");
    }
    if (reason.length() > OneLine.MAX_CHARACTERS) {
      throw UserErrorException.usage(
          "the reason has %d characters but may have %d: shorten it"
              .formatted(reason.length(), OneLine.MAX_CHARACTERS));
    }
    synchronized (approvals) {
      Approvals.Entry entry = entry(call.name());
      JobSpec job = approvals.job(entry.digest()).orElseThrow(JobReviews::unknown);
      if (!stateOf(record(entry.digest()), job).equals(choice.seen())) {
        throw UserErrorException.refused(
            "Nothing was decided, because something has changed since you opened this review. Read it again, and then decide.");
      }
      approvals.decideAs(call.visitor().who(), entry, approved, reason.isEmpty() ? null : reason);
      return Answer.of(200, record(entry.digest()));
    }
  }

  private JobRecord record(String digest) {
    return history.find(digest, account.get()).orElseThrow(JobReviews::unknown);
  }

  private Approvals.Entry entry(String digest) {
    return approvals.list().stream()
        .filter(job -> job.digest().equals(digest))
        .findFirst()
        .orElseThrow(JobReviews::unknown);
  }

  private static UserErrorException unknown() {
    return UserErrorException.failed(
        "this site has no job of that digest any more: it may have ended");
  }
}

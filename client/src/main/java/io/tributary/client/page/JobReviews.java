package io.tributary.client.page;

import io.tributary.client.consent.ApprovalFiles;
import io.tributary.client.consent.Approvals;
import io.tributary.client.consent.JobDifferences;
import io.tributary.client.consent.LabelFiles;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.client.explain.ReviewOpening;
import io.tributary.client.explain.UpdateExplanation;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.access.Role;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.JobYaml;
import io.tributary.common.page.PageServer.Answer;
import io.tributary.common.page.Route;
import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.page.Sheet.Look;
import io.tributary.common.program.JobNoise;
import io.tributary.common.program.Trait;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * {@code client explain}, {@code approve} and {@code refuse} on a site's page. A job is named by
 * its whole digest alone: names are the coordinator's to choose.
 */
final class JobReviews {
  private static final int DECIDED_SHOWN = 20;
  private static final int PURPOSE_SHOWN = 60;

  private final ApprovalFiles approvals;
  private final LabelFiles labels;
  private final Function<JobSpec, UpdateExplanation> explain;

  /** An explanation reads the site's data, so there is one at a time. */
  private final Semaphore reading = new Semaphore(1);

  /**
   * What a steward decides on.
   *
   * @param request who asks, why, and for which data, by heading
   * @param leaves what leaves the site, in sentences
   * @param summary the main facts, by their names
   * @param explanation as {@code client explain} prints it; null if there is none, and then no
   *     approval
   * @param objection why the site would not take the job anyway; or null
   * @param labels of this site, which the job lacks, with their records
   */
  record Review(
      Approvals.Entry job,
      Map<String, String> request,
      List<String> leaves,
      String yaml,
      Map<String, Cell> summary,
      String explanation,
      String objection,
      Map<String, Integer> labels,
      boolean labelsSent) {}

  JobReviews(
      ApprovalFiles approvals, LabelFiles labels, Function<JobSpec, UpdateExplanation> explain) {
    this.labels = labels;
    this.approvals = approvals;
    this.explain = explain;
  }

  List<Route> routes() {
    return List.of(
        Route.look("/v1/approvals", call -> Answer.of(200, approvals.list()), Role.STEWARD),
        Route.action("/v1/approvals/NAME/read", this::read, Role.STEWARD),
        Route.action(
            "/v1/approvals/NAME/send-labels",
            call -> Answer.of(200, labels.send(call.visitor().who(), entry(call.name()))),
            Role.STEWARD),
        Route.action("/v1/approvals/NAME/approve", call -> decide(call, true), Role.STEWARD),
        Route.action("/v1/approvals/NAME/refuse", call -> decide(call, false), Role.STEWARD));
  }

  boolean hasAny() {
    return !approvals.list().isEmpty();
  }

  /** All jobs that wait, then the newest of the others. */
  Sheet.Section table() {
    Map<Boolean, List<Approvals.Entry>> waits =
        approvals.list().stream()
            .collect(Collectors.partitioningBy(job -> job.state().equals("waits")));
    return new Sheet.Table(
        "Jobs before the steward",
        List.of("job", "state", "review", "decided by", "who asks", "purpose", "digest"),
        Stream.concat(
                waits.get(true).stream().map(job -> row(job, Look.WARN)),
                waits.get(false).stream().limit(DECIDED_SHOWN).map(job -> row(job, Look.PLAIN)))
            .toList());
  }

  private static List<Object> row(Approvals.Entry job, Look look) {
    return Sheet.row(
        job.name(),
        Cell.of(job.state() + (job.question() == null ? "" : ": " + job.question()), look),
        Cell.of(job.digest(), Look.REVIEW),
        job.by(),
        Objects.toString(job.submittedBy(), "not known"),
        OneLine.of(Objects.toString(job.purpose(), "not stated"), PURPOSE_SHOWN),
        Cell.of(job.digest(), Look.CODE));
  }

  private Answer read(Route.Call call) {
    Approvals.Entry entry = entry(call.name());
    JobSpec job = approvals.job(entry.digest()).orElseThrow(JobReviews::unknown);
    String yaml = OneLine.ofEach(JobYaml.forReading(job));
    Map<String, String> request = ReviewOpening.request(job, entry.submittedBy());
    if (entry.question() != null) {
      request.put("Why it waits", entry.question());
    }
    JobDifferences.toApproved(approvals, job, entry.digest())
        .ifPresent(text -> request.put("What has changed", text));
    Map<String, Integer> lacking = labels.show(entry.digest());
    boolean sent = labels.sent(entry.digest()).containsAll(lacking.keySet());
    if (!reading.tryAcquire()) {
      return Answer.error(429, "the site is reading its data for another review: ask again");
    }
    UpdateExplanation leaving;
    try {
      leaving = explain.apply(job);
    } catch (TaskRefusedException | UserErrorException e) {
      return Answer.of(
          200,
          new Review(
              entry,
              request,
              List.of(),
              yaml,
              Map.of(),
              null,
              OneLine.of(e.getMessage()),
              lacking,
              sent));
    } finally {
      reading.release();
    }
    approvals.shownTo(call.visitor().who(), job, entry.digest());
    return Answer.of(
        200,
        new Review(
            entry,
            request,
            ReviewOpening.leaves(job, leaving),
            yaml,
            summary(job, leaving),
            OneLine.ofEach(leaving.text()),
            leaving.refusal(),
            lacking,
            sent));
  }

  private static Map<String, Cell> summary(JobSpec job, UpdateExplanation leaving) {
    List<String> columns = PolicyChecks.columnsOf(job).toList();
    return Sheet.facts(
        "warning",
        leaving.warning() == null ? null : Cell.of(leaving.warning(), Look.WARN),
        "columns that it reads",
        columns.isEmpty() ? null : OneLine.of(String.join(", ", columns), Integer.MAX_VALUE),
        "what leaves",
        job.hasNoModel() || leaving.analysis() != null || Trait.SINGLE_PASS.holdsFor(job)
            ? (job.protectsRecords() ? "noisy" : "exact") + " counts and sums"
            : String.format(
                Locale.ROOT,
                "in each of %,d rounds, a model update of %,d bytes; and the counts and metrics below",
                job.rounds(),
                leaving.updateBytes()),
        "what leaves to solve the head",
        ReviewOpening.headSums(job),
        "secure aggregation",
        masks(job),
        "differential privacy at this site",
        job.protectsRecords()
            ? Cell.of(new JobNoise(job).epsilonText(), Look.GOOD)
            : Cell.of("none", Look.WARN));
  }

  private static Cell masks(JobSpec job) {
    if (!job.masksUpdates()) {
      return Cell.of("no: the coordinator sees what this site sends", Look.WARN);
    }
    return job.method().isAnalysis() && job.analysis().showsSites()
        ? Cell.of("yes, but the job asks for figures of each site", Look.WARN)
        : Cell.of("in a sum of at least " + job.round().quorum() + " sites", Look.GOOD);
  }

  /** The body is the reason. */
  private Answer decide(Route.Call call, boolean approved) throws IOException {
    String reason = new String(call.body().readAllBytes(), StandardCharsets.UTF_8).strip();
    if (!approved && reason.isEmpty()) {
      throw UserErrorException.usage("the reason is missing: tell the operator why");
    }
    if (reason.length() > OneLine.MAX_CHARACTERS) {
      throw UserErrorException.usage(
          "the reason has %d characters but may have %d: shorten it"
              .formatted(reason.length(), OneLine.MAX_CHARACTERS));
    }
    approvals.decideAs(
        call.visitor().who(), entry(call.name()), approved, reason.isEmpty() ? null : reason);
    return Answer.of(200, entry(call.name()));
  }

  private Approvals.Entry entry(String digest) {
    return approvals.list().stream()
        .filter(job -> job.digest().equals(digest))
        .findFirst()
        .orElseThrow(JobReviews::unknown);
  }

  private static UserErrorException unknown() {
    return UserErrorException.failed(
        "this site knows no job of that digest: it may have ended. State all 64 digits");
  }
}

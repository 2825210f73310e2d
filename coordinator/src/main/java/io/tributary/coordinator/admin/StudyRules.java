package io.tributary.coordinator.admin;

import io.tributary.common.access.Visitor;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.page.Route;
import io.tributary.common.stated.Submission;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.views.JobViews;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * What each route does for a person who is limited to some studies. A route that is missing from
 * this table refuses them, and fails {@code StudyRightsTest}.
 */
@NullMarked
final class StudyRules {
  private enum Rule {
    /** It touches every study, so it is refused. */
    CLOSED,
    /** It tells nothing of jobs. */
    SHARED,
    /** Its handler leaves out what is not the visitor's. */
    FILTERED,
    /** NAME must be a job of the visitor's studies. */
    NAMED_JOB,
    /** The body must be a job of their studies, which starts from no other study's model. */
    SENT_JOB,
    /** The same, and it is submitted. */
    NEW_JOB,
    /** The body is a base model's history, which must not change what other studies rely on. */
    SENT_HISTORY
  }

  private static final Map<String, Rule> RULES = new HashMap<>();

  static {
    declare(
        Rule.CLOSED,
        "POST /v1/sites/NAME/eject",
        "POST /v1/sites/NAME/readmit",
        "POST /v1/sites/NAME/invite", // the new site would get the models of other studies
        "POST /v1/sites/NAME/withdraw",
        "POST /v1/sites/NAME/revoke");
    declare(
        Rule.SHARED,
        "GET /v1/sites",
        "GET /v1/enrolments",
        "GET /v1/catalogue",
        "GET /v1/templates",
        "POST /v1/drafts",
        "POST /v1/drafts/resolve",
        "POST /v1/bases",
        "POST /v1/models",
        "POST /v1/bases/NAME/bytes/N",
        "POST /v1/weights/NAME/bytes/N",
        "POST /v1/links");
    declare(
        Rule.FILTERED,
        "GET /v1/status",
        "GET /v1/jobs",
        "GET /v1/overview/N",
        "GET /v1/comparison/NAME",
        "GET /v1/audit/NAME/page/N",
        "GET /v1/tasks/NAME",
        "GET /v1/tasks/NAME/file",
        "POST /v1/tasks/NAME/cancel");
    declare(
        Rule.NAMED_JOB,
        "GET /v1/jobs/NAME",
        "GET /v1/jobs/NAME/spec",
        "GET /v1/jobs/NAME/yaml",
        "GET /v1/jobs/NAME/stated",
        "GET /v1/jobs/NAME/drafts",
        "GET /v1/jobs/NAME/tensors",
        "GET /v1/jobs/NAME/rounds/N",
        "GET /v1/jobs/NAME/history",
        "GET /v1/jobs/NAME/result",
        "GET /v1/jobs/NAME/weights/N",
        "GET /v1/jobs/NAME/outputs",
        "POST /v1/jobs/NAME/pause",
        "POST /v1/jobs/NAME/resume",
        "POST /v1/jobs/NAME/stop",
        "POST /v1/jobs/NAME/fetch",
        "POST /v1/jobs/NAME/files/N",
        "POST /v1/jobs/NAME/delete",
        "POST /v1/jobs/NAME/try",
        "POST /v1/jobs/NAME/export/model",
        "POST /v1/jobs/NAME/export/adapter",
        "POST /v1/jobs/NAME/export/checkpoint",
        "POST /v1/jobs/NAME/export/report",
        "POST /v1/jobs/NAME/export/tables");
    declare(Rule.SENT_JOB, "POST /v1/check", "POST /v1/plan", "POST /v1/weights");
    declare(Rule.NEW_JOB, "POST /v1/jobs");
    declare(Rule.SENT_HISTORY, "POST /v1/histories");
  }

  private final Ledger ledger;
  private final Path home;

  StudyRules(Ledger ledger, Path home) {
    this.ledger = ledger;
    this.home = home;
  }

  private static void declare(Rule rule, String... routes) {
    List.of(routes).forEach(route -> RULES.put(route, rule));
  }

  List<Route> appliedTo(List<Route> routes) {
    return routes.stream().map(this::appliedTo).toList();
  }

  private Route appliedTo(Route route) {
    Rule rule = RULES.get(route.toString());
    if (rule == null) {
      return route;
    }
    return switch (rule) {
      case CLOSED -> route.closedToLimited();
      case SHARED, FILTERED -> route.openToLimited(call -> call);
      case NAMED_JOB -> route.openToLimited(this::requireOwnJob);
      case SENT_JOB -> route.openToLimited(afterBody(this::requireOwnSubmission));
      case NEW_JOB -> route.openToLimited(afterBody(this::requireNewSubmission));
      case SENT_HISTORY -> route.openToLimited(afterBody(this::requireHarmlessHistory));
    };
  }

  private interface BodyCheck {
    void require(Visitor visitor, byte[] body) throws IOException;
  }

  private static Route.Handler<Route.Call> afterBody(BodyCheck check) {
    return call -> {
      byte[] body = call.body().readAllBytes();
      check.require(call.visitor(), body);
      return new Route.Call(
          call.visitor(), call.name(), call.number(), new ByteArrayInputStream(body));
    };
  }

  private Route.Call requireOwnJob(Route.Call call) {
    JobRow job = new JobViews(ledger, home, JobRow::shownState).named(call.name());
    if (!call.visitor().sees(job.spec().study())) {
      throw JobViews.unknown(call.name());
    }
    return call;
  }

  private void requireOwnSubmission(Visitor visitor, byte[] body) throws IOException {
    requireOwn(visitor, AdminApi.submission(new ByteArrayInputStream(body)));
  }

  private void requireNewSubmission(Visitor visitor, byte[] body) throws IOException {
    Submission submission = AdminApi.submission(new ByteArrayInputStream(body));
    requireOwn(visitor, submission);
    String name = submission.job().name();
    // The usual refusal would say how that job stands.
    if (ledger.jobNamed(name).filter(job -> !visitor.sees(job.spec().study())).isPresent()) {
      throw UserErrorException.refused(
          "the name " + name + " is taken: give the new job another name");
    }
  }

  private void requireOwn(Visitor visitor, Submission submission) {
    String study = submission.job().study();
    if (!visitor.sees(study)) {
      throw UserErrorException.refused(
          "study is %s, but %s: set one of those as the job's study"
              .formatted(study == null ? "missing" : study, visitor.limitInWords()));
    }
    new StudyModels(ledger, home, visitor).requireOwnStart(submission.job());
  }

  private void requireHarmlessHistory(Visitor visitor, byte[] body) {
    new StudyModels(ledger, home, visitor).requireHarmless(HistoryFile.parse(body, "the request"));
  }
}

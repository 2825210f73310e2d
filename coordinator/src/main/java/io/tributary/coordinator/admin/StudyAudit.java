package io.tributary.coordinator.admin;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.access.Visitor;
import io.tributary.common.audit.Audit;
import io.tributary.common.store.Json;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The audit for a person with a limit: only the lines that are about one of their jobs. */
@NullMarked
final class StudyAudit {
  private static final Pattern JOB_REQUEST = Pattern.compile("[A-Z]+ /v1/jobs/([^/]+)(/.*)?");

  private final Ledger ledger;
  private final Visitor visitor;
  private final Map<String, Boolean> ownRuns = new HashMap<>();
  private final Map<String, Boolean> ownNames = new HashMap<>();

  StudyAudit(Ledger ledger, Visitor visitor) {
    this.ledger = ledger;
    this.visitor = visitor;
  }

  Audit.Page of(Audit.Page page) {
    return new Audit.Page(page.lines().stream().filter(this::isOwn).toList(), page.next(), false);
  }

  private boolean isOwn(String line) {
    JsonNode facts;
    try {
      facts = Json.MAPPER.readTree(line);
    } catch (JsonProcessingException damaged) {
      return false;
    }
    if (facts.has("run")) {
      return ownRuns.computeIfAbsent(facts.path("run").asText(), run -> isOwn(ledger.job(run)));
    }
    Matcher request = JOB_REQUEST.matcher(facts.path("request").asText());
    return request.matches()
        && ownNames.computeIfAbsent(
            request.group(1), name -> isOwn(ledger.jobNamed(name).or(() -> ledger.job(name))));
  }

  private boolean isOwn(Optional<JobRow> job) {
    return job.filter(found -> visitor.sees(found.spec().study())).isPresent();
  }
}

package io.tributary.common.wire;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.OneLine;
import io.tributary.common.store.Sha256;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Evidence;
import io.tributary.common.wire.v1.TaskKey;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;

/**
 * Writes what crosses a connection into the audit, in the same words at both ends. It names sizes
 * and digests, never values.
 *
 * @param atSite whether this is the site's end: there nothing made from data leaves without its
 *     line on disk
 */
public record AuditedWire(Audit audit, SiteName site, boolean atSite, WireListener listener)
    implements WireListener {
  @Override
  public List<String> capabilities() {
    return listener.capabilities();
  }

  @Override
  public Evidence evidence() {
    return listener.evidence();
  }

  @Override
  public void opened(WireConnection connection) {
    audit.note(
        "site " + site,
        "connected",
        "site",
        site,
        "peer",
        connection.remoteAddress(),
        "peer-key",
        Certificates.fingerprint(connection.peer().certificate().getPublicKey()),
        "software",
        connection.software());
    listener.opened(connection);
  }

  @Override
  public void control(WireConnection connection, Envelope message) {
    write(!atSite, message);
    listener.control(connection, message);
  }

  @Override
  public void sending(Envelope message) {
    write(atSite, message);
  }

  @Override
  public void chunk(WireConnection connection, TaskId task, int index, ByteBuf data) {
    listener.chunk(connection, task, index, data);
  }

  @Override
  public void closed(WireConnection connection, String reason) {
    audit.note(
        "site " + site,
        "disconnected",
        "site",
        site,
        "reason",
        reason,
        "bytes-sent",
        connection.bytesSent(),
        "bytes-received",
        connection.bytesReceived());
    listener.closed(connection, reason);
  }

  private void write(boolean fromSite, Envelope message) {
    List<Object> facts = new ArrayList<>(List.of("site", site));
    String did = describe(message, facts);
    String who = fromSite ? "site " + site : "coordinator";
    if (did == null) {
      return;
    } else if (atSite && fromSite && (did.startsWith("sent-") || message.hasUploadOffer())) {
      audit.require(who, did, facts.toArray());
    } else if (audit.admits(site.value(), facts)) {
      audit.note(who, did, facts.toArray());
    }
  }

  /** Returns the verb, or null for what is not written down. */
  private String describe(Envelope message, List<Object> facts) {
    switch (message.getMessageCase()) {
      case TASK_OFFER -> {
        var offer = message.getTaskOffer();
        task(
            facts,
            offer.getKey(),
            "job",
            digest(offer.getJobJson()),
            "bytes",
            offer.getModel().getTotalBytes());
        return "offered-task";
      }
      case TASK_ANSWER -> {
        task(
            facts,
            message.getTaskAnswer().getKey(),
            "reason",
            message.getTaskAnswer().getRefused().getReason());
        return message.getTaskAnswer().hasAccepted() ? "took-task" : "refused-task";
      }
      case UPLOAD_OFFER -> {
        var offer = message.getUploadOffer();
        task(
            facts,
            offer.getKey(),
            "bytes",
            offer.getUpdate().getTotalBytes(),
            "digest",
            Manifest.digestOf(offer.getUpdate()).hex(),
            "metrics",
            String.join(" ", new TreeSet<>(offer.getMetricsMap().keySet())));
        return "offered-update";
      }
      case UPLOAD_COMMIT -> {
        task(facts, message.getUploadCommit().getKey());
        return "uploaded";
      }
      case EVALUATION_REPORT -> {
        // No digest: a few numbers could be guessed from it.
        var report = message.getEvaluationReport();
        task(
            facts,
            report.getKey(),
            "bytes",
            report.getSerializedSize(),
            "metrics",
            (report.getStatisticsJson().isEmpty() ? "held-out-loss" : "statistics")
                + (report.getAnswerCountsCount() + report.getAnswerSumsCount() > 0
                        || report.getWholeAnswers() != 0
                    ? " scores"
                    : ""));
        return "sent-evaluation";
      }
      case TASK_OUTCOME -> {
        var outcome = message.getTaskOutcome();
        task(
            facts,
            outcome.getKey(),
            "outcome",
            word(outcome.getCode()),
            "digest",
            hex(outcome.getUpdateDigest()),
            "reason",
            outcome.getReason());
        return "closed-task";
      }
      case OPEN_ANSWER -> {
        task(
            facts,
            message.getOpenAnswer().getKey(),
            "bytes",
            message.getSerializedSize(),
            "digest",
            hex(message.getOpenAnswer().getSetDigest()),
            "reason",
            message.getOpenAnswer().getRefusal());
        return "sent-opening";
      }
      case CHECK_REQUEST -> {
        Collections.addAll(facts, "job", digest(message.getCheckRequest().getJobJson()));
        return "asked-check";
      }
      case CHECK_ANSWER -> {
        Collections.addAll(
            facts,
            "bytes",
            message.getSerializedSize(),
            "reason",
            message.getCheckAnswer().getReason());
        return "sent-check";
      }
      case JOB_NEWS -> {
        Collections.addAll(
            facts,
            "run",
            message.getJobNews().getRunId(),
            "state",
            message.getJobNews().getState(),
            "job",
            hex(message.getJobNews().getJobDigest()));
        return "announced";
      }
      case CATALOGUE -> {
        List<String> listed =
            message.getCatalogue().getDatasetsList().stream()
                .map(each ->
                    "%s (%d columns)"
                        .formatted(
                            each.getName().isEmpty() ? "the default" : each.getName(),
                            each.getColumnsCount()))
                .toList();
        Collections.addAll(facts, "datasets", OneLine.of(String.join(", ", listed)));
        return listed.isEmpty() ? null : "listed-names";
      }
      case CONSENT -> {
        Collections.addAll(
            facts,
            "run",
            message.getConsent().getRunId(),
            "verdict",
            word(message.getConsent().getVerdict()),
            "reason",
            message.getConsent().getReason());
        return "answered";
      }
      case FAREWELL -> {
        Collections.addAll(
            facts,
            "run",
            message.getFarewell().getRunId(),
            "completed",
            message.getFarewell().getCompleted(),
            "stopped",
            message.getFarewell().getStopped(),
            "reason",
            message.getFarewell().getReason());
        return "ended-job";
      }
      case LOG_ENTRIES -> { // how a site that was away hears of a job's end
        var log = message.getLogEntries();
        Collections.addAll(facts, "run", log.getRunId(), "completed", log.getCompleted());
        return atSite && log.getEnded() ? "logged-end" : null;
      }
      case BASE_OFFER -> {
        task(
            facts,
            message.getBaseOffer().getKey(),
            "bytes",
            message.getBaseOffer().getManifest().getTotalBytes());
        return "offered-base";
      }
      case MODEL_REQUEST -> {
        Collections.addAll(facts, "run", message.getModelRequest().getRunId());
        return audit.isDue(site + OneLine.of(message.getModelRequest().getRunId()))
            ? "asked-model"
            : null;
      }
      default -> {
        return null;
      }
    }
  }

  private static void task(List<Object> facts, TaskKey key, Object... more) {
    Collections.addAll(
        facts, "run", key.getRunId(), "round", key.getRound(), "task", word(key.getKind()));
    Collections.addAll(facts, more);
  }

  private static String word(Enum<?> code) {
    return code.name().substring(code.name().lastIndexOf('_') + 1).toLowerCase(Locale.ROOT);
  }

  private static String digest(ByteString bytes) {
    return Sha256.hex(bytes.toByteArray());
  }

  private static String hex(ByteString bytes) {
    return HexFormat.of().formatHex(bytes.toByteArray());
  }
}

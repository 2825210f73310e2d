package io.tributary.client.consent;

import io.tributary.client.config.SitePolicy;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobClasses;
import io.tributary.common.job.Requirement;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.LoggerFactory;

/**
 * The labels of a site that a job lacks. Their names may be private, so only those leave that the
 * steward has seen and sent, or that the policy sends.
 *
 * <pre>
 * jobs/DIGEST.labels        what the client has found, with the number of records of each
 * jobs/DIGEST.labels-read   what the steward was shown
 * jobs/DIGEST.labels-sent   those whose names may leave
 * </pre>
 */
public final class LabelFiles {
  static final String FOUND = ".labels";
  static final String SENT = ".labels-sent";
  private static final String READ = ".labels-read";

  /** With more, the column holds no classes, and the names might not fit one message. */
  private static final int MAX_NAME_BYTES = 48 << 10;

  private final Path directory;
  private final Audit audit;

  public LabelFiles(Path home, Audit audit) {
    this.directory = home.resolve("jobs");
    this.audit = audit;
  }

  /**
   * Keeps what the client has found. A policy sends no label of fewer than {@code least-cell}
   * records, and none under privacy or a requirement, since no noise or mask would cover it.
   */
  void found(
      String digest,
      String job,
      Map<String, Integer> unknown,
      SitePolicy policy,
      boolean underPrivacy) {
    SortedMap<String, Integer> labels = new TreeMap<>(unknown);
    labels.keySet().removeIf(label -> !JobClasses.canBeClass(label));
    if (labels.keySet().toString().getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES) {
      LoggerFactory.getLogger(LabelFiles.class)
          .warn(
              "job={} lacks {} labels of this site, which are too many to send: check data.label",
              job,
              labels.size());
      labels.clear();
    }
    if (!labels.equals(read(digest + FOUND))) {
      write(digest + FOUND, labels);
    }
    if (!Boolean.TRUE.equals(policy.sendLabels()) || labels.isEmpty()) {
      return;
    }
    if (underPrivacy || policy.require() != Requirement.NOTHING) {
      LoggerFactory.getLogger(LabelFiles.class)
          .warn(
              "job={} lacks {} labels of this site, and policy.send-labels sends none under privacy or a policy.require: map them by data.labels, or tell the operator yourself",
              job,
              labels.size());
      return;
    }
    if (labels.values().removeIf(records -> records < policy.leastCell())) {
      LoggerFactory.getLogger(LabelFiles.class)
          .warn(
              "job={} lacks labels with fewer records than policy.least-cell, whose names are not sent: map them by data.labels, or tell the operator yourself",
              job);
    }
    if (!sent(digest).containsAll(labels.keySet())) {
      release("policy.send-labels", digest, job, labels);
    }
  }

  /** Returns the labels for the steward, who may then send them. */
  public SortedMap<String, Integer> show(String digest) {
    SortedMap<String, Integer> labels = read(digest + FOUND);
    if (!labels.equals(read(digest + READ))) {
      write(digest + READ, labels);
    }
    return labels;
  }

  /** Lets the names leave that were last shown, and returns them. */
  public Set<String> send(String who, Approvals.Entry job) {
    SortedMap<String, Integer> shown = read(job.digest() + READ);
    if (shown.isEmpty()) {
      throw UserErrorException.refused(
          read(job.digest() + FOUND).isEmpty()
              ? "the client has found no label that job %s lacks, so there is nothing to send"
                  .formatted(job.name())
              : "nothing is sent, because nobody has read the labels: first run `tributary client explain %s --config FILE`"
                  .formatted(job.name()));
    }
    release(who, job.digest(), job.name(), shown);
    return shown.keySet();
  }

  private void release(String who, String digest, String job, Map<String, Integer> labels) {
    audit.require(
        who,
        "sent-labels",
        "name",
        job,
        "job",
        digest,
        "labels",
        JobClasses.listed(labels.keySet()));
    SortedMap<String, Integer> all = read(digest + SENT);
    all.putAll(labels);
    write(digest + SENT, all);
  }

  boolean hasUnsent(String digest) {
    return !sent(digest).containsAll(read(digest + FOUND).keySet());
  }

  public Set<String> sent(String digest) {
    return read(digest + SENT).keySet();
  }

  /** A file that is missing or damaged has no labels, so it lets none leave. */
  private SortedMap<String, Integer> read(String name) {
    try {
      return Files.notExists(directory.resolve(name))
          ? new TreeMap<>()
          : Json.MAPPER
              .readerForMapOf(Integer.class)
              .withValueToUpdate(new TreeMap<String, Integer>())
              .readValue(Files.readAllBytes(directory.resolve(name)));
    } catch (IOException e) {
      return new TreeMap<>();
    }
  }

  private void write(String name, Map<String, Integer> labels) {
    ApprovalFiles.write(directory, name, Json.of(labels).getBytes(StandardCharsets.UTF_8));
  }
}

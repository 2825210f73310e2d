package io.tributary.client.consent;

import io.tributary.client.consent.Approvals.Entry;
import io.tributary.client.home.RepeatQuestions;
import io.tributary.client.home.SiteHome;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.JobStudy;
import io.tributary.common.stated.FileDigests;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The jobs that a site knows, by digest, and what its steward has decided. The client and the
 * steward's commands meet in these files:
 *
 * <pre>
 * jobs/DIGEST.json      the job, byte for byte
 * jobs/DIGEST.submitter who submitted it, on the coordinator's word
 * jobs/DIGEST.read      `client explain` or the page has shown it; to whom last, with which refusal
 * jobs/DIGEST.decision  who approved or refused it; one that cannot be read approves nothing
 * jobs/DIGEST.refused   it was once refused in this federation, so its coordinator hears the decision
 * jobs/DIGEST.open      it was read from a file that leaves the cohort to the coordinator
 * jobs/DIGEST.covered   the digest of such a file, whose decision holds while the job has none
 * jobs/DIGEST.taken     the policy has let it in, so it needs neither a reading nor an approval
 * </pre>
 */
public final class ApprovalFiles {
  static final String REFUSED = ".refused";

  private static final String OPEN = ".open";
  private static final String COVERED = ".covered";
  private static final String TAKEN = ".taken";
  private static final int MAX_UNREAD = 64;
  private static final int SHORT_DIGITS = 12;

  /** With these bounds an event's message has room for the command at its end. */
  private static final int MAX_SUBMITTER_LENGTH = 100;

  private static final int MAX_PURPOSE_IN_EVENT = 120;
  private static final int MAX_REFERENCE_IN_EVENT = 45;

  private final Path directory;
  private final Audit audit;
  private final LabelFiles labels;
  private final RepeatQuestions questions;

  /** What a person has decided. Its reason travels to the coordinator; who it was stays here. */
  record Decision(String job, Boolean approved, String by, @Nullable String reason) {}

  public ApprovalFiles(Path home, Audit audit) {
    this.directory = home.resolve("jobs");
    this.audit = audit;
    this.labels = new LabelFiles(home, audit);
    this.questions = new RepeatQuestions(home, audit);
  }

  Optional<Decision> decision(String digest) {
    return ownDecision(digest).or(() -> coveredBy(digest).flatMap(this::ownDecision));
  }

  /** The same for a job that may not be kept here yet. */
  Optional<Decision> decision(JobSpec job, String digest) {
    return decision(digest).or(() -> readFileOf(job, digest).flatMap(this::ownDecision));
  }

  private Optional<String> coveredBy(String digest) {
    try {
      return Optional.of(new String(read(digest + COVERED), StandardCharsets.UTF_8))
          .filter(file -> file.matches("[0-9a-f]{64}"));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Returns the digest of a file that the steward has read, and that covers a job. */
  private Optional<String> readFileOf(JobSpec job, String digest) {
    return FileDigests.covering(job).stream()
        .filter(file -> !file.equals(digest) && Files.exists(directory.resolve(file + OPEN)))
        .findFirst();
  }

  /** Notes that the file of a job that was shown leaves its cohort to the coordinator. */
  public void leavesCohortOpen(String digest) {
    write(digest + OPEN, new byte[0]);
    list().forEach(other -> job(other.digest()).ifPresent(job -> linkToFile(job, other.digest())));
  }

  private void linkToFile(JobSpec job, String digest) {
    if (coveredBy(digest).isEmpty()) {
      readFileOf(job, digest)
          .ifPresent(file -> {
            audit.require("site", "covered-job", "name", job.name(), "job", digest, "file", file);
            write(digest + COVERED, file.getBytes(StandardCharsets.UTF_8));
          });
    }
  }

  String fileOrOwn(String digest) {
    return coveredBy(digest).orElse(digest);
  }

  private Optional<Decision> ownDecision(String digest) {
    if (Files.notExists(directory.resolve(digest + ".decision"))) {
      return Optional.empty();
    }
    Decision damaged =
        new Decision(
            digest, false, "nobody", "the decision cannot be read, and must be made again");
    try {
      Decision found =
          ConfigReader.readJson(read(digest + ".decision"), Decision.class, "the decision");
      return Optional.of(digest.equals(found.job()) && found.approved() != null ? found : damaged);
    } catch (IOException | UserErrorException e) {
      return Optional.of(damaged);
    }
  }

  /**
   * Lays a job before the steward, and calls him, once.
   *
   * @param submittedBy the coordinator's text; empty if it has not said, which keeps an earlier one
   */
  void ask(JobSpec job, String digest, byte[] json, String submittedBy) throws IOException {
    // The policy may have got a steward since it let the job in.
    if (job(digest).isPresent() && !Files.deleteIfExists(directory.resolve(digest + TAKEN))) {
      keepSubmitter(digest, submittedBy);
      linkToFile(job, digest);
    } else {
      DurableFiles.createOwnerOnlyDirectories(directory);
      // Nobody needs to read the job that a file covers, so each such file makes room for one.
      if (SiteHome.count(directory, "*.json") - SiteHome.count(directory, "*.{read,open,taken}")
          >= MAX_UNREAD) {
        throw new IOException(
            MAX_UNREAD + " jobs in " + directory + " are unread: read or delete some");
      }
      keepSubmitter(digest, submittedBy);
      DurableFiles.writeOwnerOnly(directory.resolve(digest + ".json"), json);
      linkToFile(job, digest);
      if (coveredBy(digest).isPresent() && decision(digest).isPresent()) {
        return;
      }
      audit.event(
          "waits",
          job.name(),
          "Job %s waits for this site's steward. Submitted by: %s. Purpose: %s. Reference: %s. Read it: tributary client explain %s --config FILE"
              .formatted(
                  job.name(),
                  Objects.toString(submitter(digest), "not known"),
                  OneLine.of(Objects.toString(job.purpose(), "not given"), MAX_PURPOSE_IN_EVENT),
                  OneLine.of(
                      Objects.toString(job.reference(), "not given"), MAX_REFERENCE_IN_EVENT),
                  digest.substring(0, SHORT_DIGITS)));
    }
  }

  /** Keeps a job that needs no steward while it runs, so that a person can still decide on it. */
  void take(String digest, byte[] json, String submittedBy) throws IOException {
    if (Files.notExists(directory.resolve(digest + TAKEN)) || job(digest).isEmpty()) {
      DurableFiles.createOwnerOnlyDirectories(directory);
      SiteHome.requireRoom(directory, "jobs", "*" + TAKEN);
      DurableFiles.writeOwnerOnly(directory.resolve(digest + TAKEN), new byte[0]);
      DurableFiles.writeOwnerOnly(directory.resolve(digest + ".json"), json);
    }
    keepSubmitter(digest, submittedBy);
  }

  private void keepSubmitter(String digest, String submittedBy) throws IOException {
    String name = OneLine.of(submittedBy.strip(), MAX_SUBMITTER_LENGTH);
    String before = submitter(digest);
    if (name.isEmpty() || name.equals(before)) {
      return;
    }
    if (before != null) {
      // The digest does not cover the name, and nobody should approve under one that was not shown.
      Files.deleteIfExists(directory.resolve(digest + ".read"));
    }
    DurableFiles.writeOwnerOnly(
        directory.resolve(digest + ".submitter"), name.getBytes(StandardCharsets.UTF_8));
  }

  private @Nullable String submitter(String digest) {
    try {
      return OneLine.of(
          new String(read(digest + ".submitter"), StandardCharsets.UTF_8), MAX_SUBMITTER_LENGTH);
    } catch (IOException e) {
      return null;
    }
  }

  /**
   * The site leaves its federation. Approvals were given to that one, so only the refusals stay;
   * the audit has the rest.
   */
  public void forgetAllButRefusals() throws IOException {
    if (Files.notExists(directory)) {
      return;
    }
    for (Path file :
        SiteHome.newestFirst(
            directory, "*.{labels*,refused,open,covered,seeds,taken,repeat,lost,approved}")) {
      Files.delete(file);
    }
    for (Path file : SiteHome.newestFirst(directory, "*.{json,submitter,read,decision}")) {
      String digest = file.getFileName().toString().replaceFirst("\\.[a-z]+$", "");
      if (decision(digest).map(Decision::approved).orElse(true)) {
        Files.delete(file);
      }
    }

    DurableFiles.syncDirectory(directory);
  }

  /**
   * A job has ended that nobody may have read. It stays if the steward could still send labels for
   * it.
   */
  void forgetUnread(String digest) throws IOException {
    if (Files.notExists(directory.resolve(digest + ".read"))
        && decision(digest).isEmpty()
        && !labels.hasUnsent(digest)) {
      Files.deleteIfExists(directory.resolve(digest + LabelFiles.FOUND));
      Files.deleteIfExists(directory.resolve(digest + ".json"));
      Files.deleteIfExists(directory.resolve(digest + ".submitter"));
      Files.deleteIfExists(directory.resolve(digest + COVERED));
      Files.deleteIfExists(directory.resolve(digest + TAKEN));
    }
  }

  /** A job runs, so nobody needs to read the drafts of its name that were only checked. */
  void forgetDraftsOf(String digest) throws IOException {
    Optional<String> name = job(digest).map(JobSpec::name);
    for (Entry other : list()) {
      if (name.equals(Optional.of(other.name())) && !other.digest().equals(digest)) {
        forgetUnread(other.digest());
      }
    }
  }

  /** The job of that digest, unless its file is missing or changed. */
  public Optional<JobSpec> job(String digest) {
    try {
      return Optional.of(read(digest + ".json"))
          .filter(json -> Sha256.hex(json).equals(digest))
          .map(JobSpec::fromJson);
    } catch (IOException | UserErrorException e) {
      return Optional.empty();
    }
  }

  /** All, the newest first. */
  public List<Entry> list() {
    try {
      List<Entry> all = new ArrayList<>();
      for (Path file :
          Files.notExists(directory)
              ? List.<Path>of()
              : SiteHome.newestFirst(directory, "*.json")) {
        String digest = file.getFileName().toString().replace(".json", "");
        job(digest).ifPresent(job -> all.add(entry(job, digest)));
      }
      return all;
    } catch (IOException e) {
      throw unusable(directory, e);
    }
  }

  private Entry entry(JobSpec job, String digest) {
    Optional<Decision> made = decision(digest);
    Optional<String> question = questions.open(digest);
    boolean taken = Files.exists(directory.resolve(digest + TAKEN));
    return new Entry(
        job.name(),
        digest,
        made.filter(it -> !it.approved() || question.isEmpty())
            .map(it -> it.approved() ? "approved" : "refused")
            .orElse(taken && question.isEmpty() ? "taken" : "waits"),
        made.map(Decision::by).orElse(null),
        made.map(Decision::reason).orElse(null),
        submitter(digest),
        job.purpose(),
        job.reference(),
        question.orElse(null));
  }

  /** The one job of that name, or whose digest begins so. */
  public Entry find(String word) {
    List<Entry> found =
        list().stream()
            .filter(job ->
                job.name().equals(word)
                    || (word.length() >= SHORT_DIGITS && job.digest().startsWith(word)))
            .toList();
    if (found.stream().anyMatch(job -> job.question() != null)) {
      found = found.stream().filter(job -> job.question() != null).toList();
    }
    // A file and the jobs that it covers are one job to the steward.
    List<String> digests = found.stream().map(Entry::digest).toList();
    found =
        found.stream()
            .filter(job -> coveredBy(job.digest()).filter(digests::contains).isEmpty())
            .toList();
    if (found.size() != 1) {
      throw UserErrorException.usage(
          found.isEmpty()
              ? "this site has the text of no job %s. It keeps none of a job that its policy has declined, or that has ended unread. Name another that `tributary client jobs` shows, or at least %d digits of its digest. A file is known after `tributary client explain --job FILE`"
                  .formatted(word, SHORT_DIGITS)
              : "%s stands for %d jobs: name one by its digest, %s"
                  .formatted(
                      word,
                      found.size(),
                      found.stream()
                          .map(job -> job.digest() + " (" + job.state() + ")")
                          .collect(Collectors.joining(" or "))));
    }
    return found.get(0);
  }

  public void shownTo(String who, JobSpec job, String digest) {
    audit.require(who, "read-job", "name", job.name(), "job", digest);
    if (job(digest).isEmpty()) {
      write(
          digest + ".json",
          digest.equals(FileDigests.of(job))
              ? FileDigests.bytes(job)
              : JobStudy.without(job).toJson());
    }
    write(digest + ".read", sight(who, digest));
  }

  private byte[] sight(String who, String digest) {
    return (who + "\n" + refusalByAnother(who, digest).map(Decision::toString).orElse(""))
        .getBytes(StandardCharsets.UTF_8);
  }

  private Optional<Decision> refusalByAnother(String who, String digest) {
    return decision(digest).filter(made -> !made.approved() && !made.by().equals(who));
  }

  private boolean hasSeen(String who, String digest) {
    try {
      return Arrays.equals(read(digest + ".read"), sight(who, digest));
    } catch (IOException unread) {
      return false;
    }
  }

  public void decideAs(String who, Entry job, boolean approved, @Nullable String reason) {
    if (approved
        && !Files.exists(directory.resolve(job.digest() + ".read"))
        && !Files.exists(directory.resolve(job.digest() + TAKEN))) {
      throw UserErrorException.refused(
          "job %s is not approved, because nobody has read it: first run `tributary client explain %s --config FILE`"
              .formatted(job.name(), job.digest().substring(0, SHORT_DIGITS)));
    }
    Optional<Decision> refusal = refusalByAnother(who, job.digest());
    if (approved && refusal.isPresent() && !hasSeen(who, job.digest())) {
      throw UserErrorException.refused(
          "job %s is not approved, because %s has refused it (%s): read it again by `tributary client explain %s --config FILE`"
              .formatted(
                  job.name(),
                  refusal.get().by(),
                  refusal.get().reason(),
                  job.digest().substring(0, SHORT_DIGITS)));
    }
    decide(who, job, approved, reason);
  }

  /** The same without the reading, for a finished job that the policy had let in. */
  public synchronized void decide(
      String who, Entry job, boolean approved, @Nullable String reason) {
    keepDecision(who, job, approved, reason);
    if (approved && job.question() != null) {
      questions.approve(job.digest(), job.question());
    }
    // A refusal reaches the file too, or the same job could come back with another cohort.
    String file = approved ? job.digest() : fileOrOwn(job.digest());
    for (Entry other : list()) {
      if (!other.digest().equals(job.digest()) && fileOrOwn(other.digest()).equals(file)) {
        keepDecision(who, other, approved, reason);
      }
    }
  }

  private void keepDecision(String who, Entry job, boolean approved, @Nullable String reason) {
    // Work begins only after the line "approved", and has stopped before the line "refused".
    Object[] facts = {
      "name",
      job.name(),
      "job",
      job.digest(),
      "reason",
      reason,
      "submitted-by",
      job.submittedBy(),
      "purpose",
      job.purpose(),
      "reference",
      job.reference(),
      "near-repeat",
      job.question(),
      "dataset",
      job(job.digest()).map(JobSpec::dataset).orElse(null)
    };
    if (approved) {
      audit.require(who, "approved", facts);
    }
    write(
        job.digest() + ".decision",
        ConfigReader.toCanonicalJson(
            new Decision(job.digest(), approved, who, reason == null ? null : OneLine.of(reason))));
    if (!approved) {
      write(job.digest() + REFUSED, new byte[0]);
      audit.note(who, "refused", facts);
    }
  }

  private byte[] read(String name) throws IOException {
    return BoundedFile.read(directory.resolve(name), ConfigReader.MAX_CONFIG_BYTES);
  }

  private void write(String name, byte[] bytes) {
    write(directory, name, bytes);
  }

  static void write(Path directory, String name, byte[] bytes) {
    try {
      DurableFiles.createOwnerOnlyDirectories(directory);
      DurableFiles.writeOwnerOnly(directory.resolve(name), bytes);
    } catch (IOException e) {
      throw unusable(directory, e);
    }
  }

  private static UserErrorException unusable(Path directory, IOException e) {
    return UserErrorException.failed(
        "%s cannot be used (%s): ask as the site's user, and check its disk"
            .formatted(directory, OneLine.of(e)),
        e);
  }
}

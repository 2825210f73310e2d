package io.tributary.coordinator.ledger;

import io.tributary.common.job.JobSpec;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.coordinator.ledger.AttemptRow.Phase;
import io.tributary.coordinator.ledger.UploadRow.State;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A {@link Ledger} in memory, for the fault simulator and the coordinator's tests. It is not
 * shipped. It stands in the coordinator's package for {@code OrderRules}.
 *
 * <p>It lives as long as the object: closing does nothing, so that a simulated process can die and
 * another one start on the same ledger.
 */
public final class MemoryLedger implements Ledger {
  private static final Set<Phase> OPEN = Set.of(Phase.OPEN);
  private static final Set<Phase> OPEN_OR_CLOSED = Set.of(Phase.OPEN, Phase.CLOSED);

  private final Map<String, MemoryJob> jobs = new LinkedHashMap<>();

  /** An empty one. */
  public MemoryLedger() {}

  @Override
  public synchronized boolean addJob(JobRow job) {
    OrderRules.requireQueued(job);
    if (jobNamed(job.name()).isPresent()) {
      return false;
    }
    OrderRules.requireNewRunId(job(job.runId()), job);
    jobs.put(job.runId(), new MemoryJob(job));
    return true;
  }

  @Override
  public synchronized List<JobRow> jobs() {
    return jobs.values().stream().map(MemoryJob::row).toList();
  }

  @Override
  public synchronized List<JobRow> jobs(Set<JobState> states, int most) {
    List<JobRow> all = jobs().stream().filter(job -> states.contains(job.state())).toList();
    return all.subList(Math.max(0, all.size() - Math.max(0, most)), all.size());
  }

  @Override
  public synchronized int countJobs(Set<JobState> states) {
    return jobs(states, Integer.MAX_VALUE).size();
  }

  @Override
  public synchronized Optional<JobRow> job(String runId) {
    return Optional.ofNullable(jobs.get(runId)).map(MemoryJob::row);
  }

  @Override
  public synchronized Optional<JobRow> jobNamed(String name) {
    return jobs().stream().filter(job -> job.name().equals(name)).findFirst();
  }

  @Override
  public synchronized void replaceJob(String runId, JobSpec spec) {
    MemoryJob job = live(runId);
    OrderRules.requireNoModel(job.head());
    job.row = job.row.with(spec);
  }

  @Override
  public synchronized void setJobState(String runId, JobState state, String reason) {
    live(runId).move(state, reason);
  }

  @Override
  public synchronized void publishInitial(String runId, ModelRow model, SignedStatement entry) {
    MemoryJob job = live(runId);
    OrderRules.requireFirstModel(job.head(), model);
    job.models.add(model);
    job.log.add(entry);
  }

  @Override
  public synchronized Optional<ModelRow> head(String runId) {
    return Optional.ofNullable(jobs.get(runId)).flatMap(MemoryJob::head);
  }

  @Override
  public synchronized List<ModelRow> models(String runId, int fromRound) {
    return Optional.ofNullable(jobs.get(runId))
        .map(job -> job.models.stream().filter(model -> model.round() >= fromRound).toList())
        .orElse(List.of());
  }

  @Override
  public synchronized Set<SiteName> sites() {
    return jobs.values().stream().flatMap(MemoryJob::sites).collect(Collectors.toSet());
  }

  @Override
  public synchronized void openAttempt(
      String runId, int round, int attempt, String baseDigest, List<TaskRow> tasks) {
    MemoryJob job = live(runId);
    OrderRules.requireNextAttempt(
        job.head(), job.newestAttempt(round), round, attempt, baseDigest, tasks);
    job.put(new AttemptRow(round, attempt, Phase.OPEN, baseDigest, 0, "", tasks));
  }

  @Override
  public synchronized void recordElapsed(String runId, int round, int attempt, long elapsedMillis) {
    MemoryJob job = live(runId);
    AttemptRow row = OrderRules.inPhase(job.newestAttempt(round), round, attempt, OPEN);
    job.put(row.after(elapsedMillis));
  }

  @Override
  public synchronized void refuseTask(
      String runId, int round, int attempt, SiteName site, String reason) {
    MemoryJob job = live(runId);
    AttemptRow row = OrderRules.inPhase(job.newestAttempt(round), round, attempt, OPEN);
    List<TaskRow> tasks = new ArrayList<>(row.tasks());
    OrderRules.requireHasTask(tasks.stream().anyMatch(task -> task.site().equals(site)), site);
    tasks.replaceAll(
        task -> task.site().equals(site) ? task.ended(OrderRules.REFUSED, reason) : task);
    job.put(row.ended(row.phase(), row.reason(), tasks));
    job.settle(round, State.LATE, reason, upload -> upload.site().equals(site));
  }

  @Override
  public synchronized void replaceTasks(String runId, int round, int attempt, List<TaskRow> tasks) {
    MemoryJob job = live(runId);
    AttemptRow row = OrderRules.inPhase(job.newestAttempt(round), round, attempt, OPEN);
    OrderRules.requireOneTaskEach(tasks);
    job.put(row.ended(Phase.OPEN, row.reason(), tasks));
  }

  @Override
  public synchronized void closeAttempt(
      String runId,
      int round,
      int attempt,
      String reason,
      Set<SiteName> contributors,
      List<TaskRow> tasks) {
    MemoryJob job = live(runId);
    AttemptRow row = OrderRules.inPhase(job.newestAttempt(round), round, attempt, OPEN);
    OrderRules.requireCommitted(contributors, job.committed(round));
    OrderRules.requireOneTaskEach(tasks);
    job.put(row.ended(Phase.CLOSED, reason, tasks));
    job.settle(round, State.LATE, reason, upload -> !contributors.contains(upload.site()));
  }

  @Override
  public synchronized void abortAttempt(
      String runId,
      int round,
      int attempt,
      String reason,
      boolean last,
      Set<SiteName> retained,
      List<TaskRow> tasks) {
    MemoryJob job = live(runId);
    AttemptRow row = OrderRules.inPhase(job.newestAttempt(round), round, attempt, OPEN_OR_CLOSED);
    OrderRules.requireOneTaskEach(tasks);
    if (last) {
      job.settle(round, State.DISCARDED, reason, upload -> true);
    } else {
      OrderRules.requireCommitted(retained, job.committed(round));
      job.settle(round, State.LATE, reason, upload -> !retained.contains(upload.site()));
    }
    job.put(row.ended(last ? Phase.FAILED : Phase.ABORTED, reason, tasks));
  }

  @Override
  public synchronized Optional<AttemptRow> attempt(String runId, int round) {
    return Optional.ofNullable(jobs.get(runId)).flatMap(job -> job.newestAttempt(round));
  }

  @Override
  public synchronized CommitResult commitUpload(UploadRow upload) {
    OrderRules.requireNewUpload(upload);
    JobRow row = OrderRules.known(job(upload.runId()), upload.runId());
    MemoryJob job = jobs.get(upload.runId());
    Optional<AttemptRow> newest = job.newestAttempt(upload.round());
    Optional<TaskRow> task =
        newest.stream()
            .flatMap(attempt -> attempt.tasks().stream())
            .filter(candidate -> candidate.site().equals(upload.site()))
            .findFirst();
    Optional<CommitResult> answer =
        OrderRules.answerTo(upload, row, job.standing(upload.round(), upload.site()), newest, task);
    if (answer.isEmpty()) {
      job.add(upload);
    }
    return answer.orElseGet(() -> new CommitResult.Committed(upload));
  }

  @Override
  public synchronized Optional<UploadRow> upload(String runId, int round, SiteName site) {
    return Optional.ofNullable(jobs.get(runId)).flatMap(job -> job.upload(round, site));
  }

  @Override
  public synchronized List<UploadRow> uploads(String runId, int round) {
    return Optional.ofNullable(jobs.get(runId)).map(job -> job.uploads(round)).orElse(List.of());
  }

  @Override
  public synchronized List<UploadRow> uploads(String runId, int round, int from) {
    List<UploadRow> all = uploads(runId, round);
    return all.subList(Math.min(Math.max(0, from), all.size()), all.size());
  }

  @Override
  public synchronized void discardUpload(String runId, int round, SiteName site, String reason) {
    MemoryJob job = live(runId);
    OrderRules.requireCommitted(Set.of(site), job.committed(round));
    job.settle(round, State.DISCARDED, reason, upload -> upload.site().equals(site));
  }

  @Override
  public synchronized void publish(
      String runId, int attempt, ModelRow model, SignedStatement entry) {
    MemoryJob job = live(runId);
    int round = model.round();
    AttemptRow row =
        OrderRules.inPhase(job.newestAttempt(round), round, attempt, Set.of(Phase.CLOSED));
    OrderRules.requirePublishable(job.head(), model);
    job.put(row.ended(Phase.PUBLISHED, row.reason(), row.tasks()));
    job.settle(round, State.FOLDED, "", upload -> true);
    job.models.add(model);
    job.log.add(entry);
  }

  @Override
  public synchronized void addRecord(String runId, int round, int attempt, String json) {
    OrderRules.known(job(runId), runId);
    jobs.get(runId).addRecord(round, attempt, json);
  }

  @Override
  public synchronized void replaceRecord(String runId, int round, int attempt, String json) {
    addRecord(runId, round, attempt, json);
    jobs.get(runId).records.get(round).put(attempt, json);
  }

  @Override
  public synchronized void keepSubmitter(String runId, String name) {
    OrderRules.live(job(runId), runId);
    jobs.get(runId).submitter = name;
  }

  @Override
  public synchronized Optional<String> submitter(String runId) {
    return Optional.ofNullable(jobs.get(runId)).map(job -> job.submitter);
  }

  @Override
  public synchronized void keepAnswers(String runId, List<AnswerRow> answers) {
    OrderRules.live(job(runId), runId);
    answers.forEach(answer -> jobs.get(runId).answers.put(answer.site(), answer));
  }

  @Override
  public synchronized List<AnswerRow> answers(String runId) {
    return Optional.ofNullable(jobs.get(runId))
        .map(job -> List.copyOf(job.answers.values()))
        .orElse(List.of());
  }

  @Override
  public synchronized List<SiteName> contributors(String runId) {
    return models(runId).stream()
        .flatMap(model -> uploads(runId, model.round()).stream())
        .filter(upload -> upload.state() == UploadRow.State.FOLDED)
        .map(UploadRow::site)
        .distinct()
        .sorted()
        .toList();
  }

  @Override
  public synchronized void keepMask(String runId, MaskRow row) {
    OrderRules.live(job(runId), runId);
    jobs.get(runId).masks.put(row.round() + " " + row.kind() + " " + row.name(), row);
  }

  @Override
  public synchronized List<MaskRow> masks(String runId, int round, MaskRow.Kind kind) {
    return Optional.ofNullable(jobs.get(runId)).stream()
        .flatMap(job -> job.masks.values().stream())
        .filter(row -> row.round() == round && row.kind() == kind)
        .toList();
  }

  @Override
  public synchronized List<String> records(String runId) {
    return Optional.ofNullable(jobs.get(runId)).map(MemoryJob::records).orElse(List.of());
  }

  @Override
  public synchronized List<SignedStatement> log(String runId, int fromSequence, int limit) {
    return Optional.ofNullable(jobs.get(runId)).stream()
        .flatMap(job -> job.log.stream())
        .skip(Math.max(0, fromSequence))
        .limit(Math.max(0, limit))
        .toList();
  }

  @Override
  public void close() {}

  private MemoryJob live(String runId) {
    return jobs.get(OrderRules.live(job(runId), runId).runId());
  }

  /** Everything that is known of one job. Guarded by the ledger. */
  private static final class MemoryJob {
    final List<ModelRow> models = new ArrayList<>();
    final List<SignedStatement> log = new ArrayList<>();
    private JobRow row;
    private String submitter;
    private final Map<SiteName, AnswerRow> answers = new TreeMap<>();
    private final Map<String, MaskRow> masks = new TreeMap<>();
    private final Map<Integer, TreeMap<Integer, AttemptRow>> attempts = new HashMap<>();
    private final Map<Integer, List<UploadRow>> uploads = new HashMap<>();
    private final TreeMap<Integer, TreeMap<Integer, String>> records = new TreeMap<>();

    MemoryJob(JobRow row) {
      this.row = row;
    }

    JobRow row() {
      return row;
    }

    /** Its end takes every COMMITTED upload with it. */
    void move(JobState state, String reason) {
      row = row.in(state, reason);
      if (state.isEnded()) {
        for (int round : uploads.keySet()) {
          settle(round, State.DISCARDED, reason, upload -> true);
        }
      }
    }

    Optional<ModelRow> head() {
      return models.isEmpty() ? Optional.empty() : Optional.of(models.get(models.size() - 1));
    }

    Optional<AttemptRow> newestAttempt(int round) {
      TreeMap<Integer, AttemptRow> ofRound = attempts.get(round);
      return ofRound == null ? Optional.empty() : Optional.of(ofRound.lastEntry().getValue());
    }

    /** Adds or replaces; tasks are kept by name. */
    void put(AttemptRow attempt) {
      List<TaskRow> byName =
          attempt.tasks().stream().sorted(Comparator.comparing(TaskRow::site)).toList();
      attempts
          .computeIfAbsent(attempt.round(), round -> new TreeMap<>())
          .put(
              attempt.attempt(),
              new AttemptRow(
                  attempt.round(),
                  attempt.attempt(),
                  attempt.phase(),
                  attempt.baseDigest(),
                  attempt.elapsedMillis(),
                  attempt.reason(),
                  byName));
    }

    Stream<SiteName> sites() {
      return attempts.values().stream()
          .flatMap(ofRound -> ofRound.values().stream())
          .flatMap(attempt -> attempt.tasks().stream())
          .map(TaskRow::site);
    }

    void add(UploadRow upload) {
      uploads.computeIfAbsent(upload.round(), round -> new ArrayList<>()).add(upload);
    }

    List<UploadRow> uploads(int round) {
      return List.copyOf(uploads.getOrDefault(round, List.of()));
    }

    Optional<UploadRow> upload(int round, SiteName site) {
      List<UploadRow> ofSite =
          uploads(round).stream().filter(upload -> upload.site().equals(site)).toList();
      return ofSite.stream()
          .filter(upload -> stands(upload.state()))
          .findFirst()
          .or(() -> ofSite.stream().reduce((older, newer) -> newer));
    }

    Optional<UploadRow> standing(int round, SiteName site) {
      return upload(round, site).filter(upload -> stands(upload.state()));
    }

    Set<SiteName> committed(int round) {
      Set<SiteName> sites = new HashSet<>();
      for (UploadRow upload : uploads(round)) {
        if (upload.state() == State.COMMITTED) {
          sites.add(upload.site());
        }
      }
      return sites;
    }

    /** Takes those COMMITTED uploads of a round that match to another state. */
    void settle(int round, State state, String reason, Predicate<UploadRow> which) {
      uploads.computeIfPresent(
          round,
          (key, ofRound) -> {
            ofRound.replaceAll(upload ->
                upload.state() == State.COMMITTED && which.test(upload)
                    ? upload.in(state, reason)
                    : upload);
            return ofRound;
          });
    }

    void addRecord(int round, int attempt, String json) {
      records.computeIfAbsent(round, key -> new TreeMap<>()).putIfAbsent(attempt, json);
    }

    List<String> records() {
      return records.values().stream().flatMap(ofRound -> ofRound.values().stream()).toList();
    }

    private static boolean stands(State state) {
      return state == State.COMMITTED || state == State.FOLDED;
    }
  }
}

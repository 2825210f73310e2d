package io.tributary.client.privacy;

import com.google.protobuf.ByteString;
import io.tributary.client.config.SiteDatasets;
import io.tributary.client.config.SiteSetup;
import io.tributary.client.config.TrustedSites;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.client.home.SiteHome;
import io.tributary.client.log.SiteLog;
import io.tributary.client.ports.ClientPorts;
import io.tributary.client.terms.Masking;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.masks.MaskKey;
import io.tributary.common.masks.MaskedRound;
import io.tributary.common.masks.Members;
import io.tributary.common.program.ClosingTotal;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.Trait;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.receipts.LogFile;
import io.tributary.common.receipts.StatementBodies;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Sha256;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Committee;
import io.tributary.common.wire.v1.CommitteeMember;
import io.tributary.common.wire.v1.Contribution;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.LogEntries;
import io.tributary.common.wire.v1.OpenAnswer;
import io.tributary.common.wire.v1.OpenRequest;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.common.wire.v1.SiteKeys;
import io.tributary.common.wire.v1.TaskOffer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Clock;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A site's part in masked runs, from the making of its key to its destruction: it checks the
 * committee, masks its updates and, as a member, signs and answers for one set a round. Nothing
 * that the coordinator says is believed. Confined to the agent's thread.
 */
public final class SiteMasks {
  /** Most runs that are held in memory; another one's file is read again. */
  private static final int MAX_OPEN = 16;

  private static final long SWEEP_MILLIS = 3_600_000;
  private static final Logger LOG = LoggerFactory.getLogger(SiteMasks.class);

  private final SiteSetup setup;
  private final SiteDatasets datasets;
  private final ClientPorts.Masks ports;
  private final Optional<SiteLog> log;
  private final Clock clock;
  private final CrashPoint crash;
  private final Map<String, Run> runs = new LinkedHashMap<>(MAX_OPEN, 0.75f, true);
  private long nextSweepMillis = Long.MIN_VALUE;
  private Totals totals = (_, _, _, _, _) -> Optional.empty();

  /** Is asked before this member signs a set. */
  public interface Totals {
    /** Says why the total of these sites must wait, if it must. */
    Optional<String> objection(
        TaskId task, JobSpec job, Digest jobDigest, Digest base, List<String> sites)
        throws IOException;
  }

  private static final class Run {
    MaskFile file;
    SignedStatement statement;
    CommitteeMember own;
    Members members; // checked against the job with this digest
    Digest job;
    int rounds = Integer.MAX_VALUE;
    OpenRequest waiting; // for log entries from this one on
    int askedFrom;
    final Map<ByteString, CommitteeMember> stated = new HashMap<>();
  }

  /**
   * Reads nothing yet.
   *
   * @param log none in a simulation
   */
  public SiteMasks(
      SiteSetup setup,
      SiteDatasets datasets,
      ClientPorts.Masks ports,
      Optional<SiteLog> log,
      Clock clock,
      CrashPoint crash) {
    this.setup = setup;
    this.datasets = datasets;
    this.ports = ports;
    this.log = log;
    this.clock = clock;
    this.crash = crash;
  }

  /** Lets these decide on every total from now on, and returns this. */
  public SiteMasks askingFirst(Totals totals) {
    this.totals = totals;
    return this;
  }

  // ---- as a contributor ----

  /**
   * Takes a task of a masked job on: makes the run's key if there is none, and checks a training's
   * committee.
   *
   * @throws TaskRefusedException with the reason
   */
  public TaskOrder admit(TaskOrder order, TaskOffer offer) {
    String id = order.id().runId();
    JobSpec job = order.terms().job();
    boolean trains = order.id().kind() == TaskId.Kind.TRAIN;
    try {
      if (log.isPresent() && log.get().next(id) > lastRound(job)) {
        ended(id);
        require(!trains, "the log has all rounds of this run");
        return order;
      }
      if (!Files.exists(path(id))) {
        DurableFiles.createOwnerOnlyDirectories(ports.directory());
        SiteHome.requireRoom(ports.directory(), "keys", "*");
        runs.remove(id);
        MaskFile.create(path(id), ports.secrets());
        crash.reached(CrashMoment.KEY_MADE);
      }
      Run run = find(id).orElseThrow();
      run.rounds = lastRound(job);
      heardOf(id);
      if (!trains && !(offer.hasCommittee() && ClosingTotal.of(job).isPresent())) {
        return order;
      }
      require(offer.hasCommittee(), "the job is masked but the task has no committee");
      return order.masked(
          new Masking(
              committee(id, run, offer.getCommittee(), job, order.jobDigest()),
              run.file.key,
              ports.secrets()),
          null);
    } catch (StatementException e) {
      throw new TaskRefusedException(e.getMessage(), e);
    } catch (IOException e) {
      throw new TaskRefusedException(failed(id, e), e);
    }
  }

  private static int lastRound(JobSpec job) {
    return ClosingTotal.of(job).isPresent()
        ? ClosingTotal.ROUND
        : RoundProgram.of(job).maxSequence();
  }

  /** The statement of this site's key in a run, if it has one. */
  public Optional<SignedStatement> statement(String id) {
    try {
      return find(id).map(run -> run.statement);
    } catch (IOException | StatementException e) {
      String unusedReason = failed(id, e);
      return Optional.empty();
    }
  }

  private Members committee(String id, Run run, Committee offered, JobSpec job, Digest jobDigest)
      throws IOException, StatementException {
    Members members =
        jobDigest.equals(run.job) && run.members.committee().equals(offered)
            ? run.members
            : Members.checked(offered, id, job, jobDigest, ports.verifier());
    Optional<CommitteeMember> own = members.row(setup.site());
    require(
        own.isPresent() || !Members.hasOneSet(job), "only its three members take part in this job");
    require(
        own.isEmpty() || own.get().getPublicKey().equals(run.own.getPublicKey()),
        "the committee has this site's name over another certificate's key");
    requireTrusted(
        job,
        run,
        members.rows(),
        RoundProgram.of(job).minTrusted(members.rows().size()),
        "members");
    if (run.file.last().isEmpty()) {
      run.file.append(new MaskFile.Entry(0, members.digest(), LogEntry.NOTHING, LogEntry.NOTHING));
      members
          .rows()
          .forEach(row -> LOG.info("run={} member {} {}", id, row.getSite(), fingerprint(row)));
    }
    require(
        run.file.last().orElseThrow().committee().equals(members.digest()),
        "this site has recorded another committee of this run");
    run.members = members;
    run.job = jobDigest;
    members.rows().forEach(row -> run.stated.putIfAbsent(row.getX25519(), row));
    return members;
  }

  private void requireTrusted(
      JobSpec job, Run run, List<CommitteeMember> sites, int least, String what)
      throws StatementException {
    if (datasets.policyFor(job).trustedSites() == null) {
      // Only a simulation has no log, and its sites are all its own.
      require(
          log.isEmpty() || !Trait.SHARED_NOISE.holdsFor(job),
          "shared noise needs this site's policy.trusted-sites");
      return;
    }
    Map<String, String> trusted;
    try {
      trusted = TrustedSites.trusted(datasets.policyFor(job));
    } catch (UserErrorException e) {
      LOG.error("{}", e.getMessage());
      throw new StatementException("this site cannot read its policy.trusted-sites", e);
    }
    trusted.put(run.own.getSite(), fingerprint(run.own));
    List<String> unknown =
        sites.stream()
            .filter(site -> !fingerprint(site).equals(trusted.get(site.getSite())))
            .map(site ->
                site.getSite()
                    + (trusted.containsKey(site.getSite()) ? " (it has another key)" : ""))
            .toList();
    int known = sites.size() - unknown.size();
    require(
        known >= least,
        "%d of the %s are in this site's policy.trusted-sites, but %d must be; not in it: %s"
            .formatted(known, what, least, unknown));
  }

  private static String fingerprint(CommitteeMember site) {
    return Sha256.hex(site.getPublicKey().toByteArray());
  }

  // ---- as a member ----

  /** Answers a request, or asks for the log entries that it needs first. */
  public Envelope asked(OpenRequest request) {
    TaskId task = TaskId.fromProto(request.getKey());
    String id = task.runId();
    OpenAnswer.Builder answer;
    try {
      Run run = find(id).orElse(null);
      if (run != null
          && log.isPresent()
          && !log.get().hasForked(id)
          && log.get().next(id) < task.round()) {
        run.waiting = request;
        run.askedFrom = log.get().next(id);
        return ClientMessages.logRequest(id, log.get().next(id));
      }
      answer = run == null ? withoutKey() : answer(task, run, request);
    } catch (StatementException | UserErrorException e) {
      answer = OpenAnswer.newBuilder().setRefusal(OneLine.of(e.getMessage()));
    } catch (IOException e) {
      answer = OpenAnswer.newBuilder().setRefusal(failed(id, e));
    }
    if (!answer.getRefusal().isEmpty()) {
      LOG.warn("task={} this member does not open the sum: {}", task, answer.getRefusal());
    }
    return ClientMessages.opening(task, answer);
  }

  private static OpenAnswer.Builder withoutKey() {
    return OpenAnswer.newBuilder().setForGood(true).setRefusal("it has no key of this committee");
  }

  private OpenAnswer.Builder answer(TaskId task, Run run, OpenRequest request)
      throws IOException, StatementException {
    String id = task.runId();
    JobSpec job = JobSpec.fromJson(request.getJobJson().toByteArray());
    Digest jobDigest = Digest.sha256(request.getJobJson().toByteArray());
    boolean closes = task.kind() == TaskId.Kind.EVALUATE && ClosingTotal.of(job).isPresent();
    int sequence = closes ? ClosingTotal.ROUND : task.round();
    require(
        job.masksUpdates()
            && (closes || (sequence >= 1 && sequence <= RoundProgram.of(job).maxSequence()))
            && request.getBaseDigest().size() == Digest.BYTES,
        "the request is of no masked round");
    Digest base = Digest.of(request.getBaseDigest().toByteArray());
    require(
        log.isEmpty() || !log.get().hasForked(id),
        "the coordinator has signed two histories of this run");
    if (log.isPresent() && !closes) { // the kept model may be that of any round
      LogEntry before =
          log.get().next(id) == task.round()
              ? log.get().chain(id).last().orElseThrow()
              : log.get().entry(id, task.round() - 1);
      require(
          before.jobDigest().equals(jobDigest) && before.resultDigest().equals(base),
          "the job or the model is not that of this site's log");
    }
    Optional<String> objection = PolicyChecks.objectionToSum(datasets.policyFor(job), job);
    require(objection.isEmpty(), objection.orElse(""));
    if (!Members.read(request.getCommittee().toByteString()).rows().contains(run.own)) {
      return withoutKey();
    }
    run.rounds = lastRound(job);
    heardOf(id);
    Members members = committee(id, run, request.getCommittee(), job, jobDigest);
    MaskedRound round = new MaskedRound(id, sequence, base, jobDigest, members);
    List<Contribution> contributions = request.getContributionsList();
    ChunkSet lacking = lacking(run, contributions, job);
    ByteString set = round.set(contributions);
    MaskFile.Entry entry =
        new MaskFile.Entry(
            sequence,
            members.digest(),
            Digest.sha256(set.toByteArray()),
            digestOf(
                contributions.stream()
                    .map(each -> Digest.of(each.getUpdateDigest().toByteArray()))));
    OpenAnswer.Builder answer = OpenAnswer.newBuilder().setSetDigest(entry.set().toProto());
    MaskFile.Entry last = run.file.last().orElseThrow();
    if (forbids(last, entry)) {
      return answer
          .setForGood(true)
          .setRefusal(
              "it has recorded another set, of round %d: was the coordinator restored from a backup?"
                  .formatted(last.round()));
    }
    if (!lacking.isEmpty()) {
      return answer.setLacking(ByteString.copyFrom(lacking.toBytes()));
    }
    List<CommitteeMember> sites =
        contributions.stream().map(each -> run.stated.get(each.getSiteKey())).toList();
    require(
        sites.stream().map(CommitteeMember::getSite).distinct().count() == sites.size(),
        "the set has two updates of one site");
    require(
        !Members.hasOneSet(job)
            || sites.stream()
                .allMatch(site ->
                    members
                        .row(new SiteName(site.getSite()))
                        .filter(row -> row.getPublicKey().equals(site.getPublicKey()))
                        .isPresent()),
        "where two members open a sum, its set must be the three members");
    requireTrusted(job, run, sites, job.round().quorum(), "contributors");
    if (request.getAgreedCount() > 0) {
      requireAgreed(members, set, request.getAgreedList());
    }
    if (!last.equals(entry)) {
      List<String> names = sites.stream().map(CommitteeMember::getSite).sorted().toList();
      Optional<String> waits = totals.objection(task, job, jobDigest, base, names);
      require(waits.isEmpty(), waits.orElse(""));
      run.file.append(entry);
      crash.reached(CrashMoment.SET_RECORDED);
      LOG.info("task={} as a member: recorded a set of {} updates", task, sites.size());
    }
    return request.getAgreedCount() > 0
        ? answer.setPads(round.answer(run.file.key, contributions))
        : answer.setAgreement(ports.signer().apply(set).toBuilder().clearCertificate());
  }

  /** One set a round, and no round after a later one. */
  private static boolean forbids(MaskFile.Entry last, MaskFile.Entry next) {
    return last.round() >= next.round() && !last.equals(next);
  }

  /** Checks the form of a set; returns the contributions whose key statements are not here. */
  private static ChunkSet lacking(Run run, List<Contribution> set, JobSpec job)
      throws StatementException {
    require(
        set.size() >= job.round().quorum() && set.size() <= RoundProgram.of(job).maxSites(),
        "the set has %d updates, but quorum and cohort are %d and %d"
            .formatted(set.size(), job.round().quorum(), job.round().cohort()));
    ChunkSet lacking = ChunkSet.all(set.size());
    for (int i = 0; i < set.size(); i++) {
      Contribution each = set.get(i);
      require(
          each.getSiteKey().size() == MaskKey.BYTES
              && each.getNonce().size() == MaskedRound.NONCE_BYTES
              && each.getUpdateDigest().size() == Digest.BYTES
              && (i == 0
                  || ByteString.unsignedLexicographicalComparator()
                          .compare(set.get(i - 1).getSiteKey(), each.getSiteKey())
                      < 0),
          "the set's contributions are malformed or out of order");
      if (run.stated.containsKey(each.getSiteKey())) {
        lacking.remove(i);
      }
    }
    return lacking;
  }

  /** Answers for different sets could be combined into the sum of each. */
  private void requireAgreed(Members members, ByteString set, List<SignedStatement> agreed)
      throws StatementException {
    long signed =
        IntStream.range(0, Math.min(agreed.size(), members.rows().size()))
            .filter(i ->
                ports
                    .verifier()
                    .holds(members.rows().get(i).getPublicKey(), set, agreed.get(i).getSignature()))
            .count();
    require(
        signed >= members.threshold(),
        "%d members have signed this set, but %d must".formatted(signed, members.threshold()));
  }

  /** Takes key statements in. What follows one that does not hold stays lacking. */
  public void received(SiteKeys keys) {
    Run run = runs.get(keys.getRunId());
    if (run == null) {
      return;
    }
    if (run.stated.size() >= MaskKey.MAX_KNOWN) {
      run.stated.clear();
    }
    try {
      for (SignedStatement statement : keys.getStatementsList()) {
        CommitteeMember site = Members.verified(statement, keys.getRunId(), ports.verifier());
        run.stated.putIfAbsent(site.getX25519(), site);
      }
    } catch (StatementException e) {
      LOG.warn("run={} {}", keys.getRunId(), e.getMessage());
    }
  }

  /**
   * The log has taken entries: compares them with what this member has signed, and answers a
   * request that waited for them.
   */
  public Optional<Envelope> logged(LogEntries entries) {
    String id = entries.getRunId();
    try {
      Run run = log.isEmpty() ? null : find(id).orElse(null);
      if (run == null) {
        return Optional.empty();
      }
      for (SignedStatement statement : entries.getEntriesList()) {
        LogEntry entry = StatementBodies.entry(statement.getBody());
        if (entry.sequence() > 0
            && run.file
                .last()
                .filter(last ->
                    last.round() == entry.sequence()
                        && !last.updates()
                            .equals(
                                digestOf(
                                    entry.folded().stream().map(LogEntry.Folded::updateDigest))))
                .isPresent()) {
          LOG.error(
              "run={} THE LOG NAMES OTHER UPDATES IN ROUND {} THAN THIS MEMBER HAS SIGNED FOR ({})."
                  + " Evidence: log/{}{} and, until the run ends, {}, which also holds a secret"
                  + " key. Tell the other sites",
              id,
              entry.sequence(),
              run.file.last().orElseThrow(),
              id,
              LogFile.SUFFIX,
              run.file.path);
        }
      }
      if (entries.getEnded() || log.get().next(id) > run.rounds) {
        ended(id);
      } else if (run.waiting != null && log.get().next(id) > run.askedFrom) {
        OpenRequest waiting = run.waiting;
        run.waiting = null;
        return Optional.of(asked(waiting));
      }
    } catch (IOException | StatementException e) {
      String unusedReason = failed(id, e);
    }
    return Optional.empty();
  }

  private static Digest digestOf(Stream<Digest> updates) {
    return Digest.sha256(
        ByteString.copyFrom(updates.sorted().map(Digest::toProto).toList()).toByteArray());
  }

  // ---- the life of a key ----

  private Path path(String id) {
    return ports.directory().resolve(id);
  }

  /** A run of which this site has a key. */
  private Optional<Run> find(String id) throws IOException, StatementException {
    if (Files.notExists(path(id))) {
      runs.remove(id);
      return Optional.empty();
    }
    Run run = runs.get(id);
    if (run == null) {
      run = new Run();
      run.file = new MaskFile(path(id));
      run.statement =
          Members.state(id, setup.site(), run.file.key, clock.instant(), ports.signer());
      run.own = Members.verified(run.statement, id, ports.verifier());
      if (runs.size() >= MAX_OPEN) {
        runs.remove(runs.keySet().iterator().next());
      }
      runs.put(id, run);
    }
    return Optional.of(run);
  }

  /** The file's date is that of the run's last task or request. */
  private void heardOf(String id) throws IOException {
    Files.setLastModifiedTime(path(id), FileTime.from(clock.instant()));
  }

  /** The coordinator still means to go on with a run, so its key does not expire. */
  public void stillWanted(String id) throws IOException {
    if (Files.exists(path(id))) {
      heardOf(id);
    }
  }

  /** A run is over: its key is destroyed. */
  public void ended(String id) {
    if (TaskId.isRunId(id) && Files.exists(path(id))) {
      destroy(path(id));
    }
  }

  private void destroy(Path file) {
    String id = file.getFileName().toString();
    Optional.ofNullable(runs.remove(id)).ifPresent(run -> run.file.key.destroy());
    try {
      MaskFile.destroy(file);
      LOG.info("run={} its mask key is destroyed", id);
    } catch (IOException e) {
      String unusedReason = failed(id, e);
    }
  }

  /**
   * Now and then destroys the keys of runs that have long been silent, and what a kill has left.
   */
  public void sweep() {
    if (clock.millis() < nextSweepMillis) {
      return;
    }
    nextSweepMillis = clock.millis() + SWEEP_MILLIS;
    try {
      for (Path file :
          Files.isDirectory(ports.directory())
              ? SiteHome.newestFirst(ports.directory(), "*")
              : List.<Path>of()) {
        if (file.toString().endsWith(DurableFiles.TEMPORARY_SUFFIX)
            || Files.getLastModifiedTime(file)
                .toInstant()
                .plus(MaskKey.LIFE)
                .isBefore(clock.instant())) {
          destroy(file);
        }
      }
    } catch (IOException e) {
      LOG.warn("old keys in {} are not destroyed yet: {}", ports.directory(), e.toString());
    }
  }

  /** Logs why; returns what the coordinator may hear of it. */
  private String failed(String id, Exception cause) {
    runs.remove(id);
    LOG.error("run={} its mask key cannot be used: {}", id, cause.getMessage());
    return "this site cannot use its mask key: see its log";
  }

  private static void require(boolean holds, String otherwise) throws StatementException {
    if (!holds) {
      throw new StatementException(otherwise);
    }
  }
}

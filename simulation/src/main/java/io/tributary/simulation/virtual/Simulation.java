package io.tributary.simulation.virtual;

import io.tributary.certs.CertificateAuthority;
import io.tributary.certs.HostNames;
import io.tributary.certs.Validity;
import io.tributary.client.ports.ClientPorts;
import io.tributary.client.train.LocalPlan;
import io.tributary.common.algorithm.FoldCounts;
import io.tributary.common.algorithm.FoldHook;
import io.tributary.common.algorithm.FoldInput;
import io.tributary.common.algorithm.ServerStep;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.history.PlanNote;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.job.ShownState;
import io.tributary.common.masks.Members;
import io.tributary.common.masks.SiteCertificates;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.program.PrivateOutlook;
import io.tributary.common.receipts.CertifiedVerifier;
import io.tributary.common.receipts.Ed25519ReceiptSigner;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.runtime.ResidentMemory;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.store.Json;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.time.VirtualTime;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.wire.WireLimits;
import io.tributary.coordinator.job.BestRound;
import io.tributary.coordinator.job.DataCoverage;
import io.tributary.coordinator.job.JobNote;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.coordinator.job.Pace;
import io.tributary.coordinator.job.RemoteSum;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.job.TestData;
import io.tributary.coordinator.job.Timer;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.SqliteLedger;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.coordinator.scheduling.CoordinatorCore;
import io.tributary.coordinator.scheduling.ServedJobs;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.ImportedModels;
import io.tributary.coordinator.store.SpoolEncryption;
import io.tributary.coordinator.store.StoredPlans;
import io.tributary.coordinator.views.ModelNotes;
import io.tributary.simulation.custom.CustomRounds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/**
 * A federation in one process: the real coordinator, ledger, spools, update pipeline and trainers,
 * with virtual sites, in-memory connections and virtual time. The façade of this package.
 *
 * <pre>
 *   SimulatedData ─► Site ─► VirtualClient ◄─MemoryConnection─► CoordinatorCore ─► ledger, spools, models
 *                                │                                  │
 *                            WorkerPool                        RoundTables
 * </pre>
 *
 * <p>The model that comes out is, bit for bit, that of a deployed run of the same job with the same
 * site names, texts and threads of the maths library, on the same kind of processor.
 */
public final class Simulation {
  /** Results that wait may take one part of so many of the heap. */
  private static final int HELD_HEAP_SHARE = 8;

  private static final double NANOS = 1e9;

  /**
   * A frame holds the log's largest entry. Masks keep the usual bound, for which their sums are
   * laid out.
   */
  private static final WireLimits LIMITS =
      Kinds.with(
          Kinds.with(
              WireLimits.DEFAULT,
              "max-pending-control-bytes",
              LogEntry.MAX_SITES * LogEntry.SITE_BYTES),
          "max-control-frame-bytes",
          LogEntry.MAX_SITES * LogEntry.SITE_BYTES);

  private final SimulationOptions options;
  private final SimulationListener audience;
  private final JobSpec job;
  private final Optional<StatedJob> stated;
  private final Optional<Cluster> cluster;
  private Optional<ClusterDriver> driver = Optional.empty();
  private final long startNanos = System.nanoTime();
  private final List<RoundLine> lines = new ArrayList<>();
  private final BestRound best;
  private final DataCoverage coverage;
  private Supplier<List<JobNote>> modelNotes = List::of; // once the ledger is open

  private long lineNanos = startNanos;
  private long lineTrainingNanos;

  /** The one time of coordinator, connections and clients. */
  private static final class Time extends VirtualTime implements Timer {}

  private Simulation(
      SimulationOptions options,
      SimulationListener audience,
      Optional<Cluster> cluster,
      Optional<StatedJob> stated) {
    this.stated = stated;
    this.cluster = cluster;
    this.options = options;
    this.audience = audience;
    this.job = options.job();
    this.best = new BestRound(job, List.of());
    this.coverage = new DataCoverage(job);
  }

  /**
   * Runs a simulation to its end, from where it stands in {@code options.out()}. Killed at any
   * instant it loses nothing: the next call goes on.
   *
   * @param audience hears how it goes on
   * @throws UserErrorException for everything that a user can put right
   * @throws IOException if the directory cannot be used
   */
  public static SimulationResult run(SimulationOptions options, SimulationListener audience)
      throws IOException {
    return run(options, audience, Optional.empty());
  }

  /**
   * The same, perhaps with a cluster that trains and adds; it is opened when it is needed, and
   * closed.
   */
  public static SimulationResult run(
      SimulationOptions options, SimulationListener audience, Optional<Cluster> cluster)
      throws IOException {
    return run(options, audience, cluster, Optional.empty());
  }

  /** The same with the job's stated keys, which a new run stores. */
  public static SimulationResult run(
      SimulationOptions options,
      SimulationListener audience,
      Optional<Cluster> cluster,
      Optional<StatedJob> stated)
      throws IOException {
    cluster.ifPresent(any -> ClusterDriver.requireFit(options));
    try {
      return new Simulation(options, audience, cluster, stated).run();
    } catch (UncheckedIOException e) {
      throw UserErrorException.failed(
          OneLine.of(e.getCause()) + ". With --out, the same command goes on when that is mended",
          e);
    } finally {
      cluster.ifPresent(Cluster::close);
    }
  }

  private SimulationResult run() throws IOException {
    if (job.evaluatesOnTest() && options.testDigest() == null) {
      throw UserErrorException.usage("evaluate.on is test: name the test data by --test FILE");
    }
    SortedMap<SiteName, SimulatedData.Site> sites = NamedSites.asked(job, options.deal());
    NamedSites.requireSimulated(job, sites.keySet(), options.terms().declining());
    SortedMap<SiteName, LocalPlan> plans = VirtualFleet.plans(job, options.data().unit(), sites);
    if (job.masksUpdates() && (options.masks() || Members.hasOneSet(job))) {
      List<String> names = sites.keySet().stream().map(SiteName::value).toList();
      if (job.privacy().members() != null && !names.containsAll(job.privacy().members())) {
        throw UserErrorException.usage(
            "privacy.members must name 3 to 10 of the simulated sites, such as "
                + names.subList(0, PrivacyRules.FEWEST_MEMBERS));
      }
    }
    OutDirectory out = OutDirectory.open(options, cluster.isPresent());
    try (CoordinatorHome home = CoordinatorHome.open(out.coordinatorHome());
        Ledger ledger = SqliteLedger.open(home.ledger(), home.path())) {
      Optional<JobRow> known = ledger.jobs().stream().findFirst();
      List<String> records = known.map(run -> ledger.records(run.runId())).orElse(List.of());
      RoundTables tables = RoundTables.open(job, out.csv(), out.jsonLines(), records, lines);
      for (String json : records) {
        RoundRecord record = Json.MAPPER.readValue(json, RoundRecord.class);
        best.add(record);
        coverage.add(record);
      }
      plans.forEach((site, plan) -> coverage.addSite(site.value(), plan.exampleCount()));
      PrivateOutlook.warning(job, plans.values().stream().map(LocalPlan::exampleCount).toList())
          .ifPresent(audience::cannotLearn);
      coverage.planned().ifPresent(audience::willRead);
      audience.started(
          sites.size(),
          sites.values().stream().mapToInt(SimulatedData.Site::size).min().orElse(0),
          sites.values().stream().mapToInt(SimulatedData.Site::size).max().orElse(0),
          plans.values().stream().mapToLong(LocalPlan::steps).sum() * job.passes());
      for (int i = 0; i < records.size(); i++) {
        audience.round(lines.get(i), Json.MAPPER.readValue(records.get(i), RoundRecord.class));
      }
      modelNotes =
          () ->
              new ModelNotes(ledger, home.path())
                  .of(ledger.jobNamed(job.name()).orElseThrow(), List::of)
                  .all();
      if (known.isPresent() && known.get().state().isEnded()) {
        JobRow run = known.get();
        return result(run.shownState(), run.reason().isEmpty() ? null : run.reason(), null, 0);
      }
      if (known.isEmpty() && options.initialWeights() != null) {
        ImportedModels.of(home.path()).take(new ModelDirectory(options.initialWeights()));
      }
      try (ScratchDirectory sent = cluster.isEmpty() ? null : ScratchDirectory.create("cluster")) {
        driver = cluster.map(nodes -> open(nodes, sent.path(), plans));
        return federate(sites, plans, out, home, ledger, tables);
      }
    }
  }

  private ClusterDriver open(Cluster nodes, Path scratch, SortedMap<SiteName, LocalPlan> plans) {
    try {
      nodes.open(ClusterNode.recipe(options));
      if (job.model().base() != null) {
        nodes.share(BaseFiles.locate(job.model().base()));
      }
      options.data().share(nodes, scratch);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new ClusterDriver(nodes, job, plans, audience);
  }

  private SimulationResult federate(
      SortedMap<SiteName, SimulatedData.Site> sites,
      SortedMap<SiteName, LocalPlan> plans,
      OutDirectory out,
      CoordinatorHome home,
      Ledger ledger,
      RoundTables tables)
      throws IOException {
    Time time = new Time();
    TlsMaterial receipts = receiptKey(out);
    long held = Runtime.getRuntime().maxMemory() / HELD_HEAP_SHARE;
    try (WorkerPool workers =
        new WorkerPool(
            cluster.isPresent() ? 0 : options.workers(),
            options.threadsPerWorker(),
            OutDirectory.precision(options),
            held)) {
      VirtualFleet[] fleet =
          new VirtualFleet[1]; // it needs the coordinator, which needs the ledger
      Optional<CustomRounds> custom =
          Optional.ofNullable(options.functions())
              .map(functions -> new CustomRounds(functions, job, ledger, plans, home.path()));
      if (!lines.isEmpty()) {
        custom.ifPresent(CustomRounds::resume);
      }
      LedgerWatch watched =
          new LedgerWatch(
              ledger,
              () -> fleet[0].bringBack(),
              json -> {
                custom.ifPresent(functions -> functions.recorded(json));
                line(json, tables, workers);
              });
      CoordinatorCore core =
          new CoordinatorCore(
              home.path(),
              watched,
              options.masks() ? WireLimits.DEFAULT : LIMITS,
              Pace.DEFAULT,
              coreOptions(home),
              new CoordinatorCore.Ports(
                  time,
                  time,
                  // Where no evaluation takes time, the disk does: all sites are back before a
                  // round selects.
                  job.evaluate() == null ? time : work -> time.after(1, work),
                  Clock.systemUTC(),
                  new Ed25519ReceiptSigner(receipts),
                  CrashPoint.NONE,
                  new SecureRandom(),
                  options.masks()
                      ? Optional.of(new SiteCertificates(receipts.root()))
                      : Optional.empty(),
                  driver.filter(any -> !job.protectsRecords()).map(RemoteSum.class::cast),
                  testData(workers, custom),
                  foldHook(custom.map(FoldHook.class::cast))));
      fleet[0] =
          new VirtualFleet(
              options,
              sites,
              plans,
              time,
              workers,
              audience,
              new CertifiedVerifier(receipts.root()),
              core::listener,
              site -> options.masks() ? Optional.of(masks(out, site)) : Optional.empty(),
              driver);
      AtomicReference<String> run = new AtomicReference<>(); // known once the job is submitted
      fleet[0].memory.keepStatesIn(
          out.path().resolve("sites"),
          (site, round) ->
              ledger
                  .upload(
                      run.updateAndGet(id -> id != null ? id : ledger.jobs().get(0).runId()),
                      round,
                      site)
                  .filter(row -> row.state() == UploadRow.State.FOLDED)
                  .isPresent());
      return play(core, time, fleet[0], workers);
    }
  }

  /** Experiments, which bring their own sites or attackers, show what an attack does unopposed. */
  private Optional<FoldHook> foldHook(Optional<FoldHook> custom) {
    if (options.liars().sites() == 0 && !(options.data() instanceof SimulatedData.Given)) {
      return custom;
    }
    return Optional.of(
        new FoldHook() {
          @Override
          public FoldCounts around(Path base, List<FoldInput> updates, ServerStep step, Fold fold)
              throws IOException {
            return custom.isPresent()
                ? custom.get().around(base, updates, step, fold)
                : fold.write(Optional.empty(), step);
          }

          @Override
          public boolean isExperiment() {
            return true;
          }
        });
  }

  private Optional<TestData> testData(WorkerPool workers, Optional<CustomRounds> custom) {
    if (options.test() != null) {
      return Optional.of(model -> options.test().evaluate(job, model, workers));
    }
    return custom.map(functions -> functions::test);
  }

  /** PyTorch, and a user's own trainer, hold the model in a child process. */
  private static Long withChildren(Long ownPeakBytes) {
    return ownPeakBytes == null
        ? null
        : ownPeakBytes
            + ProcessHandle.current()
                .descendants()
                .mapToLong(child -> ResidentMemory.peakBytes(child.pid()))
                .sum();
  }

  private SimulationResult play(
      CoordinatorCore core, Time time, VirtualFleet fleet, WorkerPool workers) {
    core.start();
    var submitted = ((ServedJobs) core.jobs()).submitOrGoOn(new Submission(job, Set.of(), stated));
    CompletableFuture<JobSummary> ended =
        submitted.thenCompose(view -> {
          new StoredPlans(options.out().resolve("coordinator"))
              .keepNotes(view.runId(), options.terms().notes());
          return core.jobs().ended(job.name());
        });
    fleet.startAll();
    boolean finished = time.runUntil(() -> ended.isDone() || core.failed().isDone());
    if (core.failed().isDone()) {
      throw failure(core.failed().join());
    }
    if (!finished) {
      throw new IllegalStateException("nothing more happens, but the job has not ended");
    }
    try {
      JobSummary summary = ended.join();
      return result(
          ShownState.of(summary.outcome()),
          summary.reason(),
          withChildren(summary.peakResidentBytes()),
          driver.map(ClusterDriver::trainingNanos).orElseGet(workers::trainingNanos));
    } catch (CompletionException e) {
      throw failure(e.getCause());
    }
  }

  /** Certificate and keys are on disk, so that a simulation that was killed goes on. */
  private static ClientPorts.Masks masks(OutDirectory out, SiteName site) {
    CertificateAuthority authority =
        new CertificateAuthority(out.certificates(), Clock.systemUTC(), Validity.DEFAULT);
    Path directory = authority.siteDirectory(site);
    if (!Files.exists(directory.resolve(CertificateFiles.ROOT))) {
      var unusedFiles = authority.issueSite(site, true);
    }
    TlsMaterial material = TlsMaterial.loadSite(directory, Clock.systemUTC());
    return ClientPorts.Masks.of(directory.resolve("masks"), () -> material);
  }

  private static RuntimeException failure(Throwable cause) {
    return cause instanceof UserErrorException error
        ? error
        : new IllegalStateException("the coordinator failed", cause);
  }

  private CoordinatorCore.Options coreOptions(CoordinatorHome home) {
    CoordinatorCore.Options standard = CoordinatorCore.Options.DEFAULT;
    return new CoordinatorCore.Options(
        1,
        standard.maxQueuedJobs(),
        options.keepSpools(),
        SpoolEncryption.NONE,
        standard.discardDamaged(),
        () -> {
          try {
            return home.usableBytes();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  /** A receipt key of a throw-away authority, so that the log can be verified like a real one. */
  private static TlsMaterial receiptKey(OutDirectory out) {
    Clock clock = Clock.systemUTC();
    if (!Files.exists(out.certificates().resolve(CertificateFiles.RECEIPTS))) {
      var unusedFiles =
          new CertificateAuthority(out.certificates(), clock, Validity.DEFAULT)
              .init(HostNames.LOCAL, true);
    }
    return TlsMaterial.loadReceipts(out.certificates(), clock);
  }

  private void line(String json, RoundTables tables, WorkerPool workers) {
    long now = System.nanoTime();
    long training = driver.map(ClusterDriver::trainingNanos).orElseGet(workers::trainingNanos);
    try {
      RoundRecord record = Json.MAPPER.readValue(json, RoundRecord.class);
      RoundLine line =
          RoundLine.of(record, (now - lineNanos) / NANOS, (training - lineTrainingNanos) / NANOS);
      tables.add(record, line);
      lines.add(line);
      best.add(record);
      coverage.add(record);
      audience.round(line, record);
    } catch (IOException e) {
      throw new UserErrorException(
          Kind.FAILED,
          "a round's line cannot be written to "
              + options.out()
              + " ("
              + e
              + "): make room and give"
              + " the same command again, it goes on",
          e);
    }
    lineNanos = now;
    lineTrainingNanos = training;
  }

  private SimulationResult result(
      ShownState outcome, String reason, Long peakResidentBytes, long trainingNanos) {
    double wall = (System.nanoTime() - startNanos) / NANOS;
    double training = trainingNanos / NANOS;
    int workers = driver.isPresent() ? cluster.orElseThrow().slots() : options.workers();
    boolean completed = outcome == ShownState.COMPLETED;
    RoundRecord last = best.kept(best.hasChosen(outcome)).orElse(null);
    int committed = (int) lines.stream().filter(line -> line.outcome().equals("committed")).count();
    List<JobNote> notes = new ArrayList<>(best.notes(completed));
    notes.addAll(completed ? notes() : List.of());
    audience.ended(notes);
    return new SimulationResult(
        job.name(),
        outcome.toString(),
        reason,
        committed,
        options.sites(),
        options.partition().toString(),
        options.dropout(),
        job.seed(),
        job.round().cohort(),
        job.round().quorum(),
        workers,
        lines.isEmpty() || job.hasNoModel() ? null : lines.get(0).heldOutLoss(),
        last == null || job.hasNoModel() ? null : last.heldOut().loss(),
        last == null ? null : last.modelDigest(),
        lines.stream().mapToLong(RoundLine::dropped).sum(),
        wall,
        training,
        training == 0 ? null : wall * workers / training,
        peakResidentBytes,
        options.out().toAbsolutePath().normalize().toString(),
        lines,
        last == null ? null : last.heldOut().scores(),
        last == null ? null : last.heldOut().rightAnswers(),
        JobNote.appended(null, notes));
  }

  private List<JobNote> notes() {
    List<JobNote> notes =
        new ArrayList<>(coverage.shortfalls().stream().map(JobNote::warning).toList());
    notes.addAll(modelNotes.get());
    options.terms().notes().stream().filter(PlanNote::warns).map(JobNote::of).forEach(notes::add);
    return notes;
  }
}

package io.tributary.coordinator.scheduling;

import com.google.protobuf.ByteString;
import io.tributary.common.algorithm.FoldHook;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.masks.SiteVerifier;
import io.tributary.common.receipts.ReceiptSigner;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Caller;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.WireListener;
import io.tributary.coordinator.job.Pace;
import io.tributary.coordinator.job.RemoteSum;
import io.tributary.coordinator.job.TestData;
import io.tributary.coordinator.job.Timer;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.sites.ConnectedSites;
import io.tributary.coordinator.store.DeletedJobs;
import io.tributary.coordinator.store.EjectedSites;
import io.tributary.coordinator.store.SpoolEncryption;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * A coordinator without sockets, threads and HTTP: the jobs of one home, the sites that are
 * connected, and what may be asked of both. {@code CoordinatorServer} gives it Netty, threads and
 * SQLite; the simulators give it fakes.
 *
 * <pre>
 * core = new CoordinatorCore(home, ledger, limits, pace, options, ports)
 * core.examine()                   fails when a job's files are damaged; changes nothing
 * core.start()                     goes on with RUNNING jobs, then starts QUEUED ones
 * core.listener(site)              a WireListener for each admitted connection of a site
 * core.jobs().submit(job)          a {@link Jobs}: submit, list, show, pause, resume, stop, ended
 * core.idle()                      no job is left to do; fails when the core has failed
 * core.failed()                    completes with the cause when no job can go on
 * core.suspend(reason)             writes down where all stands, tells no site; idle() completes
 * core.fail(cause)                 the owner's executor met a defect
 * </pre>
 *
 * <p>All methods may be called on any thread: each hands over to the owner's executor and returns.
 * A process that dies at any instant loses nothing: a new core on the same home and ledger goes on.
 * The home's directory must exist, and no other core may use it.
 */
public final class CoordinatorCore {
  private final Ports ports;
  private final ConnectedSites connected;
  private final Sites sites;
  private final ServedJobs jobs;
  private final Membership membership;

  /**
   * The world that a coordinator works in.
   *
   * @param owner runs what it is given one by one, in order; its tasks own all state here. When one
   *     of them throws, {@link #fail} must be called.
   * @param timer on the same thread
   * @param disk where files are read and written
   * @param clock for time stamps
   * @param signer signs receipts and log entries
   * @param crash see {@link CrashPoint}
   * @param random of run ids and pseudonym keys: a {@code SecureRandom} but in simulations
   * @param siteVerifier of masked jobs; without one the masks are left out, which only simulated
   *     sites accept
   * @param remote of a simulation on a cluster
   * @param test of a simulation
   * @param foldHook of a simulation
   */
  public record Ports(
      Executor owner,
      Timer timer,
      Executor disk,
      Clock clock,
      ReceiptSigner signer,
      CrashPoint crash,
      RandomGenerator random,
      Optional<SiteVerifier> siteVerifier,
      Optional<RemoteSum> remote,
      Optional<TestData> test,
      Optional<FoldHook> foldHook) {}

  /**
   * What deployments may choose.
   *
   * @param maxRunningJobs most jobs side by side; 1 to 8
   * @param maxQueuedJobs most jobs that wait
   * @param keepSpools whether published rounds' updates, and every model, are kept for {@code log
   *     replay}
   * @param encryption of updates on disk
   * @param discardDamaged whether a committed update that is damaged on disk is given up at start,
   *     so that its site is asked again
   * @param usableDiskBytes bytes that may still be written in the home
   */
  public record Options(
      int maxRunningJobs,
      int maxQueuedJobs,
      boolean keepSpools,
      SpoolEncryption encryption,
      boolean discardDamaged,
      LongSupplier usableDiskBytes) {
    /** One job at a time, nothing kept, all the disk that one asks for. */
    public static final Options DEFAULT =
        new Options(1, 100, false, SpoolEncryption.NONE, false, () -> Long.MAX_VALUE);
  }

  /**
   * Who is there.
   *
   * @param sites names of those that are connected
   * @param bytesReceived on their connections so far, heartbeats too
   */
  public record Presence(List<String> sites, long bytesReceived) {
    /** Copies the list. */
    public Presence {
      sites = List.copyOf(sites);
    }
  }

  /**
   * Puts a coordinator together; nothing happens before {@link #start}.
   *
   * @param home an existing directory; {@code runs/NAME} in it is a job's
   * @param ledger the home's
   */
  public CoordinatorCore(
      Path home, Ledger ledger, WireLimits limits, Pace pace, Options options, Ports ports) {
    this.ports = ports;
    EjectedSites ejected = new EjectedSites(home);
    connected = new ConnectedSites(ejected);
    ClosedJobs closed = new ClosedJobs(ledger, limits, connected, new DeletedJobs(home));
    membership = new Membership(home, ledger, ejected);
    jobs =
        new ServedJobs(home, ledger, limits, pace, options, ports, connected, closed, membership);
    sites = new Sites(ports.owner(), ports.timer(), connected, jobs, closed, ejected, ledger);
  }

  /**
   * Reads the models, accepted updates and keys that the jobs rest on, so that a damaged home is
   * refused before anything in it is changed: {@link #start} would find the same damage later.
   * Fails with a {@link UserErrorException} that says what is damaged. The ledger need not be
   * writable yet.
   */
  public CompletableFuture<Void> examine() {
    return CompletableFuture.completedFuture(null)
        .thenComposeAsync(nothing -> jobs.examine(), ports.owner());
  }

  /** Goes on with every job that has not ended. */
  public void start() {
    ports.owner().execute(jobs::start);
  }

  /**
   * Starts as a coordinator that serves: a job that lacks sites steps aside until they are back,
   * and one that too many sites decline fails at once.
   *
   * @param enrolled gives the sites that may connect; none if they are not known
   */
  public void start(Supplier<Set<SiteName>> enrolled) {
    start(Membership.Mode.SERVING, enrolled);
  }

  /** Names who knows of expired certificates; before {@link #start}. */
  public void readExpiriesFrom(Supplier<Map<SiteName, Instant>> source) {
    membership.readExpiriesFrom(source);
  }

  public void start(Membership.Mode mode, Supplier<Set<SiteName>> enrolled) {
    ports
        .owner()
        .execute(() -> {
          membership.deploy(mode, enrolled);
          jobs.start();
        });
  }

  /** Hears one admitted connection of a site; a new one for each connection. */
  public WireListener listener(SiteName site) {
    return sites.new Listener(site, ByteString.EMPTY, Caller.CAPABILITIES);
  }

  /**
   * Admits a site that has said hello, or refuses it: then it fails with a {@link
   * io.tributary.common.wire.ProtocolException}.
   */
  public CompletableFuture<WireListener> admit(Caller caller) {
    return sites
        .admit(caller)
        .thenApply(in -> sites.new Listener(caller.site(), caller.homeId(), caller.capabilities()));
  }

  /** Names where the states of jobs are written down and told; before {@link #start}. */
  public void auditBy(Audit audit) {
    jobs.audit = audit;
  }

  /** Where sites are seen, ejected and readmitted. */
  public Sites sites() {
    return sites;
  }

  public ServedJobs servedJobs() {
    return jobs;
  }

  /** Who is there now. */
  public CompletableFuture<Presence> presence() {
    return CompletableFuture.supplyAsync(
        () ->
            new Presence(
                connected.names().stream().map(SiteName::value).toList(),
                connected.bytesReceived()),
        ports.owner());
  }

  /** Where jobs are submitted and asked about. */
  public Jobs jobs() {
    return jobs;
  }

  /**
   * Completes when every job has ended, counted from now on, or after {@link #suspend} when nothing
   * runs any more; fails when the core has failed.
   */
  public CompletableFuture<Void> idle() {
    return OwnerThread.ask(ports.owner(), jobs::idle);
  }

  /**
   * Completes with the cause when no job can go on: the ledger cannot be written, an accepted
   * update or model is damaged (a {@link UserErrorException} then says what to do), or a defect.
   * Nothing is lost: the next start goes on.
   */
  public CompletableFuture<Throwable> failed() {
    return jobs.failed;
  }

  /**
   * Stops in order, for a process that is about to end: where every job stands is durable, sites
   * are told nothing, and {@link #idle} completes when all is written. The next start goes on.
   */
  public void suspend(String reason) {
    ports
        .owner()
        .execute(() -> {
          connected.admitNoMore();
          jobs.suspend(reason);
        });
  }

  /** Gives up after a defect in a task of the owner's; nothing in the ledger changes. */
  public void fail(Throwable cause) {
    jobs.fail(cause);
  }
}

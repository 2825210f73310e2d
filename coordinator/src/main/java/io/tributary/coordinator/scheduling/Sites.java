package io.tributary.coordinator.scheduling;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.stated.Submission;
import io.tributary.common.time.Durations;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Caller;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireConnection;
import io.tributary.common.wire.WireListener;
import io.tributary.common.wire.v1.CatalogueRequest;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.LogRequest;
import io.tributary.common.wire.v1.Refusal;
import io.tributary.coordinator.job.JobInbox;
import io.tributary.coordinator.job.Timer;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.NewestMap;
import io.tributary.coordinator.planning.PlanView;
import io.tributary.coordinator.sites.Catalogues;
import io.tributary.coordinator.sites.ConnectedSites;
import io.tributary.coordinator.sites.ReadingBudget;
import io.tributary.coordinator.sites.SiteView;
import io.tributary.coordinator.store.EjectedSites;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sites as the coordinator's other parts see them: decides which may come in, brings what they
 * send to the job that it is about, and ejects and readmits them for the operator. All that other
 * classes call may be called on any thread; all else is confined to the owner's.
 */
public final class Sites {
  private static final Logger LOG = LoggerFactory.getLogger(Sites.class);

  /** The longest that {@link #plan} takes. */
  public static final long PLAN_MILLIS = 2 * SiteSurvey.ANSWER_MILLIS;

  /** A site that breaks the protocol so often gets no tasks, so that no round waits for it ... */
  static final int MAX_VIOLATIONS = 3;

  /** ... until one of its connections has lasted so long. */
  static final long PROBATION_MILLIS = 30_000;

  private final Map<SiteName, Long> lastHeardMillis =
      new NewestMap<>(LogEntry.MAX_SITES); // of those that left
  private final Map<SiteName, Integer> violations = new HashMap<>();
  private final Map<SiteName, Runnable> probations = new HashMap<>(); // each cancels its timer
  private final Executor owner;
  private final Timer timer;
  private final ConnectedSites connected;
  private final ActiveJobs jobs;
  private final QueuedPlans plans;
  private final JobIntake intake;
  private final SiteRemarks remarks;
  private final Function<String, Path> models;
  private final ClosedJobs closed;
  private final EjectedSites ejected;
  private final Ledger ledger;
  private final ReleaseReminders reminders;
  private final ReadingBudget reading = new ReadingBudget();
  private final Catalogues catalogues = new Catalogues();

  public Sites(
      Executor owner,
      Timer timer,
      ConnectedSites connected,
      ServedJobs jobs,
      ClosedJobs closed,
      EjectedSites ejected,
      Ledger ledger) {
    this.owner = owner;
    this.timer = timer;
    this.connected = connected;
    this.jobs = jobs.active();
    this.plans = jobs.plans;
    this.intake = jobs.intake;
    this.remarks = jobs.remarks;
    this.models = jobs::models;
    this.closed = closed;
    this.ejected = ejected;
    this.ledger = ledger;
    this.reminders = new ReleaseReminders(ledger);
  }

  public Catalogues catalogues() {
    return catalogues;
  }

  // ---- who may come in ----

  /** Completes when the site may open its connection; fails with a {@link ProtocolException}. */
  public CompletableFuture<Void> admit(Caller caller) {
    return OwnerThread.ask(owner, () -> connected.makeRoom(caller, timer));
  }

  /** How long ago a site was heard. */
  public record LastWord(boolean connected, long seconds) {}

  /** Of every site that this process has seen, by name. */
  public CompletableFuture<SortedMap<String, LastWord>> lastWords() {
    return ask(() -> {
      SortedMap<String, LastWord> words = new TreeMap<>();
      lastHeardMillis.forEach((site, at) ->
          words.put(site.value(), new LastWord(false, (timer.nowMillis() - at) / 1_000)));
      connected
          .names()
          .forEach(site ->
              words.put(site.value(), new LastWord(true, connected.silentMillis(site) / 1_000)));
      return words;
    });
  }

  /** Every site that is connected or ejected, by name. */
  public CompletableFuture<List<SiteView>> list() {
    return ask(() -> {
      SortedSet<SiteName> all = connected.names();
      all.addAll(ejected.names());
      return all.stream().map(this::view).toList();
    });
  }

  /** Refuses a site from now on; what it works on is given up, what was accepted of it stays. */
  public CompletableFuture<SiteView> eject(SiteName site) {
    return ask(() -> {
      ejected.eject(site);
      SiteView view = view(site);
      expel(site);
      if (view.connected()) {
        return view;
      }
      Set<SiteName> known = connected.names();
      known.addAll(ledger.sites());
      return SiteView.ejectedAway(site, known, ejected);
    });
  }

  /** Gives up the task of a site whose key is revoked, so that no round waits for its return. */
  public void revoked(SiteName site) {
    owner.execute(() -> {
      jobs.membership().refresh();
      expel(site);
    });
  }

  /** Lets an ejected site connect again; fails when it is not ejected. */
  public CompletableFuture<SiteView> readmit(SiteName site) {
    return ask(() -> {
      ejected.readmit(site);
      return view(site);
    });
  }

  private <T> CompletableFuture<T> ask(Supplier<T> question) {
    return OwnerThread.ask(owner, () -> CompletableFuture.completedFuture(question.get()));
  }

  private SiteView view(SiteName site) {
    String address = connected.addressOf(site).orElse(null);
    return new SiteView(site.value(), address != null, ejected.contains(site), address);
  }

  /** Ends the task and the connection of a site that may take no part any more. */
  private void expel(SiteName site) {
    giveUpTasks(site);
    connected.expel(site);
    catalogues.remove(site);
    jobs.capable(site, List.of()); // no job waits for its steward any more
    jobs.disconnected(site);
    plans.sitesChanged();
  }

  private void giveUpTasks(SiteName site) {
    // A job that goes on at once may ask this very site for the next thing: so again and again.
    for (Optional<TaskId> task = jobs.taskOf(site); task.isPresent(); task = jobs.taskOf(site)) {
      ActiveJob job = jobs.find(task.get().runId()).orElseThrow(); // one that leaves has no lease
      job.runner().inbox().siteEjected(site);
      job.ended(site, task.get());
    }
  }

  // ---- who could take part ----

  /** Plans a job with the sites that are here now; nothing is trained or kept. */
  public CompletableFuture<PlanView> plan(Submission job, boolean asksStewards) {
    return OwnerThread.ask(
        owner,
        () ->
            plans
                .survey
                .preview(intake.completed(job), asksStewards)
                .thenApply(plan -> PlanView.of(plan, job)));
  }

  /**
   * Fails if so many sites decline a new job for good that it cannot reach its quorum. Any other
   * trouble is left to the submission, which also tells a repeated one that its name is taken.
   */
  public CompletableFuture<Void> requireTakers(Submission job) {
    return OwnerThread.<PlanView>ask(
            owner,
            () ->
                ledger.jobNamed(job.job().name()).isPresent()
                    ? CompletableFuture.completedFuture(null)
                    : plan(job, false))
        .handle((plan, trouble) -> plan == null ? null : plan.refusal())
        .thenAccept(refusal -> {
          if (refusal != null) {
            throw UserErrorException.refused(refusal);
          }
        });
  }

  // ---- what sites do ----

  /**
   * One site's connection as the wire sees it: hands messages to the owner's thread and chunks to
   * the spool, and keeps both within the {@link ReadingBudget}.
   */
  public final class Listener implements WireListener {
    private final SiteName site;
    private final ByteString homeId;
    private final List<String> capabilities;
    private ReadingBudget.Share waiting; // set in opened, before anything else is called

    public Listener(SiteName site, ByteString homeId, List<String> capabilities) {
      this.capabilities = capabilities;
      this.site = site;
      this.homeId = homeId;
    }

    @Override
    public void opened(WireConnection connection) {
      waiting = reading.new Share(connection);
      LOG.info("site={} connected from {}", site, connection.remoteAddress());
      owner.execute(() -> joined(site, homeId, capabilities, connection));
    }

    @Override
    public void control(WireConnection connection, Envelope message) {
      int bytes = message.getSerializedSize();
      waiting.enter(bytes);
      owner.execute(() -> {
        try {
          received(site, connection, message);
        } finally {
          waiting.leave(bytes);
        }
      });
    }

    @Override
    public void chunk(WireConnection connection, TaskId task, int index, ByteBuf data) {
      int bytes = data.readableBytes();
      waiting.enter(bytes);
      var unused =
          spool(site, task, index, data)
              .whenComplete((nothing, failure) -> {
                waiting.leave(bytes);
                if (failure != null) {
                  closeFor(connection, task, failure);
                }
              });
    }

    private void closeFor(WireConnection connection, TaskId task, Throwable failure) {
      Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
      LOG.warn("task={} site={} chunk not taken: {}", task, site, cause.toString());
      if (cause instanceof ProtocolException broken) {
        connection.close(
            Refusal.newBuilder().setCode(broken.code()).setReason(broken.getMessage()).build());
      } else {
        connection.close("the chunk could not be spooled"); // the site resumes when it is back
      }
    }

    @Override
    public void closed(WireConnection connection, String reason) {
      LOG.info("site={} disconnected: {}", site, reason);
      boolean broke = connection.brokeProtocol();
      owner.execute(() -> left(site, connection, broke));
    }
  }

  private void joined(
      SiteName site, ByteString homeId, List<String> capabilities, WireConnection connection) {
    if (connected.opened(site, homeId, connection)) {
      jobs.disconnected(site);
    }
    if (connected.isCurrent(site, connection)) {
      if (capabilities.contains(Caller.PRIVATE_RELEASES)) {
        reminders.of(site).forEach(releases -> connected.send(site, releases));
      }
      for (Envelope entry : closed.newestEntries()) { // before a job's end, which may end a site
        JobSpec job = ledger.job(entry.getLogEntries().getRunId()).orElseThrow().spec();
        if (ValidationJob.trainsAt(job, site.value())) {
          boolean unusedSent = connected.send(site, entry);
        }
      }
      if (jobs.count() == 0 && !plans.holdsAny()) {
        // otherwise it is not done here, and is told of that job's end
        closed.connected(site);
      }
      catalogues.remove(site);
      if (capabilities.contains(Caller.ANSWERS)) {
        plans.survey.expectLimits(site);
        connected.send(
            site,
            Envelope.newBuilder()
                .setCatalogueRequest(CatalogueRequest.getDefaultInstance())
                .build());
      }
      jobs.capable(site, capabilities);
      boolean trusted = violations.getOrDefault(site, 0) < MAX_VIOLATIONS;
      if (trusted) {
        jobs.connected(site);
      }
      jobs.membership().keepVersion(site, jobs.membership().version(site));
      plans.sitesChanged();
      if (violations.containsKey(site)) {
        Runnable passed =
            () -> {
              if (connected.isCurrent(site, connection)) {
                violations.remove(site);
                if (!trusted) {
                  jobs.connected(site);
                }
              }
            };
        Optional.ofNullable(
                probations.put(site, timer.schedule(timer.nowMillis() + PROBATION_MILLIS, passed)))
            .ifPresent(Runnable::run);
      }
    }
  }

  private void left(SiteName site, WireConnection connection, boolean brokeProtocol) {
    lastHeardMillis.put(site, timer.nowMillis() - connection.silentMillis());
    if (connected.closed(site, connection)) {
      jobs.disconnected(site);
    }
    if (brokeProtocol && violations.merge(site, 1, Integer::sum) >= MAX_VIOLATIONS) {
      LOG.warn(
          "site={} keeps breaking the protocol: it gets no task until a connection has lasted {}",
          site,
          Durations.ofMillis(PROBATION_MILLIS));
      if (connected.addressOf(site).isEmpty()) {
        giveUpTasks(site);
      }
    }
  }

  private void received(SiteName site, WireConnection connection, Envelope message) {
    if (!connected.isCurrent(site, connection) || connected.admitsNoMore()) {
      return; // to a process that is about to end nothing is late: the next one answers
    }
    jobs.settle(); // what timers and disk work have changed is told before what a site says
    try {
      if (message.hasLogRequest()) {
        entries(site, message);
      } else if (message.hasOpenAnswer()) {
        jobs.find(TaskId.fromProto(message.getOpenAnswer().getKey()).runId())
            .ifPresent(job -> job.runner().inbox().memberAnswered(site, message.getOpenAnswer()));
      } else if (message.hasBaseRequest()) {
        jobs.baseAsked(site, message.getBaseRequest());
      } else if (message.hasConsent()) {
        jobs.find(message.getConsent().getRunId())
            .ifPresent(job -> job.consent().answered(site, message.getConsent()));
      } else if (message.hasCatalogue()) {
        if (!message.getCatalogue().getReading()) {
          catalogues.put(
              site, message.getCatalogue().toBuilder().clearRemarks().clearLimits().build());
        }
        plans.survey.told(site, message.getCatalogue());
        remarks.heard(site, message.getCatalogue().getRemarksList());
      } else if (message.hasCheckAnswer()) {
        plans.survey.answered(site, message.getCheckAnswer());
      } else if (message.hasModelRequest()) {
        closed
            .model(site, message.getModelRequest(), models)
            .ifPresent(piece -> connected.send(site, piece));
      } else {
        ofTask(site, JobInbox.taskOf(message), message);
      }
      jobs.settle();
    } catch (ProtocolException e) {
      LOG.warn("site={} broke the protocol: {}", site, e.getMessage());
      connected.refuse(site, e.code(), e.getMessage());
    }
  }

  private void ofTask(SiteName site, TaskId task, Envelope message) {
    Optional<ActiveJob> job = jobs.find(task.runId());
    if (job.isEmpty()) {
      closed.outcome(site, task).ifPresent(outcome -> connected.send(site, outcome));
      return;
    }
    if (job.get().runner().done().isDone() && closed.goesOn(task.runId())) {
      return; // its runner has given up, and would take what it does not know for late
    }
    if (message.hasTaskAnswer()) {
      job.get().consent().taskAnswered(site, task, message.getTaskAnswer());
      if (message.getTaskAnswer().hasRefused() && job.get().isDeclinedBy(site)) {
        return; // its task has ended with the decline
      }
    }
    job.get().runner().inbox().received(site, message);
    if (message.hasTaskAnswer() && message.getTaskAnswer().hasRefused()) {
      job.get().ended(site, task); // the job tells the site nothing more about it
    }
  }

  private void entries(SiteName site, Envelope message) {
    LogRequest request = message.getLogRequest();
    closed.receipts(site, request).forEach(receipt -> connected.send(site, receipt));
    Optional<ActiveJob> job = jobs.find(request.getRunId());
    if (job.isPresent()) {
      job.get().runner().inbox().received(site, message);
    } else {
      closed.entries(request).ifPresent(found -> connected.send(site, found));
    }
  }

  /** Spools a chunk; on any thread. One of a job that is not worked on is ignored. */
  private CompletableFuture<Void> spool(SiteName site, TaskId task, int index, ByteBuf data) {
    return jobs.uploads(task.runId())
        .map(uploads -> uploads.chunk(site, task, index, data))
        .orElseGet(() -> CompletableFuture.completedFuture(null));
  }
}

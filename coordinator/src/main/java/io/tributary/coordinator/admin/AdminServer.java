package io.tributary.coordinator.admin;

import io.tributary.common.access.Accounts;
import io.tributary.common.access.CertifiedPeople;
import io.tributary.common.access.Role;
import io.tributary.common.access.Visitor;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ShownState;
import io.tributary.common.page.Metrics;
import io.tributary.common.page.PageServer;
import io.tributary.common.page.PageServer.Answer;
import io.tributary.common.page.Refusals;
import io.tributary.common.page.Route;
import io.tributary.common.page.Routes;
import io.tributary.common.page.Sheet;
import io.tributary.common.page.StudySubject;
import io.tributary.common.stated.Submission;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.wire.AdminHttp;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.NewestMap;
import io.tributary.coordinator.page.ComparedJobs;
import io.tributary.coordinator.page.JobOverview;
import io.tributary.coordinator.page.LiveSheet;
import io.tributary.coordinator.page.ModelFacts;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.results.RunResult;
import io.tributary.coordinator.scheduling.Jobs;
import io.tributary.coordinator.scheduling.ServedJobs;
import io.tributary.coordinator.scheduling.Sites;
import io.tributary.coordinator.views.JobHistories;
import io.tributary.coordinator.views.JobViews;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A coordinator for people: the subject of its {@link PageServer}, and the {@link AdminApi} by
 * certificate on the sites' port.
 */
public final class AdminServer implements StudySubject, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AdminServer.class);
  private static final int REMOTE_THREADS = 4;
  private static final int MAX_WAITING = 16;

  /** What the coordinator has written down, and where. */
  public record Books(
      Audit audit, Ledger ledger, Path home, Path authority, CertifiedPeople people) {}

  /** Jobs whose sheets are remembered: each open tab may show another. */
  private static final int MAX_SHEETS = 24;

  private final Jobs jobs;
  private final Books books;
  private final JobViews views;
  private final AwaitedUploads awaited = new AwaitedUploads();
  private final StudyRules studyRules;
  private final List<Route> pageRoutes;
  private final List<Route> api;
  private final ExecutorService remote =
      new ThreadPoolExecutor(
          REMOTE_THREADS,
          REMOTE_THREADS,
          0,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(MAX_WAITING));
  private final Sites sites;
  private final Function<String, LiveSheet> newSheet;
  private final BooleanSupplier ready;
  private final Map<String, LiveSheet> sheets = new NewestMap<>(MAX_SHEETS);
  private final Map<String, List<Sheet.Section>> models = new NewestMap<>(MAX_SHEETS);
  private final Map<JobView, JobStatus> resting =
      Collections.synchronizedMap(new NewestMap<>(MAX_SHEETS));

  public AdminServer(
      Jobs jobs,
      BiFunction<Submission, String, CompletableFuture<JobView>> submit,
      Sites sites,
      Function<String, LiveSheet> newSheet,
      BooleanSupplier ready,
      Books books) {
    this.books = books;
    this.views = new JobViews(books.ledger(), books.home(), JobRow::shownState);
    this.studyRules = new StudyRules(books.ledger(), books.home());
    this.api = new ArrayList<>(new AdminApi(jobs, submit, sites, books, awaited).routes());
    this.pageRoutes = new ArrayList<>(api);
    this.jobs = jobs;
    this.sites = sites;
    this.newSheet = newSheet;
    this.ready = ready;
    pageRoutes.addAll(overviewRoutes());
  }

  /** Their answers name sites, so they are not for stewards. */
  private List<Route> overviewRoutes() {
    Role[] watchers = {Role.OPERATOR, Role.AUDITOR, Role.VIEWER};
    JobOverview overview = new JobOverview(books.ledger(), this::status);
    Map<Set<String>, JobOverview> limited =
        Collections.synchronizedMap(new NewestMap<>(MAX_SHEETS));
    Function<Visitor, JobOverview> overviewOf =
        visitor ->
            visitor.studies() == null
                ? overview
                : limited.computeIfAbsent(
                    visitor.studies(), any -> new JobOverview(books.ledger(), this::status));
    ComparedJobs comparison = new ComparedJobs(books.ledger());
    return List.of(
        Route.look(
            "/v1/overview/N",
            call ->
                Answer.of(
                    200,
                    overviewOf.apply(call.visitor()).since(call.number(), jobsOf(call.visitor()))),
            watchers),
        Route.look(
            "/v1/comparison/NAME",
            call ->
                Answer.of(
                    200,
                    comparison
                        .of(List.of(call.name().split(",", -1)), jobsOf(call.visitor()))
                        .stream()
                        .map(Sheet.Section::html)
                        .toList()),
            watchers));
  }

  @Override
  public boolean isReady() {
    return ready.getAsBoolean() && PageServer.soon(sites.lastWords()) != null;
  }

  private List<JobView> jobsOf(Visitor visitor) {
    return AdminApi.seenBy(visitor, PageServer.soon(jobs.list()));
  }

  @Override
  public Sheet sheetFor(Visitor visitor, String wanted) {
    return visitor.site() == null
        ? sheetAmong(jobsOf(visitor), wanted)
        : stewardsSheet(jobsOf(visitor), visitor.site(), wanted);
  }

  @Override
  public Sheet sheet(String wanted) {
    return sheetAmong(PageServer.soon(jobs.list()), wanted);
  }

  private Sheet sheetAmong(List<JobView> all, String wanted) {
    var words = sites.lastWords();
    return all.stream()
        .filter(job -> job.job().equals(wanted))
        .findFirst()
        .or(() -> wanted.isEmpty() ? watched(all).stream().findFirst() : Optional.empty())
        .map(job -> sheet(job, all, PageServer.soon(words)))
        .orElseGet(() ->
            wanted.isEmpty()
                ? LiveSheet.withoutJobs(PageServer.soon(words))
                : LiveSheet.unknown(wanted));
  }

  private Sheet sheet(JobView job, List<JobView> all, SortedMap<String, Sites.LastWord> words) {
    // A job may take other defaults until it has its first model.
    String key = job.runId() + (job.modelDigest() == null ? " " + job.state() : "");
    JobStatus status = status(job);
    JobDetails details =
        books
            .ledger()
            .job(job.runId())
            .map(row -> views.details(row, job, status))
            .orElseGet(
                () -> new JobDetails(job, status, List.of(), List.of(), null, List.of(), null));
    return sheets
        .computeIfAbsent(key, any -> newSheet.apply(job.job()))
        .live(
            details, all, words, models.computeIfAbsent(key + job.state(), any -> modelFacts(job)));
  }

  private List<Sheet.Section> modelFacts(JobView job) {
    return books
        .ledger()
        .job(job.runId())
        .map(row -> ModelFacts.of(new JobHistories(books.ledger(), books.home()), row))
        .orElse(List.of());
  }

  /** The jobs that run, or else the newest. */
  private static List<JobView> watched(List<JobView> all) {
    List<JobView> running = all.stream().filter(job -> JobViews.state(job).isUnderWay()).toList();
    return running.isEmpty() ? all.subList(Math.max(0, all.size() - 1), all.size()) : running;
  }

  /** That of a job at rest is read from the ledger, so only once. */
  private JobStatus status(JobView job) {
    Function<JobView, JobStatus> ask = any -> PageServer.soon(jobs.show(job.job())).status();
    if (!JobViews.state(job).isUnderWay()) {
      return resting.computeIfAbsent(job, ask);
    }
    JobStatus first = PageServer.soon(jobs.status()); // from memory; most often the only job
    return first.job().equals(job.job()) ? first : ask.apply(job);
  }

  @Override
  public void measure(Metrics into, boolean siteNames) {
    measure(PageServer.soon(jobs.list()), into, siteNames);
  }

  @Override
  public void measureFor(Visitor visitor, Metrics into, boolean siteNames) {
    measure(jobsOf(visitor), into, siteNames);
  }

  private void measure(List<JobView> all, Metrics into, boolean siteNames) {
    SortedMap<String, Sites.LastWord> words = PageServer.soon(sites.lastWords());
    for (ShownState state : Stream.of(JobState.values()).map(JobState::shown).distinct().toList()) {
      into.gauge(
          "jobs",
          "Jobs in each state",
          all.stream().filter(job -> ShownState.of(job.state()) == state).count(),
          "state",
          state.toString());
    }
    into.gauge(
        "connected.sites",
        "Sites that are connected",
        words.values().stream().filter(Sites.LastWord::connected).count());
    if (siteNames) {
      words.forEach((site, word) ->
          into.gauge(
              "site.silence.seconds", "Since a site was last seen", word.seconds(), "site", site));
    }
    for (JobView job : watched(all)) {
      JobStatus status = status(job);
      String[] run = {"run", job.runId()}; // Prometheus has the label job for itself
      into.gauge("published.rounds", "Rounds that are done", job.round(), run);
      into.gauge("planned.rounds", "Rounds of the job", job.rounds(), run);
      into.counter("received.bytes", "From sites", status.bytesUp(), run);
      into.counter("sent.bytes", "To sites", status.bytesDown(), run);
      status.history().stream()
          .filter(record -> !record.outcome().equals("aborted"))
          .reduce((earlier, later) -> later)
          .ifPresent(last -> {
            into.gauge("round.duration.seconds", "Of the last round", last.seconds(), run);
            into.gauge(
                "round.overhead.seconds",
                "Of the last round, while no site worked",
                last.overheadSeconds(),
                run);
            into.gauge(
                "round.dropped.sites",
                "Asked in the last round, but not in its model",
                last.sites().size()
                    - last.sites().stream().filter(site -> site.state().equals("folded")).count(),
                run);
            into.gauge(
                "held.out.loss",
                "Of the last round: nats, or the squared error of a scaled number",
                RunResult.gaugedLoss(last, () -> PageServer.soon(jobs.spec(job.job()))),
                run);
          });
    }
  }

  /** The jobs and their text, as {@code GET /v1/jobs} gives them to a steward. */
  @Override
  public Sheet stewardsSheet(String site, String wanted) {
    return stewardsSheet(PageServer.soon(jobs.list()), site, wanted);
  }

  private Sheet stewardsSheet(List<JobView> all, String site, String wanted) {
    List<Sheet.Section> sections = new ArrayList<>();
    sections.add(
        new Sheet.Head(
            "Jobs of the federation",
            Sheet.Cell.of("Approve or refuse them on the page of site " + site + "."),
            List.of(),
            Map.of()));
    sections.add(
        new Sheet.Table(
            "Jobs",
            List.of("job", "state", "rounds"),
            all.stream()
                .map(job ->
                    Sheet.row(
                        Sheet.Cell.of(job.job(), Sheet.Look.JOB),
                        JobViews.stateName(job),
                        job.progress()))
                .toList()));
    if (all.stream().anyMatch(job -> job.job().equals(wanted))) {
      JobSpec job = PageServer.soon(jobs.spec(wanted));
      sections.add(
          1,
          excludes(job, site)
              ? new Sheet.Prose(
                  "Job " + wanted, Sheet.Look.PLAIN, List.of("This job is for other sites."))
              : new Sheet.Text("Job " + wanted, ConfigReader.toYaml(job)));
    }
    return new Sheet(sections);
  }

  /**
   * Adds the routes that fetch and delete jobs, before the page starts.
   *
   * @param releaseExports is given a job's name before its deletion, and may refuse
   */
  public void addHousekeeping(ServedJobs served, Consumer<String> releaseExports) {
    List<Route> routes = new HousekeepingApi(served, books, awaited, releaseExports).routes();
    api.addAll(routes);
    pageRoutes.addAll(routes);
  }

  /**
   * The text of such a job names other sites and their columns, so this site's steward may not read
   * it.
   */
  static boolean excludes(JobSpec job, String site) {
    return job.sites() != null && !job.sites().contains(site);
  }

  /** Adds routes of the page alone, before it starts. */
  public void add(List<Route> routes) {
    pageRoutes.addAll(routes);
  }

  @Override
  public List<Route> routes() {
    return studyRules.appliedTo(pageRoutes);
  }

  @Override
  public Role tokenRole() {
    return Role.OPERATOR;
  }

  @Override
  public Optional<String> objection(Accounts.Account account) {
    return books.people().objection(account);
  }

  @Override
  public Audit audit() {
    return books.audit();
  }

  @Override
  public void close() {
    remote.shutdown();
  }

  /** Answers on the sites' port. Only persons get a thread. */
  public CompletableFuture<Answer> remote(AdminHttp.Request request) {
    try {
      if (!(request.peer() instanceof PeerIdentity.Person person)) {
        String site =
            request.peer() instanceof PeerIdentity.Site known ? known.name().value() : null;
        return refusal(
            request,
            site == null ? "stranger" : "site " + site,
            site,
            "the admin API needs the certificate of an operator, a steward or an auditor");
      }
      return books
          .people()
          .objection(person)
          .map(reason -> refusal(request, person.toString(), person.site(), reason))
          .orElseGet(() -> CompletableFuture.supplyAsync(() -> answer(person, request), remote));
    } catch (RejectedExecutionException | UserErrorException e) { // or the register cannot be read
      return CompletableFuture.completedFuture(AdminApi.busy());
    }
  }

  private CompletableFuture<Answer> refusal(
      AdminHttp.Request request, String who, String site, String reason) {
    return CompletableFuture.completedFuture(
        Refusals.ofOutsider(
            audit(),
            who,
            site,
            request.address(),
            request.method() + " " + request.path(),
            request.peer() == null ? 401 : 403,
            reason));
  }

  private Answer answer(PeerIdentity.Person person, AdminHttp.Request request) {
    // Only a certificate buys a link: a pass that did could renew itself for ever.
    List<Route> routes = new ArrayList<>(api);
    routes.add(
        Route.action(
            "/v1/links",
            call -> Answer.of(200, PageServer.link(books.home(), books.people().code(person))),
            Role.OPERATOR,
            Role.AUDITOR,
            Role.STEWARD));
    try {
      return (Answer)
          new Routes(studyRules.appliedTo(routes), audit())
              .answer(
                  Visitor.of(person, request.address()),
                  request.method(),
                  request.path(),
                  request.body()::toByteArray);
    } catch (IOException | RuntimeException e) {
      LOG.warn("{} gets no answer: {}", person, e.toString());
      return AdminApi.busy();
    }
  }
}

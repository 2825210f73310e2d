package io.tributary.client.page;

import static io.tributary.common.page.Sheet.facts;
import static io.tributary.common.page.Sheet.row;

import io.tributary.client.AgentOptions;
import io.tributary.client.SiteConfig;
import io.tributary.client.agent.ClientCore;
import io.tributary.client.config.DatasetNames;
import io.tributary.client.config.SiteDatasets;
import io.tributary.client.consent.ApprovalFiles;
import io.tributary.client.consent.Approvals;
import io.tributary.client.consent.LabelFiles;
import io.tributary.client.data.DataSource;
import io.tributary.client.explain.ReviewOpening;
import io.tributary.client.explain.UpdateExplanation;
import io.tributary.client.history.JobHistory;
import io.tributary.client.history.JobRecord;
import io.tributary.client.history.SiteStanding;
import io.tributary.client.home.SiteHome;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.client.storage.ClientStorage;
import io.tributary.client.storage.HomeStorage;
import io.tributary.client.task.ClientStatus;
import io.tributary.client.task.ClientTasks;
import io.tributary.client.train.LocalTrainer;
import io.tributary.common.access.Role;
import io.tributary.common.audit.Audit;
import io.tributary.common.page.Metrics;
import io.tributary.common.page.PageServer;
import io.tributary.common.page.Route;
import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.page.Sheet.Look;
import io.tributary.common.receipts.LogChain;
import io.tributary.common.tls.SiteName;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/** What a site's steward sees. All but its first line comes from the site's files. */
public final class SitePage implements PageServer.Subject {
  /** The first reading of a log verifies its signatures, and the site waits meanwhile. */
  private static final int MAX_LOGS = 5;

  private final SiteConfig config;
  private final SiteDatasets datasets;
  private final ClientCore core;
  private final AgentThread agent;
  private final Audit audit;
  private final JobHistory history;
  private final JobReviews reviews;
  private final SiteName site;
  private final Supplier<Instant> certificateEnd;

  /** Reads the client's state on the thread that owns it. */
  public interface AgentThread {
    <T> CompletableFuture<T> look(BiFunction<ClientTasks, ClientStorage, T> at);
  }

  public SitePage(
      SiteConfig config,
      ClientCore core,
      AgentThread agent,
      SiteName site,
      Supplier<Instant> certificateEnd,
      Audit audit,
      LocalTrainer trainer,
      AgentOptions options) {
    ApprovalFiles approvals = new ApprovalFiles(config.homePath(), audit);
    this.history = new JobHistory(config, new Approvals(approvals));
    this.reviews =
        new JobReviews(
            approvals,
            new LabelFiles(config.homePath(), audit),
            history,
            this::account,
            job -> UpdateExplanation.ofRunning(config, trainer, job, options));
    this.audit = audit;
    this.config = config;
    this.datasets = config.offeredDatasets();
    this.core = core;
    this.agent = agent;
    this.site = site;
    this.certificateEnd = certificateEnd;
  }

  @Override
  public Audit audit() {
    return audit;
  }

  /** The home's user can decide by commands too. The tokens only look. */
  @Override
  public Role ownerRole() {
    return Role.STEWARD;
  }

  @Override
  public List<Route> routes() {
    return reviews.routes();
  }

  private SpendAccount account() {
    return PageServer.soon(agent.look((tasks, storage) -> storage.account(site)));
  }

  @Override
  public boolean isReady() {
    return PageServer.soon(agent.look((tasks, storage) -> tasks.isConnected()));
  }

  @Override
  public Sheet sheet(String job) {
    SpendAccount account = account();
    List<JobRecord> jobs = history.list(account);
    List<Sheet.Section> sections = new ArrayList<>();
    sections.add(
        new Sheet.Head("Site " + site, doing(), List.of(), SiteStanding.facts(account, jobs)));
    history
        .damage()
        .ifPresent(why -> sections.add(new Sheet.Prose("Damaged audit", Look.BAD, List.of(why))));
    List<String> lacking = account.lackingClasses().warnings();
    if (!lacking.isEmpty()) {
      sections.add(new Sheet.Prose("Labels that a private job lacks", Look.WARN, lacking));
    }
    sections.addAll(List.of(new Sheet.Tab("Jobs"), JobTable.of(jobs), new Sheet.Tab("Models")));
    sections.addAll(FinishedSections.of(SiteHome.at(config.homePath())));
    sections.addAll(
        List.of(
            new Sheet.Tab("Settings"),
            new Sheet.Facts(
                "Connection",
                facts(
                    "coordinator",
                    config.coordinator().route(),
                    "certificate until",
                    certificateEnd.get())),
            datasetTable(account),
            new Sheet.Prose(
                "What this site tells whatever the job is", Look.PLAIN, ReviewOpening.ofAnyJob()),
            new Sheet.Tab("Audit"),
            PageServer.soon(agent.look((tasks, storage) -> logTable((HomeStorage) storage))),
            spendingTable(account)));
    return new Sheet(sections);
  }

  private Cell doing() {
    ClientStatus status = PageServer.soon(core.status());
    String doing =
        switch (status.doing()) {
          case CONNECTING -> "Not connected: it keeps trying";
          case WAITING -> "Connected, waits for a task";
          default ->
              (status.headExchange() > 0
                      ? "Fitting the head, exchange " + status.headExchange()
                      : "Round " + status.round())
                  + ", "
                  + status.doing().name().toLowerCase(Locale.ROOT);
        };
    return new Cell(doing, isReady() ? Look.PLAIN : Look.BAD, status.done(), status.total());
  }

  private static Sheet.Table logTable(HomeStorage storage) {
    List<List<Object>> rows = new ArrayList<>();
    try {
      for (String run : storage.receipts().newestRounds(MAX_LOGS).keySet()) {
        LogChain chain = storage.log().chain(run);
        rows.add(
            row(
                run,
                storage.hasForked(run)
                    ? Cell.of("THE COORDINATOR HAS SIGNED TWO HISTORIES", Look.BAD)
                    : chain
                        .last()
                        .map(entry ->
                            Cell.of("verified up to log entry " + entry.sequence(), Look.GOOD))
                        .orElse(null),
                chain.last().map(any -> Cell.hash(chain.headHash().hex())).orElse(null)));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new Sheet.Table(
        rows.size() < MAX_LOGS
            ? "Signed logs"
            : "Signed logs of the newest %d jobs; tributary client receipts checks all"
                .formatted(MAX_LOGS),
        List.of("run", "signatures and chain, when first read", "hash, to compare by telephone"),
        rows);
  }

  private Sheet.Table spendingTable(SpendAccount account) {
    return new Sheet.Table(
        "Privacy spent",
        List.of("run", "updates", "evaluations", "missing rounds", "epsilon"),
        datasets.byName().keySet().stream()
            .flatMap(name -> account.statement(name).runs().stream())
            .distinct()
            .map(run ->
                row(
                    run.run(),
                    run.updates(),
                    run.evaluations(),
                    run.missingRounds(),
                    run.epsilon()))
            .toList());
  }

  private Sheet.Table datasetTable(SpendAccount account) {
    List<List<Object>> rows = new ArrayList<>();
    datasets
        .byName()
        .forEach((name, entry) -> {
          SpendAccount.Statement budget = account.statement(name);
          rows.add(
              row(
                  name.equals(DatasetNames.DEFAULT) ? "(default)" : name,
                  Optional.ofNullable(entry.source())
                      .map(DataSource::path)
                      .orElse("read by its trainers"),
                  entry.policy().approval().toString(),
                  datasets.listed().containsKey(name) ? "yes" : "no",
                  budget.budget() == null
                      ? "none; epsilon " + Sheet.number(budget.spent()) + " spent"
                      : "%s: epsilon %s of %s spent"
                          .formatted(
                              entry.ownBudget() == null ? "the site's" : "its own",
                              Sheet.number(budget.spent()),
                              Sheet.number(budget.budget()))));
        });
    return new Sheet.Table(
        "Data sets",
        List.of("name", "path", "approval", "listed at the coordinator", "privacy budget"),
        rows);
  }

  @Override
  public void measure(Metrics into, boolean siteNames) {
    String[] labels = siteNames ? new String[] {"site", site.value()} : new String[0];
    ClientStatus status = PageServer.soon(core.status());
    SpendAccount account = account();
    SpendAccount.Statement budget = account.statement(account.mostSpentDataset());
    into.gauge("client.connections", "1 while it is connected", isReady() ? 1 : 0, labels);
    into.gauge(
        "client.task.progress.ratio",
        "Of the task at hand",
        (double) status.done() / Math.max(1, status.total()),
        labels);
    into.counter("client.received.bytes", "On this connection", status.bytesReceived(), labels);
    into.counter("client.sent.bytes", "On this connection", status.bytesSent(), labels);
    into.gauge("client.spent.epsilon", "By all private jobs", budget.spent(), labels);
    into.gauge("client.budget.epsilon", "Of this site", budget.budget(), labels);
    into.gauge(
        "client.certificate.expiry.timestamp.seconds",
        "When the certificate ends",
        certificateEnd.get().getEpochSecond(),
        labels);
  }
}

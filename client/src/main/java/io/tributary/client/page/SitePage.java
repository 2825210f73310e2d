package io.tributary.client.page;

import static io.tributary.common.page.Sheet.facts;
import static io.tributary.common.page.Sheet.row;

import io.tributary.client.AgentOptions;
import io.tributary.client.SiteConfig;
import io.tributary.client.agent.ClientCore;
import io.tributary.client.config.DatasetNames;
import io.tributary.client.config.MetricNames;
import io.tributary.client.config.SiteDatasets;
import io.tributary.client.consent.ApprovalFiles;
import io.tributary.client.consent.LabelFiles;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.client.data.DataSource;
import io.tributary.client.explain.ReviewOpening;
import io.tributary.client.explain.UpdateExplanation;
import io.tributary.client.home.SiteHome;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.client.storage.ClientStorage;
import io.tributary.client.storage.HomeStorage;
import io.tributary.client.task.ClientStatus;
import io.tributary.client.task.ClientTasks;
import io.tributary.client.terms.PrivateTerms;
import io.tributary.client.terms.UpdateTerms;
import io.tributary.client.train.LocalTrainer;
import io.tributary.common.access.Role;
import io.tributary.common.audit.Audit;
import io.tributary.common.measures.ScoreWords;
import io.tributary.common.page.Metrics;
import io.tributary.common.page.PageServer;
import io.tributary.common.page.Route;
import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.page.Sheet.Look;
import io.tributary.common.program.JobNoise;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.Trait;
import io.tributary.common.receipts.LogChain;
import io.tributary.common.receipts.Receipt;
import io.tributary.common.tls.SiteName;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * What a site's owner sees: what was asked, what would leave and has left, the budget, finished
 * models.
 */
public final class SitePage implements PageServer.Subject {
  private static final int SHOWN = 20;

  private final SiteConfig config;
  private final SiteDatasets datasets;
  private final ClientCore core;
  private final AgentThread agent;
  private final Audit audit;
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
    this.reviews =
        new JobReviews(
            new ApprovalFiles(config.homePath(), audit),
            new LabelFiles(config.homePath(), audit),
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

  private boolean asksSteward() {
    return datasets.hasSteward();
  }

  @Override
  public boolean isReady() {
    return PageServer.soon(agent.look((tasks, storage) -> tasks.isConnected()));
  }

  @Override
  public Sheet sheet(String job) {
    ClientStatus status = PageServer.soon(core.status());
    return PageServer.soon(
        agent.look((tasks, storage) -> {
          try {
            return sheet(status, tasks, (HomeStorage) storage);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        }));
  }

  private Sheet sheet(ClientStatus status, ClientTasks tasks, HomeStorage storage)
      throws IOException {
    String mostSpent = storage.account(site).mostSpentDataset();
    SpendAccount.Statement budget = storage.account(site).statement(mostSpent);
    boolean oneBudget =
        datasets.byName().values().stream().allMatch(entry -> entry.ownBudget() == null);
    String doing =
        switch (status.doing()) {
          case CONNECTING -> "Not connected: it keeps trying";
          case WAITING -> "Connected, waits for a task";
          default ->
              (status.headExchange() > 0
                      ? "Solving the head, exchange " + status.headExchange()
                      : "Round " + status.round())
                  + ", "
                  + status.doing().name().toLowerCase(Locale.ROOT);
        };
    Map<String, Integer> runs = storage.receipts().newestRounds(3);
    // Only the last task's job is known here. In another, an entry may be an exchange.
    String unit =
        tasks
            .lastTerms()
            .filter(any -> runs.size() <= 1)
            .map(terms -> RoundProgram.of(terms.job()).logUnit())
            .orElse("log entry");
    List<List<Object>> receipts = new ArrayList<>();
    List<List<Object>> logs = new ArrayList<>();
    for (Map.Entry<String, Integer> newest : runs.entrySet()) {
      String run = newest.getKey();
      for (Receipt receipt : storage.receipts().upTo(run, newest.getValue(), SHOWN)) {
        receipts.add(
            row(
                run,
                receipt.task().round(),
                receipt.weight(),
                receipt.committedAt().truncatedTo(ChronoUnit.SECONDS),
                Cell.of(receipt.updateDigest().hex(), Look.CODE)));
      }
      LogChain chain = storage.log().chain(run);
      logs.add(
          row(
              run,
              storage.hasForked(run)
                  ? Cell.of("THE COORDINATOR HAS SIGNED TWO HISTORIES", Look.BAD)
                  : chain
                      .last()
                      .map(entry ->
                          Cell.of("verified up to " + unit + " " + entry.sequence(), Look.GOOD))
                      .orElse(null),
              chain.last().map(any -> Cell.hash(chain.headHash().hex())).orElse(null)));
    }
    List<Sheet.Section> sections = new ArrayList<>();
    sections.addAll(
        List.of(
            new Sheet.Head(
                "Site " + site,
                new Cell(
                    doing,
                    tasks.isConnected() ? Look.PLAIN : Look.BAD,
                    status.done(),
                    Math.max(1, status.total())),
                List.of(),
                facts(
                    "coordinator",
                    config.coordinator().route(),
                    "data",
                    config.data() == null ? null : config.data().path(),
                    "certificate until",
                    certificateEnd.get(),
                    "privacy budget",
                    (budget.budget() == null
                            ? "none: jobs without noise are taken too"
                            : "epsilon " + Sheet.number(budget.budget()))
                        + (oneBudget ? "" : ", for " + DatasetNames.keyOf(mostSpent)),
                    "spent by private jobs",
                    "epsilon "
                        + Sheet.number(budget.spent())
                        + " (delta "
                        + PrivateTerms.shown(budget.delta())
                        + (oneBudget ? ")" : "), the most of any data set"))),
            new Sheet.Tab("Result")));
    if (asksSteward() || reviews.hasAny()) { // it stays in sight whichever tab is open
      sections.add(1, reviews.table());
    }
    List<String> lacking = storage.account(site).lackingClasses().warnings();
    if (!lacking.isEmpty()) {
      sections.add(1, new Sheet.Prose("Labels that a private job lacks", Look.WARN, lacking));
    }
    sections.addAll(FinishedSections.of(SiteHome.at(config.homePath())));
    sections.addAll(
        List.of(
            new Sheet.Tab("Settings"),
            datasetTable(storage.account(site)),
            leaving(tasks.lastTerms())));
    if (!asksSteward()) {
      sections.add(
          new Sheet.Prose(
              "Approval",
              Look.PLAIN,
              List.of(
                  "This site takes every job that its policy allows. With policy.approval: steward in its file, a person approves each one here.")));
    }
    sections.addAll(
        List.of(
            new Sheet.Tab("Audit"),
            new Sheet.Table(
                "What was asked last",
                List.of("at", "run", unit, "task", "what became of it"),
                tasks.asked().stream()
                    .map(asked ->
                        row(
                            asked.at().truncatedTo(ChronoUnit.SECONDS),
                            asked.task().runId(),
                            asked.task().round(),
                            asked.task().kind().name().toLowerCase(Locale.ROOT),
                            asked.outcome()))
                    .toList()),
            new Sheet.Table(
                "Updates that have left: the newest receipts",
                List.of("run", unit, "weight", "signed at", "digest"),
                receipts),
            new Sheet.Table(
                "Signed logs",
                List.of(
                    "run",
                    "signatures and chain, when first read",
                    "hash, to compare by telephone"),
                logs),
            new Sheet.Table(
                "Privacy spent",
                List.of("run", "updates", "evaluations", "missing rounds", "epsilon"),
                datasets.byName().keySet().stream()
                    .flatMap(name -> storage.account(site).statement(name).runs().stream())
                    .distinct()
                    .map(run ->
                        row(
                            run.run(),
                            run.updates(),
                            run.evaluations(),
                            run.missingRounds(),
                            run.epsilon()))
                    .toList())));
    return new Sheet(sections);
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

  private Sheet.Section leaving(Optional<UpdateTerms> last) {
    Map<String, Cell> facts =
        last.map(terms ->
                terms.job().hasNoModel() || terms.job().method().isAnalysis()
                    ? facts(
                        "for job",
                        terms.job().name(),
                        "data set",
                        terms.job().dataset(),
                        "statistics",
                        Cell.of(
                            "counts and sums, without noise: tributary client explain shows them",
                            Look.WARN))
                    : facts(
                        "for job",
                        terms.job().name(),
                        "data set",
                        terms.job().dataset(),
                        "columns that it reads",
                        terms.job().data().features() != null
                            ? PolicyChecks.columnsOf(terms.job()).collect(Collectors.joining(", "))
                            : null,
                        "to solve the head",
                        ReviewOpening.headSums(terms.job()),
                        "each round",
                        Trait.SINGLE_PASS.holdsFor(terms.job())
                            ? null
                            : "an update of "
                                + terms.job().sizes().updateBytes()
                                + " bytes, its weight "
                                + terms.weight()
                                + terms.job().trainingMetrics().stream()
                                    .filter(metric ->
                                        PolicyChecks.lets(datasets.policyFor(terms.job()), metric))
                                    .map(name -> ", " + name)
                                    .collect(Collectors.joining()),
                        "each evaluation",
                        !PolicyChecks.lets(datasets.policyFor(terms.job()), MetricNames.LOSS)
                                || terms.validationCount() == 0
                            ? "nothing"
                            : (terms.privacy() == null
                                    ? PolicyChecks.lets(
                                            datasets.policyFor(terms.job()), MetricNames.SCORES)
                                        ? "the loss, and counts or sums of the answers, over "
                                        : "the loss over "
                                    : "the loss with noise, and at the end a noisy score if the policy lets it leave, over ")
                                + terms.validationCount()
                                + " "
                                + ScoreWords.unit(terms.job()),
                        "secure aggregation",
                        terms.job().masksUpdates()
                            ? Cell.of(
                                "the update, in a sum of at least " + terms.job().round().quorum(),
                                Look.GOOD)
                            : Cell.of("none: the coordinator sees the update", Look.WARN),
                        "noise",
                        terms.privacy() == null
                            ? Cell.of("none: an update can betray its records", Look.WARN)
                            : Cell.of(
                                new JobNoise(terms.job()).epsilonText() + " for the whole job",
                                Look.GOOD)))
            .orElseGet(() ->
                facts(
                    "for a job",
                    "none was taken since this start; tributary client explain tells"
                        + " beforehand"));
    facts.put(
        "never",
        Cell.of(
            "the rows and texts themselves, names of files, this site's key. Without noise, what does leave can still reveal records"));
    return new Sheet.Facts("What would leave", facts);
  }

  @Override
  public void measure(Metrics into, boolean siteNames) {
    String[] labels = siteNames ? new String[] {"site", site.value()} : new String[0];
    ClientStatus status = PageServer.soon(core.status());
    SpendAccount account = PageServer.soon(agent.look((tasks, storage) -> storage.account(site)));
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

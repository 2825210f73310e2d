package io.tributary.coordinator;

import static io.tributary.common.config.UserErrorException.usage;
import static io.tributary.common.page.Sheet.facts;
import static io.tributary.common.page.Sheet.row;

import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.job.Scores;
import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.page.Sheet.Chart;
import io.tributary.common.page.Sheet.Look;
import io.tributary.common.page.Sheet.Point;
import io.tributary.common.page.Sheet.Section;
import io.tributary.common.page.Sheet.Series;
import io.tributary.common.page.tensorboard.Event;
import io.tributary.common.privacy.Accountant;
import io.tributary.common.receipts.CertifiedVerifier;
import io.tributary.common.receipts.LogChain;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.store.Sha256;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.coordinator.job.BestRound;
import io.tributary.coordinator.job.BoundedSites;
import io.tributary.coordinator.job.JobMasks;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.store.HomeLedger;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/** One job for people: its live page, and its report. Used by one thread at a time. */
public final class JobSheet {
  /** More thin lines would hide each other. */
  private static final int MOST_SITE_LINES = 32;

  private static final int LIVE_ROUNDS = 10;
  private static final int LIVE_JOBS = 50;
  private static final Set<String> ENDED = JobViews.labels(JobState.ENDED);
  private static final int ENTRIES_AT_ONCE = 100;

  /** A site that lives says so at least every ten seconds. */
  private static final int QUIET_SECONDS = 12;

  private static final String LOSS = "all sites; lower is better";
  private static final String SECONDS = "in all";
  private static final String OVERHEAD = "overhead";
  private static final String UP = "from sites";
  private static final String DOWN = "to sites";

  private final Ledger ledger;
  private final JobRow row;
  private final JobSpec job;
  private final LogChain chain;
  private final Sheet.Text yaml;
  private final boolean large; // whether a round sends megabytes
  private String broken; // why the log does not verify

  // Of the history that was drawn last.
  private List<RoundRecord> history;
  private final Map<String, List<Point>> lines = new HashMap<>(); // by their legend
  private final SortedMap<String, List<Point>> bySite = new TreeMap<>();
  private List<Object> judgedBefore = List.of(); // who has evaluated, and on how many examples
  private List<Section> charts;
  private List<Section> statistics;
  private Section rounds;
  private Section log;
  private String masks;
  private String privacy;
  private final Map<String, String> troubles = new HashMap<>(); // the newest of each site

  JobSheet(Ledger ledger, String name, X509Certificate root) {
    this.ledger = ledger;
    this.row =
        ledger
            .jobNamed(name)
            .orElseThrow(
                () ->
                    usage(
                        "there is no job "
                            + OneLine.of(name)
                            + ": `tributary job list` shows all"));
    this.job = row.spec();
    this.large = job.updateBytes() * job.round().cohort() > 1_000_000;
    this.chain = new LogChain(new CertifiedVerifier(root));
    this.yaml = new Sheet.Text("The job, with all defaults", ConfigReader.toYaml(job));
  }

  // ---- the page ----

  static Sheet withoutJobs(SortedMap<String, Sites.LastWord> words) {
    return new Sheet(
        List.of(
            new Sheet.Head(
                "Coordinator", Cell.of("No job was submitted yet."), List.of("submit"), Map.of()),
            sites(List.of(), words, Map.of(), Look.PLAIN, "idle")));
  }

  Sheet live(
      JobView view, JobStatus status, List<JobView> all, SortedMap<String, Sites.LastWord> words) {
    if (!status.history().equals(history)) {
      int size = status.history().size();
      List<RoundRecord> newest =
          new ArrayList<>(status.history().subList(Math.max(0, size - LIVE_ROUNDS), size));
      Collections.reverse(newest);
      draw(status.history(), newest);
    }
    if (log == null || (broken == null && chain.nextSequence() <= view.round())) {
      verify(view.round(), entry -> {});
    }
    boolean running = view.state().equals("running");
    List<String> verbs =
        Set.of("running", "queued", "paused").contains(view.state())
            ? List.of(view.state().equals("paused") ? "resume" : "pause", "stop", "clone", "submit")
            : List.of("clone", "submit");
    Map<String, Cell> facts =
        facts(
            "ends in",
            running ? timeLeft(view, status) : null,
            "sites connected",
            words.values().stream().filter(Sites.LastWord::connected).count(),
            "this round",
            running ? phase(status) : null);
    facts.putAll(results(kept(view)));
    List<Section> sections =
        new ArrayList<>(
            List.of(
                new Sheet.Head(
                    job.name(),
                    state(view.state(), running ? status.round() : view.round(), view.reason()),
                    verbs,
                    facts)));
    sections.addAll(job.asksStatistics() ? statistics : charts);
    boolean othersRun =
        all.stream().anyMatch(other -> other.state().equals("running") && !other.equals(view));
    sections.addAll(
        List.of(
            sites(
                status.sites(),
                words,
                troubles,
                running ? Look.BAD : Look.PLAIN,
                othersRun ? "no task of this job" : "idle"),
            log,
            rounds));
    sections.addAll(queue(all));
    sections.add(yaml);
    return new Sheet(sections);
  }

  /**
   * The record of the job's model. The live history has only the newest rounds, so the best of them
   * need not be the job's best.
   */
  private Optional<RoundRecord> kept(JobView view) {
    boolean best = view.state().equals("completed") && job.keep() == JobSpec.Keep.BEST;
    for (int i = history.size() - 1; i >= 0; i--) {
      RoundRecord record = history.get(i);
      if (record.heldOut() != null && (!best || record.modelDigest().equals(view.modelDigest()))) {
        return Optional.of(record);
      }
    }
    return Optional.empty();
  }

  private Cell state(String state, int round, String reason) {
    return new Cell(
        "Round "
            + round
            + " of "
            + job.rounds()
            + ", "
            + (reason == null || reason.isEmpty()
                ? state
                : reason.startsWith(state) ? reason : state + ": " + reason),
        look(state),
        state.equals("running") ? Math.max(0, round - 1) : round,
        job.rounds());
  }

  private static Look look(String state) {
    return switch (state) {
      case "completed" -> Look.GOOD;
      case "paused", "stopped", "late" -> Look.WARN;
      case "failed", "aborted", "dropped", "refused" -> Look.BAD;
      default -> Look.PLAIN;
    };
  }

  /** By the median of the last rounds. */
  private String timeLeft(JobView view, JobStatus status) {
    double[] seconds =
        history.subList(Math.max(0, history.size() - LIVE_ROUNDS), history.size()).stream()
            .filter(record -> record.outcome().equals("committed"))
            .mapToDouble(RoundRecord::seconds)
            .sorted()
            .toArray();
    return seconds.length == 0 || status.waiting() != null
        ? "not known yet"
        : "about "
            + Sheet.duration(
                (long) Math.ceil(seconds[seconds.length / 2] * (job.rounds() - view.round())));
  }

  private Cell phase(JobStatus status) {
    JobStatus.Waiting waiting = status.waiting();
    if (waiting != null) {
      return Cell.of(
          "waits: "
              + waiting.there()
              + " of "
              + waiting.needed()
              + " sites can take part; gives up in "
              + Sheet.duration(waiting.millisLeft() / 1_000),
          Look.WARN);
    }
    if ("gathering".equals(status.phase())) {
      return Cell.of("waits for sites", Look.WARN);
    }
    long in =
        status.sites().stream()
            .filter(site -> site.state().equals("durable") || site.state().equals("folded"))
            .count();
    return status.state().equals("training")
        ? Cell.of(
            in + " of " + job.round().cohort() + " updates",
            in >= job.round().quorum() ? Look.GOOD : Look.PLAIN)
        : Cell.of(status.state());
  }

  private Map<String, Cell> results(Optional<RoundRecord> kept) {
    Optional<Scores> scores = kept.map(record -> record.heldOut().scores());
    return facts(
        "cohort",
        job.round().cohort(),
        "quorum",
        job.round().quorum(),
        job.keep() == JobSpec.Keep.BEST && kept.isPresent()
            ? "held-out loss of round " + kept.get().round()
            : "held-out loss",
        kept.map(record -> record.heldOut().loss()).orElse(null),
        "accuracy",
        job.protectsRecords() ? "not reported: private" : scores.map(Scores::accuracy).orElse(null),
        "AUC",
        scores.map(Scores::auc).orElse(null),
        "RMSE",
        scores.map(Scores::rmse).orElse(null),
        "privacy",
        privacy,
        "masks",
        masks);
  }

  /** Sites that are away come first. */
  private static Section sites(
      List<JobStatus.Site> tasks,
      SortedMap<String, Sites.LastWord> words,
      Map<String, String> troubles,
      Look absent,
      String idle) {
    SortedMap<String, JobStatus.Site> all = new TreeMap<>();
    tasks.forEach(site -> all.put(site.site(), site));
    for (Set<String> names : List.of(words.keySet(), troubles.keySet())) {
      names.forEach(
          name ->
              all.computeIfAbsent(
                  name, any -> new JobStatus.Site(name, false, "idle", null, null, null, 0)));
    }
    List<List<Object>> away = new ArrayList<>();
    List<List<Object>> there = new ArrayList<>();
    all.forEach(
        (name, site) -> {
          Sites.LastWord word = words.get(name);
          boolean connected = word != null && word.connected();
          String doing =
              switch (site.state()) {
                case "durable", "folded" -> "update is in";
                case "accepted" -> "gets the model";
                case "idle" -> idle;
                default -> site.state();
              };
          (connected ? there : away)
              .add(
                  row(
                      name,
                      connected ? Cell.of(doing, look(doing)) : Cell.of("away", absent),
                      word == null
                          ? null
                          : connected && word.seconds() < QUIET_SECONDS
                              ? Cell.of("just now", Look.GOOD)
                              : Cell.of(
                                  Sheet.duration(word.seconds()) + " ago",
                                  connected ? Look.WARN : absent),
                      site.total() == null ? null : Cell.progress(site.done(), site.total()),
                      site.reason() == null ? troubles.get(name) : site.reason()));
        });
    away.addAll(there);
    return new Sheet.Table(
        "Sites", List.of("site", "state", "last word", "progress", "last trouble"), away);
  }

  /** Two tables, so that a round does not send all ended jobs again; an empty one is left out. */
  private static List<Sheet.Table> queue(List<JobView> all) {
    List<JobView> live = new ArrayList<>();
    List<JobView> ended = new ArrayList<>();
    for (JobView job : all) {
      (ENDED.contains(job.state()) ? ended : live).add(job);
    }
    live.sort( // running, queued, paused
        Comparator.comparing((JobView job) -> job.state().equals("paused"))
            .thenComparing(job -> job.state().equals("queued")));
    Collections.reverse(ended);
    return Stream.of(jobs("Jobs", live), jobs("Ended jobs", ended))
        .filter(table -> !table.rows().isEmpty())
        .toList();
  }

  private static Sheet.Table jobs(String title, List<JobView> jobs) {
    List<List<Object>> rows = new ArrayList<>();
    int place = 0;
    for (JobView each : jobs.subList(0, Math.min(jobs.size(), LIVE_JOBS))) {
      rows.add(
          row(
              Cell.of(each.job(), Look.JOB),
              Cell.of(
                  each.state().equals("queued") ? "queued, place " + ++place : each.state(),
                  look(each.state())),
              Cell.progress(each.round(), each.rounds()),
              each.submittedAt(),
              each.reason()));
    }
    return new Sheet.Table(
        rows.size() < jobs.size()
            ? title + ": " + rows.size() + " are shown; tributary job list has more"
            : title,
        List.of("job", "state", "rounds", "submitted", "why"),
        rows);
  }

  // ---- the history ----

  /** Verifies some more entries; returns whether there were any. */
  private boolean verify(int lastRound, Consumer<LogEntry> verified) {
    List<SignedStatement> more = ledger.log(row.runId(), chain.nextSequence(), ENTRIES_AT_ONCE);
    try {
      for (SignedStatement entry : more) {
        chain.append(entry);
        chain.last().ifPresent(verified);
      }
    } catch (StatementException e) {
      broken = e.getMessage();
    }
    int newest = chain.nextSequence() - 1;
    log =
        new Sheet.Facts(
            "Signed log",
            facts(
                "signatures and chain, when first read",
                broken != null
                    ? Cell.of("NOT VALID at round " + (newest + 1) + ": " + broken, Look.BAD)
                    : newest < 0
                        ? "no entry yet"
                        : Cell.of(
                            "verified up to round " + newest,
                            newest < lastRound ? Look.WARN : Look.GOOD),
                "its hash: compare it by telephone with a site's own page",
                newest < 0 ? null : Cell.hash(chain.headHash().hex())));
    return broken == null && !more.isEmpty();
  }

  static long updates(RoundRecord record) {
    return record.sites().stream().filter(site -> site.state().equals("folded")).count();
  }

  private void draw(List<RoundRecord> records, List<RoundRecord> listed) {
    statistics =
        records.stream()
            .limit(1)
            .map(RoundRecord::heldOut)
            .filter(first -> first != null && first.statistics() != null)
            .<Section>map(first -> new Sheet.Text("Statistics", first.statisticsText()))
            .toList();
    follow(records);
    // A live history has only the newest rounds.
    String cut = records.isEmpty() || records.get(0).round() <= 1 ? "" : ", newest rounds";
    charts =
        new ArrayList<>(
            List.of(
                new Chart(
                    (job.protectsRecords() ? "Held-out loss, with noise" : "Held-out loss") + cut,
                    false,
                    series(LOSS),
                    job.protectsRecords() || bySite.size() > MOST_SITE_LINES
                        ? List.of()
                        : bySite.entrySet().stream()
                            .map(site -> new Series(site.getKey(), List.copyOf(site.getValue())))
                            .toList())));
    if (!line(scoreName()).isEmpty()) {
      charts.add(new Chart("Held-out " + scoreName() + cut, false, series(scoreName()), List.of()));
    }
    charts.add(new Chart("Seconds a round" + cut, true, series(SECONDS, OVERHEAD), List.of()));
    charts.add(
        new Chart((large ? "MB a round" : "kB a round") + cut, true, series(UP, DOWN), List.of()));
    rounds =
        new Sheet.Table(
            "Rounds",
            List.of(
                "round",
                "outcome",
                "updates",
                "asked",
                "held-out loss",
                scoreName(),
                "AUC",
                "seconds",
                "overhead seconds",
                "bytes up",
                "bytes down",
                "why it closed"),
            listed.stream()
                .map(
                    record ->
                        row(
                            record.round(),
                            Cell.of(record.outcome(), look(record.outcome())),
                            updates(record),
                            record.sites().size(),
                            record.heldOut() == null ? null : record.heldOut().loss(),
                            score(record),
                            Optional.ofNullable(record.heldOut())
                                .map(RoundRecord.HeldOut::scores)
                                .map(Scores::auc)
                                .orElse(null),
                            record.seconds(),
                            record.overheadSeconds(),
                            record.bytesUp(),
                            record.bytesDown(),
                            record.reason()))
                .toList());
    privacy =
        job.protectsRecords()
            ? spent(records.isEmpty() ? 0 : records.get(records.size() - 1).round() + 1)
            : "no noise is added";
    masks =
        JobMasks.members(ledger, row)
            .map(
                members ->
                    "updates are masked, in sums of at least %d; %d of the members %s open a sum. Weights, metrics and evaluations are not masked"
                        .formatted(
                            job.round().quorum(),
                            members.threshold(),
                            members.names().stream()
                                .map(SiteName::value)
                                .collect(Collectors.joining(", "))))
            .orElse(
                job.masksUpdates()
                    ? "no members yet, or a simulation that leaves the masks out"
                    : "none: the coordinator sees each update");
  }

  private static Double score(RoundRecord record) {
    return Optional.ofNullable(record.heldOut())
        .map(RoundRecord.HeldOut::scores)
        .map(scores -> scores.rmse() == null ? scores.accuracy() : scores.rmse())
        .orElse(null);
  }

  /** Plots the records that are new, and forgets the points of those that are gone. */
  private void follow(List<RoundRecord> records) {
    int known =
        history == null || history.isEmpty()
            ? 0
            : records.lastIndexOf(history.get(history.size() - 1)) + 1;
    int oldest = known == 0 ? Integer.MAX_VALUE : records.get(0).round();
    for (Map<String, List<Point>> kind : List.of(lines, bySite)) {
      for (List<Point> points : kind.values()) {
        while (!points.isEmpty() && points.get(0).round() < oldest) {
          points.remove(0);
        }
      }
      kind.values().removeIf(List::isEmpty);
    }
    records.subList(known, records.size()).forEach(this::plot);
    history = records;
  }

  private void plot(RoundRecord record) {
    List<Object> judges = new ArrayList<>();
    for (RoundRecord.SiteLoss site :
        record.heldOut() == null ? List.<RoundRecord.SiteLoss>of() : record.heldOut().sites()) {
      if (site.loss() == null) {
        troubles.put(
            site.site(),
            site.state() + " in the evaluation of round " + record.round() + ": " + site.reason());
        continue;
      }
      judges.add(site.site());
      judges.add(site.exampleCount());
      if (bySite.size() <= MOST_SITE_LINES) {
        List<Point> own = bySite.computeIfAbsent(site.site(), name -> new ArrayList<>());
        own.add(
            new Point(
                record.round(),
                site.loss(),
                !own.isEmpty()
                    && record.round() - own.get(own.size() - 1).round()
                        <= (job.evaluate() == null ? 1 : job.evaluate().every())));
      }
    }
    for (RoundRecord.Site site : record.sites()) {
      if (site.reason() != null && !site.reason().endsWith("by its operator")) {
        troubles.put(
            site.site(), site.state() + " in round " + record.round() + ": " + site.reason());
      }
    }
    if (record.heldOut() != null && record.heldOut().loss() != null) {
      line(LOSS)
          .add(new Point(record.round(), record.heldOut().loss(), judges.equals(judgedBefore)));
      if (score(record) != null) {
        line(scoreName())
            .add(new Point(record.round(), score(record), judges.equals(judgedBefore)));
      }
      judgedBefore = judges;
    }
    if (record.outcome().equals("committed")) {
      double unit = large ? 1e6 : 1e3;
      line(SECONDS).add(new Point(record.round(), record.seconds(), true));
      line(OVERHEAD).add(new Point(record.round(), record.overheadSeconds(), true));
      line(UP).add(new Point(record.round(), record.bytesUp() / unit, true));
      line(DOWN).add(new Point(record.round(), record.bytesDown() / unit, true));
    }
  }

  private String scoreName() {
    return job.objective() == Objective.REGRESSION ? "RMSE" : "accuracy";
  }

  private List<Point> line(String name) {
    return lines.computeIfAbsent(name, any -> new ArrayList<>());
  }

  private List<Series> series(String... names) {
    return Stream.of(names).map(name -> new Series(name, List.copyOf(line(name)))).toList();
  }

  /**
   * What the evaluations so far have cost, which is the same at every site. Only a site knows its
   * own account.
   */
  private String spent(int evaluations) {
    PrivacyRules rules = job.privacy();
    double sigma =
        Accountant.leastNoise(rules.epsilon(), rules.delta(), 1, job.rounds() + 1)
            .orElse(Accountant.MAX_NOISE);
    return String.format(
        Locale.ROOT,
        "epsilon about %.1f of %s spent (delta %s)",
        Accountant.epsilon(order -> evaluations * Accountant.cost(1, sigma, order), rules.delta()),
        Sheet.number(rules.epsilon()),
        Sheet.number(rules.delta()));
  }

  // ---- the report ----

  /**
   * Writes a job's report as {@link Sheet#write} does, and events for TensorBoard in a directory
   * beside it. A coordinator may run meanwhile.
   *
   * @param root the file of the federation's root
   * @param about what the caller has to add, such as versions
   */
  public static List<Path> report(
      Path home, Path root, String name, Map<String, Cell> about, Path html, boolean replace) {
    X509Certificate trusted = TlsMaterial.loadRoot(root);
    return HomeLedger.read(
        home,
        ledger -> {
          JobSheet sheet = new JobSheet(ledger, name, trusted);
          Path events =
              html.resolveSibling("tensorboard")
                  .resolve(sheet.row.runId())
                  .resolve("events.out.tfevents.0.tributary");
          return sheet.whole(about).write(html, replace, Map.of(events, sheet.events()));
        });
  }

  private Sheet whole(Map<String, Cell> about) {
    int published = ledger.head(row.runId()).map(ModelRow::round).orElse(0);
    List<RoundRecord> records = JobViews.records(ledger, row);
    draw(records, records);
    new BoundedSites(ledger, row)
        .among(List.of())
        .forEach(
            site -> troubles.merge(site.site(), site.reason(), (one, other) -> one + "; " + other));
    Set<String> models =
        records.stream()
            .map(record -> record.round() + " " + record.modelDigest())
            .collect(Collectors.toSet());
    Consumer<LogEntry> requireRecord =
        entry -> {
          // The newest round has no record until it is evaluated.
          if ((entry.sequence() < published || row.state() == JobState.COMPLETED)
              && !models.contains(entry.sequence() + " " + entry.resultDigest().hex())) {
            throw UserErrorException.failed(
                "the ledger is damaged: it has no record of round "
                    + entry.sequence()
                    + " with the model that the signed log names. No report was written; make it"
                    + " from a backup");
          }
        };
    boolean more = true;
    while (more) {
      more = verify(published, requireRecord);
    }
    Optional<RoundRecord> kept =
        new BestRound(job, history).kept(row.state() == JobState.COMPLETED);
    SortedMap<String, Long> updates = new TreeMap<>();
    history.forEach(
        record ->
            record
                .sites()
                .forEach(
                    site ->
                        updates.merge(
                            site.site(), site.state().equals("folded") ? 1L : 0L, Long::sum)));
    Map<String, RoundRecord.SiteLoss> reports = new HashMap<>();
    kept.ifPresent(
        record ->
            record
                .heldOut()
                .sites()
                .forEach(
                    site -> {
                      reports.put(site.site(), site);
                      updates.putIfAbsent(site.site(), 0L);
                    }));
    List<List<Object>> sites = new ArrayList<>();
    updates.forEach(
        (name, count) -> {
          RoundRecord.SiteLoss report =
              reports.getOrDefault(
                  name, new RoundRecord.SiteLoss(name, null, null, null, null, null));
          Optional<Scores> scores = Optional.ofNullable(report.scores());
          sites.add(
              row(
                  name,
                  count,
                  report.exampleCount(),
                  report.loss(),
                  scores.map(Scores::accuracy).orElse(null),
                  scores.map(Scores::auc).orElse(null),
                  troubles.get(name)));
        });
    Map<String, Cell> origin =
        facts(
            "run",
            row.runId(),
            "began",
            history.isEmpty() ? null : history.get(0).startedAt(),
            "SHA-256 of the job",
            Cell.of(Sha256.hex(row.jobJson().toByteArray()), Look.CODE),
            "SHA-256 of the model",
            kept.map(record -> Cell.of(record.modelDigest(), Look.CODE)).orElse(null));
    origin.putAll(about);
    List<Section> sections =
        new ArrayList<>(
            List.of(
                new Sheet.Head(
                    job.name(),
                    state(JobViews.label(row.state()), published, row.reason()),
                    List.of(),
                    results(kept))));
    sections.addAll(job.asksStatistics() ? statistics : charts);
    sections.addAll(
        List.of(
            new Sheet.Table(
                "Sites",
                List.of(
                    "site",
                    "updates",
                    "held-out examples",
                    "loss",
                    "accuracy",
                    "AUC",
                    "last trouble"),
                sites),
            log,
            new Sheet.Facts("Digests and versions", origin),
            rounds,
            yaml));
    if (job.asksStatistics()) { // it has no loss and no model to tell of
      return new Sheet(
          Stream.of(
                  List.<Section>of(
                      new Sheet.Head(
                          job.name(),
                          Cell.of(JobViews.label(row.state())),
                          List.of(),
                          Sheet.facts("run", row.runId()))),
                  statistics)
              .flatMap(List::stream)
              .toList());
    }
    return new Sheet(sections);
  }

  /** TensorFlow's Event messages, each between its length and masked CRC32Cs. */
  private byte[] events() {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Consumer<Event.Builder> write =
        event -> {
          byte[] message = event.build().toByteArray();
          for (byte[] part :
              List.of(
                  ByteBuffer.allocate(Long.BYTES)
                      .order(ByteOrder.LITTLE_ENDIAN)
                      .putLong(message.length)
                      .array(),
                  message)) {
            CRC32C crc = new CRC32C();
            crc.update(part);
            out.writeBytes(part);
            out.writeBytes(
                ByteBuffer.allocate(Integer.BYTES)
                    .order(ByteOrder.LITTLE_ENDIAN)
                    .putInt(Integer.rotateRight((int) crc.getValue(), 15) + 0xa282ead8)
                    .array());
          }
        };
    write.accept(Event.newBuilder().setFileVersion("brain.Event:2"));
    for (RoundRecord record : history.stream().filter(each -> each.heldOut() != null).toList()) {
      Event.Builder event =
          Event.newBuilder()
              .setStep(record.round())
              .setWallTime(
                  Instant.parse(record.startedAt()).toEpochMilli() / 1e3 + record.seconds());
      BiConsumer<String, Number> scalar =
          (tag, value) ->
              Optional.ofNullable(value)
                  .ifPresent(
                      known ->
                          event
                              .getSummaryBuilder()
                              .addValueBuilder()
                              .setTag(tag)
                              .setSimpleValue(known.floatValue()));
      scalar.accept("held-out/loss", record.heldOut().loss());
      Optional.ofNullable(record.heldOut().scores())
          .ifPresent(
              scores -> {
                scalar.accept("held-out/accuracy", scores.accuracy());
                scalar.accept("held-out/auc", scores.auc());
                scalar.accept("held-out/macro-f1", scores.macroF1());
                scalar.accept("held-out/rmse", scores.rmse());
              });
      scalar.accept("round/updates", updates(record));
      scalar.accept("round/seconds", record.seconds());
      scalar.accept("round/overhead-seconds", record.overheadSeconds());
      scalar.accept("round/bytes-up", record.bytesUp());
      scalar.accept("round/bytes-down", record.bytesDown());
      write.accept(event);
    }
    return out.toByteArray();
  }
}

package io.tributary.cli.simulate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.tributary.cli.Usage;
import io.tributary.cli.job.JobChanges;
import io.tributary.cli.progress.Activity;
import io.tributary.cli.progress.LiveLine;
import io.tributary.cli.progress.TimeLeft;
import io.tributary.client.data.DataFiles;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Table;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.page.Sheet;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Sha256;
import io.tributary.simulation.virtual.RoundLine;
import io.tributary.simulation.virtual.SimulationListener;
import io.tributary.simulation.virtual.SimulationOptions;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Option;

/**
 * Many simulations in one folder: what {@code sweep}, {@code reproduce} and {@code simulate
 * --next-of} have in common. Any number of processes, on any machines, may work on it at once.
 *
 * <pre>
 *   FOLDER/NAME.yaml        a job
 *          NAME.options     options of simulate for this job, a word a line; optional
 *          .NAME.lock       held while a process works on it, so that of a killed one is free again
 *          NAME.out/        its simulation, which goes on from its ledger; result.json says that it has ended
 * </pre>
 */
public final class Study implements Supplier<Activity> {
  static final String RESULT = "result.json";

  private static final int MAX_RUNS = 10_000;
  private static final int NAME_CHARACTERS = 60;
  private static final int DIGEST_CHARACTERS = 10;
  private static final long LOOK_MILLIS = 1_000;
  private static final long STOP_SECONDS = 10;

  /** Heap that one simulation is expected to need, and more for each parameter of its model. */
  private static final long RUN_BYTES = 32 << 20;

  private static final long PARAMETER_BYTES = 128;

  /** The run of a smaller model waits for the disk half of its time: two share a core. */
  private static final long TINY_PARAMETERS = 1_000;

  /** Progress is counted in so many parts of a round. */
  private static final int PARTS = 10_000;

  /** What the user chooses. */
  public static final class Options {
    @Option(
        names = "--out",
        paramLabel = "FOLDER",
        description =
            "The folder for all runs and report.html. Finished runs in it are not repeated, and"
                + " interrupted ones go on. Default: runs/NAME.")
    Path out;

    @Option(
        names = "--workers",
        description =
            "How many sites train at the same time. Results do not depend on it. Default: the machine's cores, divided by --threads.")
    Integer workers;

    @Option(
        names = "--plan-only",
        description =
            "Only write the job files, for `simulate --next-of FOLDER` on other machines.")
    boolean planOnly;

    public Path folder(String name) {
      return out != null ? out : Path.of("runs", name);
    }
  }

  /**
   * One line of a table.
   *
   * @param set keys of the job that are changed, each value as YAML
   * @param options of {@code simulate}
   */
  public record Setting(String name, Map<String, String> set, List<String> options) {}

  /** One simulation, and how far this process has brought it. */
  private static final class Run implements SimulationListener {
    private final Path file;
    private final String yaml;
    private final JobSpec job;
    private final Setting setting;
    private volatile double stepsOfRound;
    private final LongAdder tasks = new LongAdder();
    private volatile int sites;
    private volatile boolean ended;
    private volatile boolean elsewhere;
    // Guarded by this.
    private int round;
    private int roundsBefore; // by earlier processes
    private boolean stepped;
    private long steps; // since the last round

    Run(Path file, String yaml, JobSpec job, Setting setting) {
      this.file = file;
      this.yaml = yaml;
      this.job = job;
      this.setting = setting;
    }

    @Override
    public void started(int sites, long smallest, long largest, long stepsOfAll) {
      this.sites = sites;
      stepsOfRound = stepsOfAll * Math.min(1.0, (double) job.round().selectedSites() / sites);
    }

    @Override
    public void taskOver() {
      tasks.increment();
    }

    @Override
    public synchronized void stepDone() {
      stepped = true;
      steps++;
    }

    @Override
    public synchronized void round(RoundLine line) {
      round = line.round();
      roundsBefore = stepped ? roundsBefore : round;
      steps = 0;
    }

    synchronized double rounds() {
      return round + (steps == 0 ? 0 : Math.min(1, steps / stepsOfRound));
    }

    synchronized double roundsHere() {
      return rounds() - roundsBefore;
    }
  }

  private final Path folder;
  private final Options options;
  private final PrintWriter err;
  private final long startNanos = System.nanoTime();
  private final TimeLeft timeLeft = new TimeLeft(System::nanoTime);
  private final Map<DataSource, Table> tables = new ConcurrentHashMap<>();
  private final Map<String, Run> runs = new LinkedHashMap<>(); // by their digests
  private final Map<Setting, List<Run>> seeds = new LinkedHashMap<>();
  private final boolean cluster;
  private final int threadsOfSite;
  private int foundEnded;

  /**
   * Checks every setting, and writes nothing. A run's name holds a digest of its job, options and
   * data: whatever has changed is another run, and whatever has not is found again.
   *
   * @param option how the user has asked for the changes
   * @param firstSeed null for that of the job
   */
  public Study(
      Path job,
      String option,
      List<Setting> settings,
      Long firstSeed,
      int seedCount,
      Path folder,
      Options options,
      PrintWriter err)
      throws IOException {
    this.folder = folder;
    this.options = options;
    Set<String> said = ConcurrentHashMap.newKeySet();
    this.err =
        new PrintWriter(err, true) {
          @Override
          public void println(String warning) {
            if (said.add(warning)) { // all runs read the same files
              super.println(warning);
            }
          }
        };
    Usage.requireRange("--seeds", seedCount, 1, MAX_RUNS);
    requireFew((long) settings.size() * seedCount);
    if (options.workers != null) {
      Usage.requireRange("--workers", options.workers, 1, SimulationOptions.MAX_WORKERS);
    }
    SimulateCommand any = SimulateCommand.of(settings.get(0).options());
    cluster = any.cluster().isPresent();
    threadsOfSite = any.threads;
    Usage.require(
        !cluster || (options.workers == null && !options.planOnly),
        "a cluster's cores are its workers: leave out --workers and --plan-only");
    long first = firstSeed == null ? JobFiles.read(job, any::siteCount).seed() : firstSeed;
    Map<Path, String> contents = new HashMap<>();
    for (Setting setting : settings) {
      SimulateCommand command = SimulateCommand.of(setting.options());
      Integer rounds = command.rounds;
      String how = identity(setting.options(), contents);
      for (int i = 0; i < seedCount; i++) {
        Map<String, String> set = new LinkedHashMap<>(setting.set());
        set.put("seed", Long.toString(first + i));
        if (rounds != null) { // for the time that is left
          set.put("rounds", rounds.toString());
        }
        String yaml = JobChanges.ofFile(job, option, set, command::siteCount);
        JobSpec spec =
            JobFiles.fromYaml(
                yaml, job.toAbsolutePath().getParent(), job.toString(), command::siteCount);
        String digest =
            Sha256.hex(
                (new String(spec.toJson(), UTF_8) + how + command.folders(spec)).getBytes(UTF_8));
        String words = setting.name().toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9.]+", "-");
        String name =
            "%s-seed%d-%s.yaml"
                .formatted(
                    words.substring(0, Math.min(NAME_CHARACTERS, words.length())),
                    spec.seed(),
                    digest.substring(0, DIGEST_CHARACTERS));
        runs.putIfAbsent(digest, new Run(folder.resolve(name), yaml, spec, setting));
        seeds.computeIfAbsent(setting, absent -> new ArrayList<>()).add(runs.get(digest));
      }
    }
  }

  public static void requireFew(long runs) {
    Usage.require(
        runs <= MAX_RUNS,
        "these are %d runs or more, but at most %d are made: take fewer values or seeds"
            .formatted(runs, MAX_RUNS));
  }

  /** The options, with what is in a file in place of its path. */
  private static String identity(List<String> words, Map<Path, String> contents)
      throws IOException {
    StringBuilder all = new StringBuilder();
    String before = "";
    for (String word : words) {
      Usage.require(word.lines().count() == 1, "an option is empty, or has a line break");
      for (String part : word.startsWith("--") ? word.split("=", 2) : new String[] {word}) {
        if (Set.of("--data", "--test", "--config", "--network").contains(before)) {
          for (Path file : DataFiles.at(Path.of(part))) {
            if (!contents.containsKey(file)) {
              try (InputStream in = Files.newInputStream(file)) {
                contents.put(file, file.getFileName() + Sha256.hex(in));
              }
            }
            all.append(contents.get(file));
          }
        } else {
          all.append('\n').append(part);
        }
        before = part;
      }
    }
    return all.toString();
  }

  private static Path beside(Path job, String prefix, String ending) {
    return job.resolveSibling(
        prefix + job.getFileName().toString().replaceFirst("\\.yaml$", ending));
  }

  public static Path out(Path job) {
    return beside(job, "", ".out");
  }

  static boolean hasEnded(Path job) {
    return Files.exists(out(job).resolve(RESULT));
  }

  static Path optionsFile(Path job) {
    return beside(job, "", ".options");
  }

  /** The options that hold for this job alone. */
  static List<String> options(Path job) throws IOException {
    Path file = optionsFile(job);
    return Files.exists(file) ? Files.readAllLines(file) : List.of();
  }

  /** What is done with a job while it is taken. */
  interface Work {
    void run() throws IOException;
  }

  /** Works on a job unless it has ended; false if another process is at work on it. */
  static boolean take(Path job, Work work) throws IOException {
    try (FileChannel lock =
        FileChannel.open(
            beside(job, ".", ".lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      if (lock.tryLock() == null) {
        return false;
      }
      if (!hasEnded(job)) {
        work.run();
      }
      return true;
    }
  }

  /**
   * Brings all runs to their end, together with other processes that work here.
   *
   * @return the runs of each setting; nothing with {@code --plan-only}
   */
  public List<Trials> run(PrintWriter out) throws IOException, InterruptedException {
    try {
      write();
    } catch (IOException e) {
      throw UserErrorException.failed(
          "the runs cannot be written to "
              + folder
              + " ("
              + OneLine.of(e)
              + "): name another --out",
          e);
    }
    List<Run> open = runs.values().stream().filter(run -> !run.ended).toList();
    foundEnded = runs.size() - open.size();
    if (options.planOnly) {
      LiveLine.finish();
      out.printf(
          "%d of %d runs are to do. On any number of machines, from this directory:%n",
          open.size(), runs.size());
      seeds.keySet().stream()
          .map(setting -> SimulateCommand.of(setting.options()).needingConsent())
          .map(own -> own.stream().flatMap(List::stream).map(word -> " " + word).collect(joining()))
          .distinct()
          .forEach(own -> out.println("  tributary simulate --next-of " + folder + own));
      out.println("Then this command without --plan-only prints the table.");
      out.flush();
      return List.of();
    }
    if (!open.isEmpty()) {
      if (!cluster) {
        open.forEach(
            run -> Workers.requireRoom(run.job, options.workers == null ? 1 : options.workers));
      }
      LiveLine.show(this);
      work(open);
    }
    LiveLine.show("reads the results");
    List<Trials> all = new ArrayList<>();
    for (Map.Entry<Setting, List<Run>> each : seeds.entrySet()) {
      List<Trials.Trial> trials = new ArrayList<>();
      for (Run run : each.getValue()) {
        trials.add(Trials.Trial.read(run.job, out(run.file).resolve(RESULT)));
      }
      all.add(new Trials(each.getKey().name(), trials));
    }
    LiveLine.finish();
    return all;
  }

  private void write() throws IOException {
    Files.createDirectories(folder);
    for (Run run : runs.values()) {
      run.ended = hasEnded(run.file);
      if (!run.ended
          && !(Files.exists(run.file) && options(run.file).equals(run.setting.options()))) {
        // The options come first: whoever sees the job may take it.
        DurableFiles.write(
            optionsFile(run.file), String.join("\n", run.setting.options()).getBytes(UTF_8));
        DurableFiles.write(run.file, run.yaml.getBytes(UTF_8));
      }
    }
  }

  /**
   * Runs stand side by side, as many as cores and heap allow: one alone leaves cores idle between
   * its rounds. Each has two workers at least, so that the last one is not left with a single core.
   */
  private void work(List<Run> open) throws InterruptedException {
    Runtime machine = Runtime.getRuntime();
    int cores =
        options.workers != null
            ? options.workers
            : Math.max(1, machine.availableProcessors() / Math.max(1, threadsOfSite));
    long parameters =
        open.stream()
            .mapToLong(run -> run.job.modelConfig().layout().parameterCount())
            .max()
            .orElseThrow();
    long room = machine.maxMemory() / (RUN_BYTES + PARAMETER_BYTES * parameters);
    int wanted = parameters < TINY_PARAMETERS && options.workers == null ? 2 * cores : cores;
    // A run on a base model plans its workers for all the memory.
    boolean alone = cluster || open.stream().anyMatch(run -> run.job.model().base() != null);
    int lanes = alone ? 1 : (int) Math.max(1, Math.min(room, Math.min(wanted, open.size())));
    Integer workers =
        alone
            ? options.workers
            : Integer.valueOf(Math.min(cores, Math.max(2, (cores + lanes - 1) / lanes)));
    Queue<Run> queue = new ConcurrentLinkedQueue<>(open);
    Callable<Void> lane =
        () -> {
          for (Run run = queue.poll(); run != null; run = queue.poll()) {
            if (!simulate(run, workers)) {
              queue.add(run);
              if (queue.stream().allMatch(each -> each.elsewhere)) {
                TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
              }
            }
          }
          return null;
        };
    // The log is set up by its first user, and complains if a second one comes meanwhile.
    LoggerFactory.getLogger(Study.class)
        .debug("{} runs at a time, {} workers each", lanes, workers);
    ExecutorService threads = Executors.newFixedThreadPool(lanes);
    try {
      CompletionService<Void> ends = new ExecutorCompletionService<>(threads);
      for (int i = 0; i < lanes; i++) {
        var unusedTakenBelow = ends.submit(lane);
      }
      for (int i = 0; i < lanes; i++) {
        ends.take().get();
      }
    } catch (ExecutionException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof UserErrorException error
          ? error
          : new IllegalStateException("a run of " + folder + " failed", e.getCause());
    } finally {
      queue.clear();
      threads.shutdownNow();
      boolean unusedInTime = threads.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS);
    }
  }

  private boolean simulate(Run run, Integer workers) {
    try {
      run.ended =
          take(
              run.file,
              () ->
                  SimulateCommand.of(run.setting.options())
                      .quietly(run.file, workers, tables, run, err));
    } catch (UserErrorException e) {
      throw new UserErrorException(e.kind(), run.setting.name() + ": " + e.getMessage(), e);
    } catch (IOException e) {
      throw UserErrorException.failed(run.file + " is left undone: " + whyNot(e), e);
    }
    run.elsewhere = !run.ended;
    return run.ended;
  }

  static String whyNot(IOException e) {
    return e + "; the folder must be writable, and its file system must have locks";
  }

  @Override
  public Activity get() {
    double done = 0;
    double left = 0;
    int ended = 0;
    int elsewhere = 0;
    boolean early = false;
    for (Run run : runs.values()) {
      done += run.roundsHere();
      left += run.ended ? 0 : run.job.rounds() - run.rounds();
      ended += run.ended ? 1 : 0;
      elsewhere += run.elsewhere ? 1 : 0;
      early |= run.job.stopAfter() != null || Trials.hasTarget(run.job);
    }
    long tasks = runs.values().stream().mapToLong(run -> run.tasks.sum()).sum();
    long sites = runs.values().stream().mapToLong(run -> run.sites).sum();
    if (done == 0 && tasks > 0 && tasks <= sites) {
      return Activity.working(
          "before the first step: evaluated at %d of %d sites%s"
              .formatted(tasks, sites, timeLeft.after("sites", tasks, sites)));
    }
    String time = timeLeft.after(this, (long) (done * PARTS), (long) ((done + left) * PARTS));
    return Activity.working(
        String.format(
            Locale.ROOT,
            "%d of %d runs done%s%s; %s%.2f rounds to go",
            ended,
            runs.size(),
            elsewhere == 0 ? "" : ", " + elsewhere + " elsewhere",
            time,
            early ? "at most " : "",
            left));
  }

  /** What is said below every table, and written to {@code report.html} with these sections. */
  public Map<String, Object> conclude(
      String title, List<Trials> all, List<Sheet.Section> sections) {
    Map<String, Object> facts = new LinkedHashMap<>();
    facts.put("runs", runs.size());
    facts.put("found", foundEnded);
    facts.put("minutes", (System.nanoTime() - startNanos) / 60e9);
    facts.put("digest", Trials.digest(all));
    facts.put("report", folder.resolve("report.html").toString());
    List<Sheet.Section> sheet = new ArrayList<>();
    sheet.add(
        new Sheet.Head(
            title,
            Sheet.Cell.of(runs.size() + " runs"),
            List.of(),
            Sheet.facts("digest", Sheet.Cell.hash(Trials.digest(all)))));
    sheet.addAll(sections);
    sheet.add(Trials.everyRun(all));
    var unusedFiles = new Sheet(sheet).write(folder.resolve("report.html"), true, Map.of());
    return facts;
  }

  /** Prints a table and its conclusion for people. */
  public static void print(PrintWriter out, Sheet.Table table, Map<String, Object> facts) {
    List<List<String>> lines = new ArrayList<>(List.of(table.heads()));
    table
        .rows()
        .forEach(row -> lines.add(row.stream().map(cell -> Sheet.Cell.of(cell).text()).toList()));
    StringBuilder format = new StringBuilder();
    for (int i = 0; i < table.heads().size(); i++) {
      int column = i;
      int width = lines.stream().mapToInt(line -> line.get(column).length()).max().orElseThrow();
      format.append(i == 0 ? "%-" : "  %").append(width).append('s');
    }
    out.println(table.title());
    lines.forEach(
        line -> out.println(String.format(format.toString(), line.toArray()).stripTrailing()));
    out.printf(
        Locale.ROOT,
        "%n%s runs in %.1f minutes; %s of them had ended before.%nDigest %s%nThe plot and every run: %s%n",
        facts.get("runs"),
        (Double) facts.get("minutes"),
        facts.get("found"),
        facts.get("digest"),
        facts.get("report"));
  }
}

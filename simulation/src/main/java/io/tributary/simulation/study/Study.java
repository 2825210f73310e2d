package io.tributary.simulation.study;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tributary.client.data.files.DataFiles;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.page.Sheet;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Sha256;
import io.tributary.common.usage.Require;
import io.tributary.simulation.run.Scenario;
import io.tributary.simulation.run.Workers;
import io.tributary.simulation.virtual.SimulationOptions;
import io.tributary.training.jobs.JobChanges;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Many simulations in one folder: what {@code sweep} and {@code reproduce} do. Any number of
 * processes, on any machines, may work on it at once.
 */
public final class Study {

  private static final int MAX_RUNS = 10_000;
  private static final int NAME_CHARACTERS = 60;
  private static final int DIGEST_CHARACTERS = 10;

  /**
   * One line of a table.
   *
   * @param set keys of the job that are changed, each value as YAML
   */
  public record Setting(String name, Map<String, String> set, Scenario scenario) {}

  /**
   * How far a study is.
   *
   * @param elsewhere runs that other processes are at work on
   * @param done rounds that this process has done
   * @param left rounds to go
   * @param early whether a run may end before its last round
   * @param tasks that sites have finished
   * @param sites of the runs that have begun
   */
  public record Progress(
      int runs,
      int ended,
      int elsewhere,
      double done,
      double left,
      boolean early,
      long tasks,
      long sites) {}

  private final Path folder;
  private final @Nullable Integer workers;
  private final long startNanos = System.nanoTime();
  private final Map<String, StudyRun> runs = new LinkedHashMap<>(); // by their digests
  private final Map<Setting, List<StudyRun>> seeds = new LinkedHashMap<>();
  private final boolean cluster;
  private final int threadsOfSite;
  private int foundEnded;

  /**
   * Checks every setting, and writes nothing. A run's name holds a digest of its job, options and
   * data: whatever has changed is another run, and whatever has not is found again.
   *
   * @param option how the user has asked for the changes
   * @param firstSeed null for that of the job
   * @param workers how many sites train at a time; null for all cores
   */
  public Study(
      Path job,
      String option,
      List<Setting> settings,
      @Nullable Long firstSeed,
      int seedCount,
      Path folder,
      @Nullable Integer workers)
      throws IOException {
    this.folder = folder;
    this.workers = workers;
    Require.that(!settings.isEmpty(), "a study has no setting: give at least one");
    Require.range("--seeds", seedCount, 1, MAX_RUNS);
    requireFew((long) settings.size() * seedCount);
    if (workers != null) {
      Require.range("--workers", workers, 1, SimulationOptions.MAX_WORKERS);
    }
    Scenario any = settings.get(0).scenario();
    cluster = any.cluster().isPresent();
    threadsOfSite = any.threads();
    long first = firstSeed == null ? JobFiles.read(job, any.siteCounter()).seed() : firstSeed;
    Map<Path, String> contents = new HashMap<>();
    for (Setting setting : settings) {
      Scenario scenario = setting.scenario();
      IntSupplier sites = scenario.siteCounter();
      Integer rounds = scenario.rounds();
      String how = identity(setting.scenario().words(), contents);
      for (int i = 0; i < seedCount; i++) {
        Map<String, String> set = new LinkedHashMap<>(setting.set());
        set.put("seed", Long.toString(first + i));
        if (rounds != null) { // for the time that is left
          set.put("rounds", rounds.toString());
        }
        String yaml = JobChanges.ofFile(job, option, set, sites);
        JobSpec spec =
            JobFiles.fromYaml(yaml, job.toAbsolutePath().getParent(), job.toString(), sites);
        String digest =
            Sha256.hex(
                (new String(spec.toJson(), UTF_8) + how + scenario.folders(spec)).getBytes(UTF_8));
        String words = setting.name().toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9.]+", "-");
        String name =
            "%s-seed%d-%s.yaml"
                .formatted(
                    words.substring(0, Math.min(NAME_CHARACTERS, words.length())),
                    spec.seed(),
                    digest.substring(0, DIGEST_CHARACTERS));
        runs.putIfAbsent(digest, new StudyRun(folder.resolve(name), yaml, spec, setting));
        seeds.computeIfAbsent(setting, absent -> new ArrayList<>()).add(runs.get(digest));
      }
    }
  }

  public static void requireFew(long runs) {
    Require.that(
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
      Require.that(word.lines().count() == 1, "an option is empty, or has a line break");
      for (String part : word.startsWith("--") ? word.split("=", 2) : new String[] {word}) {
        if (Set.of("--data", "--test", "--config", "--network").contains(before)
            || (before.equals("--policy") && Files.isRegularFile(Path.of(part)))) {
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

  public Path folder() {
    return folder;
  }

  public List<Setting> settings() {
    return List.copyOf(seeds.keySet());
  }

  /** Says how far it is; on any thread. */
  public Progress progress() {
    double done = 0;
    double left = 0;
    int ended = 0;
    int elsewhere = 0;
    boolean early = false;
    for (StudyRun run : runs.values()) {
      done += run.roundsHere();
      left += run.ended ? 0 : run.job.rounds() - run.rounds();
      ended += run.ended ? 1 : 0;
      elsewhere += run.elsewhere ? 1 : 0;
      early |= run.job.stopAfter() != null || Trials.hasTarget(run.job);
    }
    long tasks = runs.values().stream().mapToLong(run -> run.tasks.sum()).sum();
    long sites = runs.values().stream().mapToLong(run -> run.sites).sum();
    return new Progress(runs.size(), ended, elsewhere, done, left, early, tasks, sites);
  }

  /**
   * Brings all runs to their end, together with other processes that work here.
   *
   * @param warnings hears each doubt about the data once, on any thread
   * @return the runs of each setting
   */
  public List<Trials> run(Consumer<String> warnings) throws InterruptedException {
    write();
    List<StudyRun> open = runs.values().stream().filter(run -> !run.ended).toList();
    foundEnded = runs.size() - open.size();
    if (!open.isEmpty()) {
      if (!cluster) {
        open.forEach(run -> Workers.requireRoom(run.job, workers == null ? 1 : workers));
      }
      new Lanes(folder, workers, cluster, threadsOfSite, warnings).work(open);
    }
    List<Trials> all = new ArrayList<>();
    for (Map.Entry<Setting, List<StudyRun>> each : seeds.entrySet()) {
      List<Trials.Trial> trials = new ArrayList<>();
      for (StudyRun run : each.getValue()) {
        trials.add(
            Trials.Trial.read(run.job, StudyFolder.out(run.file).resolve(StudyFolder.RESULT)));
      }
      all.add(new Trials(each.getKey().name(), trials));
    }
    return all;
  }

  /** Only writes the job files, for {@code simulate --next-of} on other machines. */
  public void write() {
    try {
      writeJobs();
    } catch (IOException e) {
      throw UserErrorException.failed(
          "the runs cannot be written to "
              + folder
              + " ("
              + OneLine.of(e)
              + "): name another --out",
          e);
    }
  }

  private void writeJobs() throws IOException {
    Files.createDirectories(folder);
    for (StudyRun run : runs.values()) {
      run.ended = StudyFolder.hasEnded(run.file);
      if (!run.ended
          && !(Files.exists(run.file)
              && StudyFolder.options(run.file).equals(run.setting.scenario().words()))) {
        // The options come first: whoever sees the job may take it.
        DurableFiles.write(
            StudyFolder.optionsFile(run.file),
            String.join("\n", run.setting.scenario().words()).getBytes(UTF_8));
        DurableFiles.write(run.file, run.yaml.getBytes(UTF_8));
      }
    }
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
}

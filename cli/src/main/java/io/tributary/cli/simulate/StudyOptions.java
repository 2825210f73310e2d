package io.tributary.cli.simulate;

import static java.util.stream.Collectors.joining;

import io.tributary.cli.progress.CtrlC;
import io.tributary.cli.progress.LiveLine;
import io.tributary.common.usage.Require;
import io.tributary.simulation.study.Study;
import io.tributary.simulation.study.Trials;
import io.tributary.training.jobs.JobChanges;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Option;

/** What {@code sweep} and {@code reproduce} have in common. */
public final class StudyOptions {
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
          "How many sites train at the same time. Results do not depend on it. Default: the machine's cores, divided by the threads per site.")
  Integer workers;

  @Option(
      names = "--plan-only",
      description = "Only write the job files, for `simulate --next-of FOLDER` on other machines.")
  boolean planOnly;

  public Path folder(String name) {
    return out != null ? out : Path.of("runs", name);
  }

  /**
   * One line of a table.
   *
   * @param set keys of the job that are changed, each value as YAML
   * @param options of {@code simulate}
   */
  public record Setting(String name, Map<String, String> set, List<String> options) {}

  /** Refuses settings whose models this machine will have no memory for, before any is read. */
  public void requireRoom(Path job, String option, List<Setting> settings) {
    for (Setting each : settings) {
      if (!planOnly && SimulateCommand.of(each.options()).scenario().cluster().isEmpty()) {
        JobChanges.outline(job, option, each.set())
            .ifPresent(outline -> outline.toTrain().require(1));
      }
    }
  }

  /** Parses the settings' options, and checks them as {@link Study} does. */
  public Study plan(
      Path job, String option, List<Setting> settings, Long firstSeed, int seeds, Path folder)
      throws IOException {
    List<Study.Setting> parsed =
        settings.stream()
            .map(each ->
                new Study.Setting(
                    each.name(),
                    each.set(),
                    SimulateCommand.of(each.options()).scenario().spelling(each.options())))
            .toList();
    Require.that(
        (workers == null && !planOnly) || parsed.get(0).scenario().cluster().isEmpty(),
        "a cluster's cores are its workers: leave out --workers and --plan-only");
    requireRoom(job, option, settings);
    return new Study(job, option, parsed, firstSeed, seeds, folder, workers);
  }

  /** Returns the runs of each setting; nothing with {@code --plan-only}. */
  public List<Trials> run(Study study, PrintWriter text, PrintWriter err)
      throws InterruptedException {
    if (planOnly) {
      study.write();
      LiveLine.finish();
      printPlan(study, text);
      return List.of();
    }
    LiveLine.show(new StudyDisplay(study));
    CtrlC.advise("Run the same command again to resume. Finished runs and rounds are kept.");
    List<Trials> all = study.run(warning -> err.println("warning: " + warning));
    LiveLine.finish();
    return all;
  }

  private static void printPlan(Study study, PrintWriter out) {
    Study.Progress now = study.progress();
    out.printf(
        "%d of %d runs are to do. On any number of machines, from this directory:%n",
        now.runs() - now.ended(), now.runs());
    study.settings().stream()
        .map(setting -> SimulateCommand.of(setting.scenario().words()).needingConsent())
        .map(own -> own.stream().flatMap(List::stream).map(word -> " " + word).collect(joining()))
        .distinct()
        .forEach(own -> out.println("  tributary simulate --next-of " + study.folder() + own));
    out.println("Then this command without --plan-only prints the table.");
    out.flush();
  }
}

package io.tributary.cli.job;

import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.history.ModelUse;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ShownState;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.system.OperatingSystem;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.views.JobResults;
import io.tributary.coordinator.views.JobViews;
import io.tributary.simulation.virtual.OwnModels;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** What one does when a job has ended: commands that are ready to be copied. */
public final class NextSteps {
  /** How this process was called, as the launcher tells. */
  private static final String COMMAND = "tributary.command";

  private NextSteps() {}

  /**
   * Prints where the model is, and the commands.
   *
   * @param coordinator the coordinator's YAML file
   */
  public static void print(PrintWriter out, JobSpec job, JobSummary summary, Path coordinator) {
    if (summary.modelDirectory() != null) {
      out.println("The model is in " + shown(Path.of(summary.modelDirectory())));
    }
    if (summary.modelDirectory() != null && onlySitesCanUse(job)) {
      out.println(
          "It lacks what each site keeps for itself: use finished/ in a site's state directory.");
    }
    out.println("What next:");
    String command = command();
    words(job, summary, coordinator).forEach(line -> out.println("  " + command + " " + line));
    String config = " --config " + word(coordinator.toString());
    if (ShownState.of(summary.outcome()) == ShownState.SUSPENDED) {
      out.println("The job goes on by itself when the coordinator is started again:");
      out.printf("  %s coordinator start%s%n", command, config);
    } else if (summary.modelDirectory() != null) {
      String name = word(job.name());
      out.println("To continue training, run these in two terminals:");
      out.printf("  %s coordinator start%s%n", command, config);
      out.printf("  %s job clone %s%s --name %s-2 --from-head%n", command, name, config, name);
    }
  }

  /** Prints the commands that export and verify an analysis, or go on with it. */
  public static void afterAnalysis(PrintWriter out, JobSummary summary, Path coordinator) {
    String name = word(summary.job());
    List<String> verbs =
        switch (ShownState.of(summary.outcome())) {
          case COMPLETED ->
              List.of(
                  "job report " + name + " --out " + name + ".html",
                  "job show " + name + " --output json",
                  "log verify");
          case SUSPENDED -> List.of("coordinator start");
          case PAUSED -> List.of("coordinator start", "job resume " + name);
          default -> List.of("job show " + name);
        };
    out.println("What next:");
    verbs.forEach(
        verb -> out.printf("  %s %s --config %s%n", command(), verb, word(coordinator.toString())));
  }

  /** The lines that say what to do with the directory of {@code simulate --out}. */
  public static List<String> afterSimulation(JobSpec job, Path out) {
    if (job.model().personal() != null) {
      return List.of(
          "That model lacks the personal tensors. Each site's own is in %s."
              .formatted(shown(out.resolve(OwnModels.DIRECTORY).resolve("SITE"))));
    } else if (onlySitesCanUse(job)) {
      return List.of();
    }
    List<String> lines = new ArrayList<>(List.of("What next:"));
    lines.add("  " + command() + " " + use(job.modelConfig(), out, ""));
    ModelUse.serve(job.modelConfig(), Path.of(shown(out)))
        .ifPresent(line -> lines.add("  " + command() + " " + line));
    useTrees(job, out).forEach(line -> lines.add("  " + command() + " " + line));
    if (job.model().base() != null && job.model().tuning().kind() == TuningRules.Kind.LORA) {
      lines.add(
          "  %s model export --model %s --format peft --out adapter"
              .formatted(command(), word(shown(out))));
    }
    return Collections.unmodifiableList(lines);
  }

  /**
   * Offers trees after the draft of a linear model.
   *
   * @param asked the options of that {@code job new}, which say how its table is read
   */
  static void offerTrees(PrintWriter out, ParseResult asked, Path draft) {
    List<String> words = new ArrayList<>(List.of("job", "new"));
    for (OptionSpec option : asked.matchedOptionsSet()) {
      if (!List.of("--out", "--name", "--objective", "--set").contains(option.longestName())) {
        for (String value : option.originalStringValues()) {
          words.addAll(
              option.arity().max() == 0
                  ? List.of(option.longestName() + (value.equals("false") ? "=false" : ""))
                  : value.startsWith("-")
                      ? List.of(option.longestName() + "=" + value)
                      : List.of(option.longestName(), value));
        }
      }
    }
    String name = draft.getFileName().toString().replaceFirst("\\.ya?ml$", "") + "-trees.yaml";
    boolean assumesSites = !asked.hasMatchedOption("--sites");
    words.addAll(List.of("--analysis", "trees", "--out", draft.resolveSibling(name).toString()));
    out.println(
        "Boosted trees also learn how columns interact, but reveal more of the rows. To draft them"
            + (assumesSites ? ", add --sites with the number of your sites to:" : ":"));
    out.println(
        "  "
            + command()
            + " "
            + words.stream().map(NextSteps::word).collect(Collectors.joining(" ")));
  }

  private static List<String> useTrees(JobSpec job, Path models) {
    String model = " --model " + word(shown(models));
    return !job.method().isAnalysis() || job.analysis().trees() == null
        ? List.of()
        : List.of(
            "predict" + model + " --data new.csv --out answers.csv",
            "serve" + model,
            "model export" + model + " --format xgboost --out trees.json");
  }

  private static boolean onlySitesCanUse(JobSpec job) {
    return job.model().personal() != null
        || (job.modelConfig() instanceof TableConfig table
            && table.features().stream().anyMatch(feature -> feature.scale() != null));
  }

  /** The commands without the program's name. */
  static List<String> words(JobSpec job, JobSummary summary, Path coordinator) {
    List<String> lines = new ArrayList<>();
    if (summary.modelDirectory() != null
        && !onlySitesCanUse(job)
        && ShownState.of(summary.outcome()) != ShownState.FAILED) {
      lines.add(use(job.modelConfig(), Path.of(summary.modelDirectory()), ""));
      ModelUse.serve(job.modelConfig(), Path.of(shown(Path.of(summary.modelDirectory()))))
          .ifPresent(lines::add);
    }
    String config = " --config " + word(coordinator.toString());
    lines.add("job show " + word(job.name()) + config);
    lines.add("log verify" + config);
    return lines;
  }

  /**
   * Prints the commands that follow {@code job wait}.
   *
   * @param route the options that lead to the coordinator
   */
  static void afterWaiting(PrintWriter out, JobView job, List<String> route) {
    String name = word(job.job());
    String to = route.stream().map(each -> " " + word(each)).collect(Collectors.joining());
    ShownState state = JobViews.state(job);
    List<String> lines = new ArrayList<>();
    if (state == ShownState.PAUSED
        || (state == ShownState.FAILED && Boolean.TRUE.equals(job.waitsForSites()))) {
      lines.add("job resume " + name + " --wait" + to);
    } else if (state == ShownState.FAILED || state == ShownState.STOPPED) {
      lines.add("job clone " + name + " --name " + name + "-2 --wait" + to);
    } else if (state == ShownState.COMPLETED && !JobResults.isDeleted(job)) {
      // A draft has the name of its data's directory.
      String target = Files.exists(Path.of(job.job())) ? name + "-result" : name;
      lines.add("job fetch " + name + " --out " + target + to);
      if (route.contains("--config")) { // a report is made from the coordinator's home
        lines.add("job report " + name + " --out " + name + ".html" + to);
      }
    }
    if (!lines.isEmpty()) {
      out.println("What next:");
      lines.forEach(line -> out.println("  " + command() + " " + line));
    }
  }

  /** One line that says where a site's finished model is, and how to use it there. */
  public static String atSite(Path models, Path site) {
    ModelConfig config = new ModelDirectory(models).description().config();
    return "The finished %s is in %s. Use it: %s %s"
        .formatted(
            AnalysisState.isOne(config) ? "analysis" : "model",
            shown(models),
            command(),
            use(config, models, " --config " + word(site.toString())));
  }

  private static String use(ModelConfig config, Path models, String reading) {
    return ModelUse.command(config, Path.of(shown(models)), reading);
  }

  /** Seen from here, if it lies below. */
  private static String shown(Path path) {
    Path here = Path.of("").toAbsolutePath();
    return path.startsWith(here) ? here.relativize(path).toString() : path.toString();
  }

  /** This program, as it was called. */
  public static String command() {
    return word(System.getProperty(COMMAND, "tributary"));
  }

  /** One word for a shell. */
  public static String word(String text) {
    return OperatingSystem.current().quote(text);
  }
}

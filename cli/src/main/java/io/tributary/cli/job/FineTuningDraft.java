package io.tributary.cli.job;

import static io.tributary.common.config.UserErrorException.usage;

import io.tributary.client.data.TextCorpus;
import io.tributary.client.data.TextDataset;
import io.tributary.client.data.cells.Words;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.Word;
import io.tributary.common.job.DataRules;
import io.tributary.common.job.JobSpec;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** Writes a first job that fine-tunes a pretrained classifier on labelled texts. It asks no hub. */
public final class FineTuningDraft {
  /** An English encoder that is small enough for a laptop. */
  public static final String DEFAULT_MODEL = "sentence-transformers/all-MiniLM-L6-v2";

  /**
   * Least texts for each class, in the mean. Rarer labels may be names, and a job goes to every
   * site.
   */
  private static final int TEXTS_A_CLASS = 2;

  private FineTuningDraft() {}

  /**
   * The text of the job.
   *
   * @param from where the texts are
   * @param model null for the default
   * @param name null for one after the texts' file
   * @param sites null to leave the cohort open
   * @throws UserErrorException if the texts make no job
   */
  public static String of(TextCorpus corpus, Path from, String model, String name, Integer sites) {
    if (model != null && model.isBlank()) {
      throw usage("--model is empty: name a model, such as " + DEFAULT_MODEL);
    }
    Map<String, Long> labels = labels(corpus);
    List<String> classes = classes(labels, from);
    List<String> twice =
        labels.keySet().stream().filter(label -> !classes.contains(label)).toList();

    String jobName = jobName(name, from);
    requireValid(jobName, classes, sites == null ? 2 : sites);
    return """
        # A draft: read it before it goes anywhere. Every site and the coordinator will see it.
        # Add the classes that other sites may have. All keys: docs/how-to/fine-tuning.md
        name: %s
        rounds: 10
        model: {from: %s, tuning: {kind: lora}}
        data: {classes: %s}
        """
            .formatted(
                jobName, modelName(model == null ? DEFAULT_MODEL : model), JobDraft.words(classes))
        + (twice.isEmpty()
            ? ""
            : "# WARNING: taken as the same classes in another case or spelling: "
                + OneLine.of(twice.toString())
                + "\n")
        + JobDraft.loneClasses(labels).map(warning -> warning + "\n").orElse("")
        + (sites == null ? "" : "round: {cohort: " + sites + "}  # how many sites\n");
  }

  static String modelName(String model) {
    return model.matches("[\\w.-]*/[\\w./-]+") ? model : Word.yaml(model);
  }

  /** How many texts have each spelling of a label. */
  private static Map<String, Long> labels(TextCorpus corpus) {
    Map<String, Long> labels = new TreeMap<>();
    for (TextDataset texts : corpus.readLabelled(null, null, List.of()).values()) {
      IntStream.range(0, texts.textCount())
          .mapToObj(texts::label)
          .filter(label -> !Words.isMissing(label))
          .forEach(label -> labels.merge(Words.key(label), 1L, Long::sum));
    }
    return labels;
  }

  private static List<String> classes(Map<String, Long> spellings, Path from) {
    List<String> labels = JobDraft.values(spellings);
    long count = spellings.values().stream().mapToLong(texts -> texts).sum();
    if (labels.size() < 2 || labels.size() > Math.max(2, count / TEXTS_A_CLASS)) {
      throw usage(
          "%s has %d different labels on %d texts, but a classifier needs 2 classes or more, with %d texts each on average: name another --label, or give more texts"
              .formatted(from, labels.size(), count, TEXTS_A_CLASS));
    }
    List<String> classes = new ArrayList<>(labels);
    if (classes.stream().allMatch(label -> label.matches("[0-9]{1,9}"))) {
      classes.sort(Comparator.comparingInt(Integer::parseInt));
    }
    try {
      return new DataRules(null, null, classes).classes();
    } catch (IllegalArgumentException e) {
      throw usage(
          "a label of %s cannot be a class (%s): rename it, or map it by data.labels in the file of --config"
              .formatted(from, OneLine.of(e.getMessage())),
          e);
    }
  }

  /** Checks all but the model, for which a small one stands in. */
  private static void requireValid(String name, List<String> classes, int sites) {
    JobSpec unusedValid =
        JobSpec.fromYaml(
            """
            name: %s
            rounds: 1
            model: {width: 8, layers: 1, heads: 1, feed-forward-width: 8, context-length: 8,
              stack: encoder, head: {kind: classification, classes: %s}}
            data: {classes: %s}
            local: {learning-rate: 0.01, batch-size: 1, steps: 1}
            round: {cohort: %s}
            """
                .formatted(name, classes.size(), JobDraft.words(classes), sites));
  }

  static String jobName(String name, Path from) {
    String file = String.valueOf(from.toAbsolutePath().normalize().getFileName());
    return Word.yaml(
        name != null
            ? name
            : JobDraft.nameOf(file.replaceFirst("(?i)\\.[^.]*(\\.gz)?$", ""), "texts"));
  }
}

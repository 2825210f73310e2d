package io.tributary.client.draft;

import static io.tributary.common.config.UserErrorException.usage;

import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.Records;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.texts.LabelLayout;
import io.tributary.client.data.texts.TextCorpus;
import io.tributary.client.data.texts.TextDataset;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.Word;
import io.tributary.common.head.ClassMatch;
import io.tributary.common.history.Histories;
import io.tributary.common.job.DataRules;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.tags.TagSet;
import io.tributary.training.pretrained.checkpoint.TaskHead;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Writes a first job that fine-tunes a pretrained model on labelled texts. It asks no hub. */
public final class FineTuningDraft {
  /** An English encoder that is small enough for a laptop. */
  public static final String DEFAULT_MODEL = "sentence-transformers/all-MiniLM-L6-v2";

  /**
   * Least texts for each class, in the mean. Rarer labels may be names, and a job goes to every
   * site.
   */
  private static final int TEXTS_A_CLASS = 2;

  /**
   * What the command line says of the task; a null objective follows from the labels, and a null
   * label column is detected.
   */
  public record Wanted(Objective objective, boolean pairs, String label) {}

  private FineTuningDraft() {}

  /**
   * The text of the job.
   *
   * @param from where the texts are
   * @param model null for the default
   * @param name null for one after the texts' file
   * @param sites null to leave the cohort open
   * @param otherLanguage names the texts' language, unless it is English
   * @throws UserErrorException if the texts make no job
   */
  public static String of(
      TextCorpus corpus,
      Path from,
      Wanted wanted,
      String model,
      String name,
      Integer sites,
      Function<Collection<TextDataset>, Optional<String>> otherLanguage,
      RareValues rare) {
    if (model != null && model.isBlank()) {
      throw usage("--model is empty: name a model, such as " + DEFAULT_MODEL);
    }
    LabelLayout layout = LabelLayout.of(corpus.labelledTables());
    Collection<TextDataset> parts = corpus.readLabelled(null, null, List.of()).values();
    TaskDraft task =
        new TaskDraft(
            () ->
                parts.stream()
                    .flatMap(
                        part -> IntStream.range(0, part.textCount()).mapToObj(part::annotated)),
            parts.stream()
                .flatMapToLong(part ->
                    IntStream.range(0, part.textCount())
                        .mapToLong(text ->
                            part.persons() == null ? Records.NOBODY : part.persons()[text])),
            layout,
            from,
            rare);
    Objective objective = task.objective(wanted.objective());
    boolean pairs = wanted.pairs() || corpus.looksLikePairs();
    if (pairs && !task.texts().allMatch(AnnotatedText::isPair)) {
      throw usage("pairs need two columns: name them, as by --text FIRST --text SECOND");
    }
    String keys = taskKeys(task, objective, wanted.label(), pairs, from, model, sites);

    return """
    # A draft: read it before it goes anywhere. Every site and the coordinator will see it.
    # %s. See docs/how-to/%s.md
    name: %s
    """
            .formatted(
                advice(objective),
                objective == Objective.CLASSIFICATION && !pairs ? "fine-tuning" : "text-tasks",
                validName(name, from, sites))
        + (model == null
            ? DraftedEncoder.lines(parts, otherLanguage.apply(parts), objective, pairs)
            : "model: {from: " + modelName(model) + "}\n")
        + keys;
  }

  static String advice(Objective objective) {
    return objective == Objective.REGRESSION
        ? "Check the label's scaling"
        : "Add the classes that other sites may have";
  }

  static String validName(String name, Path from, Integer sites) {
    String jobName = jobName(name, from);
    requireValid(jobName, sites == null ? 2 : sites);
    return jobName;
  }

  /** The lines of the objective, the data and the cohort. */
  static String taskKeys(
      TaskDraft task,
      Objective objective,
      String labelColumn,
      boolean pairs,
      Path from,
      String model,
      Integer sites) {
    String data =
        data(task, objective, pairs ? ", pairs: true}\n" : "}\n", from, earlierClasses(model));
    if (labelColumn != null && !labelColumn.equals("label")) { // for simulate and evaluate
      String column = "label: {name: " + Word.yaml(labelColumn);
      data =
          objective == Objective.REGRESSION
              ? column + ", " + data.substring("label: {".length())
              : column + "}, " + data;
    }
    return (objective == Objective.CLASSIFICATION ? "" : "objective: " + objective + "\n")
        + "data: {"
        + data
        + (sites == null ? "" : "round: {cohort: " + sites + "}  # how many sites\n");
  }

  /** Returns the classes of a model or an export in a directory; none for any other model. */
  private static List<String> earlierClasses(String model) {
    if (model == null || !new File(model).isDirectory()) {
      return List.of();
    }
    ModelDirectory ours = ModelDirectory.at(Path.of(model));
    if (Files.exists(ours.path().resolve(ModelDirectory.DESCRIPTION_FILE))) {
      return Objects.requireNonNullElse(ours.description().classes(), List.of());
    }
    // The classes of a checkpoint from outside, such as ImageNet's, are seldom wanted.
    return Stream.of("config.json", "base_config.json")
        .map(Path.of(model)::resolve)
        .filter(file -> Files.exists(file) && Histories.ofExport(Path.of(model)).isPresent())
        .findFirst()
        .map(HuggingFaceConfig::read)
        .flatMap(TaskHead::stated)
        .map(TaskHead::classes)
        .orElse(List.of());
  }

  /**
   * A job that continues a model must list the classes without new records too, or it drops them.
   */
  private static List<String> after(List<String> earlier, List<String> found) {
    return ClassMatch.overlap(found, earlier)
        ? Stream.concat(earlier.stream(), ClassMatch.beside(found, earlier).stream()).toList()
        : found;
  }

  static String modelName(String model) {
    return model.matches("[\\w.-]*/[\\w./-]+") ? model : Word.yaml(model);
  }

  /** The keys of {@code data} with their end, and warnings below them. */
  private static String data(
      TaskDraft task, Objective objective, String end, Path from, List<String> earlier) {
    if (objective == Objective.REGRESSION) {
      return "label: " + task.scaling() + end;
    }
    if (objective == Objective.TOKEN_CLASSIFICATION) {
      List<String> known = new TagSet(earlier).types();
      return (task.marksEntities() ? "entities: " : "classes: ")
          + JobDraft.words(after(known, task.listed(checked(task.types(), from), known, objective)))
          + end;
    }
    List<String> all =
        (objective == Objective.MULTI_LABEL ? task.labelSets() : task.labels()).toList();
    // A program may have saved the code 1 as 1.0. Beside other names, 1.0 is a name.
    boolean codes =
        all.stream().distinct().map(Words::key).allMatch(label -> label.matches("-?[0-9]+"));
    Map<String, Long> labels =
        all.stream()
            .collect(
                Collectors.groupingBy(
                    label ->
                        codes ? Words.key(label) : Normalizer.normalize(label, Normalizer.Form.NFC),
                    TreeMap::new,
                    Collectors.counting()));
    List<String> classes = task.listed(classes(labels, from), earlier, objective);
    ClassOrder order = ClassOrder.of(classes, labels);
    Vocabulary listed = Vocabulary.ofValues(classes);
    List<String> twice =
        labels.keySet().stream()
            .filter(label -> !classes.contains(label) && listed.contains(label))
            .toList();
    return "classes: "
        + (objective == Objective.MULTI_LABEL
            ? JobDraft.words(after(earlier, classes)) + end + task.splitRemark()
            : JobDraft.words(after(earlier, order.classes()))
                + end
                + (ClassMatch.overlap(classes, earlier) ? "" : order.remark())
                + task.unsplitRemark())
        + (twice.isEmpty()
            ? ""
            : "# WARNING: taken as the same classes in another case or spelling: "
                + OneLine.of(twice.toString())
                + "\n");
  }

  private static List<String> classes(Map<String, Long> spellings, Path from) {
    List<String> labels = JobDraft.values(spellings);
    long count = spellings.values().stream().mapToLong(texts -> texts).sum();
    if (labels.size() < 2 || labels.size() > Math.max(2, count / TEXTS_A_CLASS)) {
      throw usage(
          "%s has %d different labels on %d examples, but a classifier needs 2 classes or more, with %d examples each on average: name another --label, or give more"
              .formatted(from, labels.size(), count, TEXTS_A_CLASS));
    }
    List<String> classes = new ArrayList<>(labels);
    if (classes.stream().allMatch(label -> label.matches("[0-9]{1,9}"))) {
      classes.sort(Comparator.comparingInt(Integer::parseInt));
    }

    return checked(classes, from);
  }

  private static List<String> checked(List<String> classes, Path from) {
    try {
      return DataRules.builder().classes(classes).build().classes();
    } catch (IllegalArgumentException e) {
      throw usage(
          "a label of %s cannot be a class (%s): rename it, or map it by data.labels in the file of --config. For several labels in a cell, add --objective multi-label"
              .formatted(from, OneLine.of(e.getMessage())),
          e);
    }
  }

  /** Checks name and cohort in a job with a small model. */
  private static void requireValid(String name, int sites) {
    JobSpec unusedValid =
        JobSpec.fromYaml(
            """
            name: %s
            rounds: 1
            model: {width: 8, layers: 1, heads: 1, feed-forward-width: 8, context-length: 8}
            local: {learning-rate: 0.01, batch-size: 1, steps: 1}
            round: {cohort: %s}
            """
                .formatted(name, sites));
  }

  static String jobName(String name, Path from) {
    String file = String.valueOf(from.toAbsolutePath().normalize().getFileName());
    return Word.yaml(
        name != null
            ? name
            : JobDraft.nameOf(file.replaceFirst("(?i)\\.[^.]*(\\.gz)?$", ""), "texts"));
  }
}

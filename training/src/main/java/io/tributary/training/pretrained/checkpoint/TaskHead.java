package io.tributary.training.pretrained.checkpoint;

import io.tributary.common.config.Checks;
import io.tributary.common.config.OneLine;
import io.tributary.common.head.ClassMatch;
import io.tributary.common.model.HeadRules;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.Modality;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a head answers, by name.
 *
 * @param classes null for a language model and for a number
 */
public record TaskHead(HeadRules.Kind kind, List<String> classes) {

  private static final Logger LOG = LoggerFactory.getLogger(TaskHead.class);

  private static final Set<Integer> IMAGENET_CLASSES = Set.of(1000, 1001, 21_841, 21_843);

  /** The heads whose loss was told: one command reads its job several times. */
  private static final Set<List<TaskHead>> REPLACED = ConcurrentHashMap.newKeySet();

  /**
   * The head for a job: the checkpoint's own, unless the job asks for something else.
   *
   * @param kind null if the job does not say
   * @param wanted the job's classes, or null
   */
  public static TaskHead chosen(
      HeadRules.Kind kind,
      List<String> wanted,
      Optional<TaskHead> trained,
      boolean encoder,
      boolean matchesByName) {
    TaskHead chosen = choose(kind, wanted, trained, encoder);
    trained
        .filter(own ->
            !own.equals(chosen)
                && !chosen.kind.languageModel()
                && !own.isOfPretraining()
                && !(matchesByName && chosen.continues(own))
                && REPLACED.add(List.of(own, chosen)))
        .ifPresent(own ->
            LOG.warn(
                "the checkpoint's trained head does {} but the job asks for {}, so a new head starts from chance. To keep the trained one, set its classes, and map the sites' labels by data.labels",
                own.shown(),
                chosen.shown()));
    return chosen;
  }

  /** Whether it can take over some rows of a trained head. */
  public boolean continues(TaskHead trained) {
    return kind == trained.kind
        && !trained.isOfPretraining()
        && ClassMatch.overlap(classes, trained.classes);
  }

  /** Nobody expects to keep the head of ImageNet. */
  private boolean isOfPretraining() {
    return IMAGENET_CLASSES.contains(logits());
  }

  /** Refuses a head that answers at each token. */
  public static void requireForImages(HeadRules.Kind kind) {
    if (kind.languageModel() || kind == HeadRules.Kind.TOKEN_CLASSIFICATION) {
      throw new IllegalArgumentException(
          "it reads images, and has no head %s: choose the objective classification, multi-label or regression"
              .formatted(kind));
    }
  }

  private String shown() {
    return kind + (classes == null ? "" : " of " + OneLine.of(classes.toString()));
  }

  private static TaskHead choose(
      HeadRules.Kind kind, List<String> wanted, Optional<TaskHead> trained, boolean encoder) {
    Optional<TaskHead> own =
        trained
            .filter(head -> kind == null || kind == head.kind)
            .filter(head -> head.answers(wanted));
    if (own.isPresent()) {
      if (wanted != null
          && !wanted.equals(own.get().classes)
          && wanted.containsAll(own.get().classes)) {
        throw new IllegalArgumentException(
            "data.classes is %s but the trained head answers %s: use that order, or leave data.classes out"
                .formatted(wanted, own.get().classes));
      }
      return own.get();
    } else if (kind != null && (kind.languageModel() || kind == HeadRules.Kind.REGRESSION)) {
      return new TaskHead(kind, null);
    } else if (wanted != null) {
      Checks.range("the number of data.classes", wanted.size(), 2, HeadRules.MAX_CLASSES);
      return new TaskHead(kind == null ? HeadRules.Kind.CLASSIFICATION : kind, wanted);
    } else if (kind == null && !encoder) {
      return new TaskHead(HeadRules.Kind.CAUSAL_LM, null);
    }
    throw new IllegalArgumentException(
        (kind == null
                ? "it is an encoder without a trained classifier"
                : "it has no trained head for " + kind)
            + ": set data.classes, or let `tributary job new` draft the job from labelled data. It predicts only after that job");
  }

  /** The trained head that a {@code config.json} states, if any. */
  public static Optional<TaskHead> stated(HuggingFaceConfig config) {
    // transformers leaves the default of two labels out.
    return stated(
        config,
        config.has("id2label")
            ? config.group("id2label").node().size()
            : config.size("num_labels", 2));
  }

  /** The trained head with so many logits that a {@code config.json} states, if any. */
  static Optional<TaskHead> stated(HuggingFaceConfig config, long logits) {
    boolean tags = isOf(config, "ForTokenClassification");
    boolean images = isOf(config, "ForImageClassification");
    if (!(tags || images || isOf(config, "ForSequenceClassification"))
        || logits < (tags ? 2 : 1)
        || logits > HeadRules.MAX_CLASSES) {
      return Optional.empty();
    } else if (logits == 1) {
      return Optional.of(new TaskHead(HeadRules.Kind.REGRESSION, null));
    }
    HeadRules.Kind kind =
        tags
            ? HeadRules.Kind.TOKEN_CLASSIFICATION
            : switch (config.text("problem_type")) {
              case "", "single_label_classification" -> HeadRules.Kind.CLASSIFICATION;
              case "multi_label_classification" -> HeadRules.Kind.MULTI_LABEL;
              default -> null; // several numbers
            };
    List<String> names = StatedClasses.of(config, Math.toIntExact(logits));
    return Optional.ofNullable(kind)
        .map(known -> new TaskHead(known, images ? StatedClasses.shortened(names) : names));
  }

  static boolean isOf(HuggingFaceConfig config, String classEnding) {
    return config.keys().path("architectures").path(0).asText().endsWith(classEnding);
  }

  /** Letter case does not count, unless it tells two classes apart. */
  private boolean answers(List<String> wanted) {
    if (wanted == null || classes == null) {
      return wanted == null;
    }
    return Set.copyOf(classes).equals(Set.copyOf(wanted))
        || (wanted.size() == classes.size()
            && lowerCase(classes).size() == classes.size()
            && lowerCase(classes).equals(lowerCase(wanted)));
  }

  private static Set<String> lowerCase(List<String> names) {
    return names.stream().map(name -> name.toLowerCase(Locale.ROOT)).collect(Collectors.toSet());
  }

  /** Of a head that is no language model's. */
  public int logits() {
    return classes == null ? 1 : classes.size();
  }

  public static TaskHead forJob(
      HuggingFaceConfig config, HeadRules.Kind kind, List<String> wanted) {

    boolean images = Modality.of(config) == Modality.IMAGES;
    TaskHead head = chosen(kind, wanted, stated(config), images, /* matchesByName= */ false);
    if (images) {
      requireForImages(head.kind());
    }
    return head;
  }

  public HeadRules rules() {
    return kind.languageModel()
        ? HeadRules.languageModel(kind, false)
        : HeadRules.ofFamily(kind, logits());
  }
}

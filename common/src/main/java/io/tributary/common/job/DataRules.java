package io.tributary.common.job;

import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import io.tributary.common.config.Checks;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.Word;
import io.tributary.common.model.Feature;
import io.tributary.common.model.ImageSize;
import io.tributary.common.model.Label;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.VisionRules;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * How a site's data is used.
 *
 * @param heldOutShare share of the text, or of the examples, that is never trained on and judges
 *     the model; default 0.1
 * @param maskedShare share of the tokens that is hidden: masked-language-model and infilling alone;
 *     default 0.15
 * @param classes classification: the labels in the order of the model's answers, which all sites
 *     agree on; each maps its own labels to them. Custom objectives: for the trainers to read.
 *     Short for {@code label.classes}
 * @param features the columns that a model of tables reads
 * @param label what the model answers
 * @param image the size of the pictures that a model reads, in place of features
 * @param columns of which a job with {@code objective: statistics} asks
 * @param stratified true: of each class of a table exactly the share is held out; null: by chance
 * @param augment random changes of the images that a pretrained model trains on; null for none
 * @param beginToken true: a language model reads plain text after the begin token that its
 *     tokenizer adds; null: without it
 * @param patientIds true: a patient's records are kept together. Without a site's {@code
 *     data.person}, DICOM's Patient ID or a column such as {@code patient_id} tells whose they are
 */
public record DataRules(
    Double heldOutShare,
    Double maskedShare,
    @JsonDeserialize(contentUsing = Word.class) List<String> classes,
    List<Feature> features,
    Label label,
    ImageSize image,
    List<Statistics.Column> columns,
    Boolean stratified,
    Augmentation augment,
    Boolean beginToken,
    Boolean patientIds) {
  /** A tenth is held out. */
  public static final DataRules DEFAULT = builder().build();

  /** Infilling leaves room for sentinels and an end only in windows of this many tokens. */
  private static final int MIN_INFILLING_CONTEXT = 8;

  /** Of a job that trains; one that only evaluates may use all rows of a table. */
  static final double MAX_HELD_OUT_SHARE = 0.5;

  private static final double DEFAULT_MASKED_SHARE = 0.15;

  private static final int MAX_CLASS_CHARACTERS = 200;

  /** Fills the default and checks each value by itself. */
  public DataRules {
    if (image != null) { // pictures are a table with one column, the label
      Checks.absent(
          "data.features",
          features == null || features.isEmpty() ? null : "set",
          "jobs without data.image");
      Checks.required("data.label.classes", label == null ? classes : label, "data.image");
      features = List.of();
      label =
          Kinds.with(
              label == null ? new Label(null, null, null, null, null, null) : label,
              "name",
              "label");
    }
    if (columns != null) {
      columns.forEach(column -> Checks.required("an entry of data.columns", column));
      Checks.range("the number of data.columns", columns.size(), 1, Statistics.MAX_COLUMNS);
      Checks.range(
          "the number of values in data.columns",
          columns.stream()
              .mapToInt(column -> column.values() == null ? 0 : column.values().size())
              .sum(),
          0,
          Feature.MAX_VALUES);
      if (columns.stream().map(Statistics.Column::name).distinct().count() < columns.size()) {
        throw new IllegalArgumentException("data.columns names a column twice: name each once");
      }
      columns = List.copyOf(columns);
    }
    heldOutShare = heldOutShare == null ? 0.1 : heldOutShare;
    if (heldOutShare != 0 && heldOutShare != 1) { // the job says whether it may be none or all
      Checks.range(
          "data.held-out-share", heldOutShare, 0.01, features == null ? MAX_HELD_OUT_SHARE : 1);
    }
    if (label != null) { // each kind of job has its classes in one place, however they were written
      if (label.classes() != null) {
        Checks.absent("data.classes", classes, "jobs without data.label.classes");
        classes = label.classes();
      }
      if (features != null) {
        label = Kinds.with(label, "classes", classes);
        classes = null;
      } else {
        Checks.absent(
            "the scaling of data.label",
            label.range() != null
                ? label.range()
                : label.mean() != null ? label.mean() : label.deviation(),
            "jobs with data.features");
        label = label.name() == null ? null : Kinds.with(label, "classes", null);
      }
    }
    features = features == null ? null : features.stream().toList();
    beginToken = Boolean.TRUE.equals(beginToken) ? true : null;
    patientIds = Boolean.TRUE.equals(patientIds) ? true : null;
    stratified = Boolean.TRUE.equals(stratified) ? true : null;
    if (image != null || features == null || label == null || label.classes() == null) {
      Checks.absent("data.stratified", stratified, "tables with classes");
    }
    if (maskedShare != null) {
      Checks.range("data.masked-share", maskedShare, 0.01, 0.5);
    }
    if (classes != null) {
      classes = List.copyOf(classes);
      requireClassNames(classes);
    }
  }

  /** The classes of a table or of texts; null if the model answers with none. */
  public List<String> classNames() {
    return features == null || label == null ? classes : label.classes();
  }

  private static void requireClassNames(List<String> classes) {
    Set<String> seen = new HashSet<>();
    for (String name : classes) {
      // Stored jobs may have a name that ends in a space.
      if (name.isBlank()
          || !name.stripTrailing().equals(OneLine.of(name).strip())
          || name.codePointCount(0, name.length()) > MAX_CLASS_CHARACTERS) {
        throw new IllegalArgumentException(
            "data.classes has \"%s\" but a class has 1 to %d printable characters, and begins with no space"
                .formatted(OneLine.of(name), MAX_CLASS_CHARACTERS));
      }
      if (!seen.add(name)) {
        throw new IllegalArgumentException(
            "data.classes has " + name + " twice: name each class once");
      }
    }
  }

  /** The rules with the defaults of a objective; refuses what it does not use. */
  DataRules completed(Objective objective, ModelConfig model) {
    if (VisionRules.of(model).isEmpty()) {
      Checks.absent(
          "data.augment",
          augment == null ? null : "set",
          "pretrained models of images (model.from)");
      if (features == null && image == null && objective != Objective.ANALYSIS) {
        Checks.absent("data.patient-ids", patientIds, "models of images and of tables");
      }
    }
    if (maskedShare != null && !objective.hidesTokens()) {
      throw notUsed("masked-share", maskedShare, objective, "masked-language-model or infilling");
    }
    if (beginToken != null && objective != Objective.LANGUAGE_MODEL) {
      throw notUsed("begin-token", true, objective, "language-model");
    }
    if (!(model instanceof TextModelConfig text)) {
      return this; // what the classes of an external network are is between job and trainers
    }
    if (objective != Objective.CLASSIFICATION && !objective.scoredByF1()) {
      if (classes != null) {
        throw notUsed("classes", classes, objective, "classification");
      }
    } else {
      requireClasses(text);
    }
    if (objective == Objective.INFILLING && text.contextLength() < MIN_INFILLING_CONTEXT) {
      throw new IllegalArgumentException(
          "model.context-length is %s but infilling needs at least %s"
              .formatted(text.contextLength(), MIN_INFILLING_CONTEXT));
    }
    return objective.hidesTokens() && maskedShare == null
        ? DataRules.builder().heldOutShare(heldOutShare).maskedShare(DEFAULT_MASKED_SHARE).build()
        : this;
  }

  private void requireClasses(TextModelConfig model) {
    int answers = model.head().classes();
    if (classes == null) {
      throw new IllegalArgumentException(
          "data.classes is missing: name the "
              + answers
              + " classes of model.head.classes, in their order");
    }
    if (classes.size() != answers) {
      throw new IllegalArgumentException(
          "data.classes has %s names but model.head.classes is %s: make them equal"
              .formatted(classes.size(), answers));
    }
  }

  private static IllegalArgumentException notUsed(
      String key, Object value, Objective objective, String users) {
    return new IllegalArgumentException(
        ("data.%s is %s but the objective %s does not use it: leave it out, or choose a model for"
                + " %s")
            .formatted(key, value, objective, users));
  }

  /** Returns a builder, whose callers need no change when this record gets another component. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Sets the components of {@link DataRules} by name. A key that is not set gets the default that
   * it has in a file.
   */
  public static final class Builder {
    private Double heldOutShare;
    private Double maskedShare;
    private List<String> classes;
    private List<Feature> features;
    private Label label;
    private ImageSize image;
    private List<Statistics.Column> columns;
    private Boolean stratified;
    private Augmentation augment;
    private Boolean beginToken;
    private Boolean patientIds;

    private Builder() {}

    public Builder heldOutShare(Double heldOutShare) {
      this.heldOutShare = heldOutShare;
      return this;
    }

    public Builder maskedShare(Double maskedShare) {
      this.maskedShare = maskedShare;
      return this;
    }

    public Builder classes(List<String> classes) {
      this.classes = classes;
      return this;
    }

    public Builder features(List<Feature> features) {
      this.features = features;
      return this;
    }

    public Builder label(Label label) {
      this.label = label;
      return this;
    }

    public Builder image(ImageSize image) {
      this.image = image;
      return this;
    }

    public Builder columns(List<Statistics.Column> columns) {
      this.columns = columns;
      return this;
    }

    public Builder stratified(Boolean stratified) {
      this.stratified = stratified;
      return this;
    }

    public Builder augment(Augmentation augment) {
      this.augment = augment;
      return this;
    }

    public Builder beginToken(Boolean beginToken) {
      this.beginToken = beginToken;
      return this;
    }

    public Builder patientIds(Boolean patientIds) {
      this.patientIds = patientIds;
      return this;
    }

    /** Makes the record, with the checks of its constructor. */
    public DataRules build() {
      return new DataRules(
          heldOutShare,
          maskedShare,
          classes,
          features,
          label,
          image,
          columns,
          stratified,
          augment,
          beginToken,
          patientIds);
    }
  }
}

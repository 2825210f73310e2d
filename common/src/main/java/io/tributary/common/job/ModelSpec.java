package io.tributary.common.job;

import io.tributary.common.config.Checks;
import io.tributary.common.config.Kinds;
import io.tributary.common.model.AttentionRules;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelPresets;
import io.tributary.common.model.NormRules;
import io.tributary.common.model.PositionRules;
import io.tributary.common.model.RecurrentConfig;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Which model: a preset, or all sizes, or a preset with some sizes and parts changed.
 *
 * <p>What is absent is the preset's, or without a preset the default of {@link TransformerConfig}.
 * A part that is stated takes the preset's place whole: its own absent keys have their defaults.
 * {@link TransformerConfig} says what the sizes and parts mean.
 *
 * @param preset a name of {@link ModelPresets}
 * @param tokenizer {@code bytes}, or {@code sha256:} and the digest of a {@code tokenizer.json}
 * @param recurrent a recurrent model instead of a transformer
 * @param external a network that sites compute by programs of their own, instead of a model of the
 *     family
 * @param initialWeights digest of a model in the coordinator's home that training starts from, 64
 *     hexadecimal digits; absent: from the seed
 * @param network the hidden layers of a model of tables, instead of a preset
 * @param initializer how the first weights of a model of tables are drawn
 * @param personal names of tensors that each site trains for itself and never sends; {@code *}
 *     stands for any text
 * @param base the frozen pretrained model, to which {@code model.from} of a job's file is resolved
 */
public record ModelSpec(
    String preset,
    Integer vocabularySize,
    Integer width,
    Integer layers,
    Integer heads,
    Integer feedForwardWidth,
    Integer contextLength,
    Stack stack,
    PositionRules position,
    AttentionRules attention,
    NormRules norm,
    FeedForwardRules feedForward,
    HeadRules head,
    Boolean biases,
    TuningRules tuning,
    String tokenizer,
    Recurrent recurrent,
    ExternalConfig external,
    String initialWeights,
    List<TableConfig.Layer> network,
    TableConfig.FirstWeights initializer,
    List<String> personal,
    BaseModel base) {
  private static final int BYTE_VALUES = 256;
  private static final int MAX_PERSONAL = 4_096;
  private static final int MAX_PERSONAL_CHARACTERS = 256;
  private static final int MAX_PERSONAL_STARS = 64;
  private static final Map<String, Integer> DEFAULT_SIZES =
      Map.of("vocabulary-size", BYTE_VALUES, "embedding-width", 8);

  /**
   * What only a recurrent model has; its width, layers and context stand beside it.
   *
   * @param cell lstm or gru
   * @param embeddingWidth size of a token's vector
   */
  public record Recurrent(RecurrentConfig.Cell cell, Integer embeddingWidth) {}

  /** Checks the digest; the {@link JobSpec} checks that sizes and parts make a model. */
  public ModelSpec {
    if (base != null) {
      Checks.absent("model.preset", preset, "jobs without model.from");
    }
    if (initialWeights != null) {
      Checks.digest("model.initial-weights", initialWeights, "a model's digest");
    }
    if (personal != null) {
      Checks.range("the number of model.personal", personal.size(), 1, MAX_PERSONAL);
      for (String name : personal) {
        Checks.required("a name in model.personal", name);
        Checks.range(
            "the length of a name in model.personal", name.length(), 1, MAX_PERSONAL_CHARACTERS);
      }
      Checks.range(
          "the number of * in model.personal",
          personal.stream().flatMapToInt(String::chars).filter(c -> c == '*').count(),
          0,
          MAX_PERSONAL_STARS);
      personal = List.copyOf(personal);
    }
  }

  /** Exactly this transformer. */
  public static ModelSpec of(TransformerConfig config) {
    return Kinds.create(ModelSpec.class, Kinds.parameters(config));
  }

  /**
   * The model of the family, all sizes and parts resolved.
   *
   * @throws IllegalArgumentException if the model is an external one
   */
  public TextModelConfig textConfig() {
    if (config() instanceof TextModelConfig text) {
      return text;
    }
    throw new IllegalArgumentException(
        "model.external is set but this needs a model of the family: name a model.preset");
  }

  /**
   * The model, all sizes and parts resolved.
   *
   * @throws IllegalArgumentException if they make none
   */
  public ModelConfig config() {
    Map<String, Object> stated = Kinds.parameters(this);
    stated.keySet().removeAll(Set.of("external", "initial-weights", "personal"));
    if (readsTables()) {
      throw new IllegalArgumentException(
          "the model reads tables: the job must set data.features and data.label");
    }
    if (external != null) {
      requireOnly(
          Set.of(),
          stated,
          "model.external is too, whose tensors say everything: leave one of them out");
      return external;
    }
    stated.keySet().removeAll(Set.of("preset", "recurrent"));
    TextModelConfig base = preset == null ? null : ModelPresets.config(preset);
    if (recurrent == null && !(base instanceof RecurrentConfig)) {
      return resolved(TransformerConfig.class, base, stated);
    }
    if (base instanceof TransformerConfig) {
      throw new IllegalArgumentException(
          "model.recurrent is set but model.preset is "
              + preset
              + ", a transformer: leave one of them out");
    }
    requireOnly(
        Kinds.components(RecurrentConfig.class).keySet(),
        stated,
        "the model is recurrent and has none: leave it out");
    if (recurrent != null) {
      stated.putAll(Kinds.parameters(recurrent));
    }
    return resolved(RecurrentConfig.class, base, stated);
  }

  /** The model of a job with this data, whose columns are part of a model of tables. */
  ModelConfig config(DataRules data) {
    if (!readsTables()) {
      if (preset != null) {
        var unusedKnown = ModelPresets.config(preset); // a misspelt one is no fault of the data
      }
      Checks.absent(
          data.image() != null ? "data.image" : "data.features",
          data.features() == null ? null : "set",
          "model.network and the presets " + String.join(", ", TableConfig.PRESETS));
      Checks.absent("model.initializer", initializer, "models of tables and images");
      return config();
    }
    boolean mlp = network == null && preset.equals("mlp");
    boolean cnn = network == null && preset.equals("cnn");
    if (cnn) {
      Checks.required("data.image", data.image(), "the preset cnn");
    }
    requireOnly(
        mlp
            ? Set.of("initial-weights", "initializer", "preset", "width", "layers")
            : cnn
                ? Set.of("initial-weights", "initializer", "preset", "width")
                : Set.of("initial-weights", "initializer", network == null ? "preset" : "network"),
        Kinds.parameters(this),
        "this model of tables has none: leave it out");
    List<TableConfig.Layer> hidden =
        mlp
            ? TableConfig.mlp(layers == null ? 2 : layers, width == null ? 64 : width)
            : cnn ? TableConfig.cnn(width == null ? 512 : width) : network;
    if (mlp && data.image() != null) {
      hidden =
          Stream.concat(
                  Stream.of(new TableConfig.Layer(TableConfig.Kind.FLATTEN, null, null)),
                  hidden.stream())
              .toList();
    }
    TableConfig table =
        new TableConfig(
            data.features(),
            data.label(),
            hidden == null ? List.of() : hidden,
            data.image(),
            initializer);
    String fitting = data.classNames() == null ? "linear-regression" : "logistic-regression";
    if (hidden == null && !preset.equals(fitting)) {
      throw new IllegalArgumentException(
          "model.preset is %s but data.label has %s: take %s"
              .formatted(preset, data.classNames() == null ? "no classes" : "classes", fitting));
    }
    return table;
  }

  /** Whether a tensor stays at its site. */
  public boolean isPersonal(TensorSpec tensor) {
    return personal != null && personal.stream().anyMatch(name -> names(name, tensor));
  }

  /** Without a regular expression: a stranger's pattern must not take long. */
  private static boolean names(String pattern, TensorSpec tensor) {
    String name = tensor.name();
    if (pattern.indexOf('*') < 0) {
      return name.equals(pattern);
    }
    String[] parts = pattern.split("\\*", -1);
    if (!name.startsWith(parts[0])) {
      return false;
    }
    int at = parts[0].length();
    for (int i = 1; i < parts.length - 1; i++) {
      at = name.indexOf(parts[i], at);
      if (at < 0) {
        return false;
      }
      at += parts[i].length();
    }
    return name.substring(at).endsWith(parts[parts.length - 1]);
  }

  /** Checks that each personal name means a tensor, and that something is left to send. */
  void requirePersonalIn(Layout layout) {
    List<TensorSpec> trained = layout.trainableTensors();
    for (String name : personal) {
      if (trained.stream().noneMatch(tensor -> names(name, tensor))) {
        throw new IllegalArgumentException(
            "model.personal has %s but no trained tensor has such a name: use * for any text. The first and last are %s"
                .formatted(
                    name,
                    IntStream.range(0, trained.size())
                        .filter(i -> i < 6 || i >= trained.size() - 6)
                        .mapToObj(i -> trained.get(i).name())
                        .toList()));
      }
    }
    if (trained.stream().allMatch(this::isPersonal)) {
      throw new IllegalArgumentException(
          "model.personal names all trained tensors, so sites would share nothing: leave some out");
    }
  }

  private boolean mayClassify() {
    TextModelConfig base = preset == null ? null : ModelPresets.config(preset);
    return external == null
        && recurrent == null
        && !(base instanceof RecurrentConfig)
        && (stack != null || base == null ? stack : base.stack()) != Stack.ENCODER_DECODER;
  }

  private boolean readsTables() {
    return network != null || (preset != null && TableConfig.PRESETS.contains(preset));
  }

  /** A transformer with the head that follows from the classes, unless it states another. */
  ModelSpec answering(List<String> classes) {
    if (classes == null || readsTables()) {
      return this;
    }
    boolean follows =
        head == null ? mayClassify() : !head.languageModel() && head.classes() == null;
    return follows
        ? Kinds.with(
            this,
            "head",
            head == null
                ? HeadRules.classification(classes.size(), null)
                : Kinds.with(head, "classes", classes.size()))
        : this;
  }

  private static void requireOnly(Set<String> known, Map<String, Object> stated, String why) {
    for (String key : stated.keySet()) {
      if (!known.contains(key) && !key.equals("personal")) {
        throw new IllegalArgumentException("model." + key + " is set but " + why);
      }
    }
  }

  /** What is stated takes the place of the preset's, which takes that of the defaults. */
  private static <T extends TextModelConfig> T resolved(
      Class<T> type, TextModelConfig preset, Map<String, Object> stated) {
    Map<String, Object> parts = new HashMap<>(DEFAULT_SIZES);
    if (preset != null) {
      parts.putAll(Kinds.parameters(preset));
    }
    parts.putAll(stated);
    Kinds.components(type)
        .forEach((key, part) -> {
          if (part.getType() == int.class && !parts.containsKey(key)) {
            throw new IllegalArgumentException(
                "model." + key + " is missing: set it, or name a model.preset that has it");
          }
        });
    T config = Kinds.create(type, parts);
    if (config.tokenizer().equals(TextModelConfig.BYTES) && config.vocabularySize() < BYTE_VALUES) {
      throw new IllegalArgumentException(
          "model.vocabulary-size is %s but a byte-level model needs at least %s"
              .formatted(config.vocabularySize(), BYTE_VALUES));
    }
    return config;
  }

  /** Returns a builder, whose callers need no change when this record gets another component. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Sets the components of {@link ModelSpec} by name. A key that is not set gets the default that
   * it has in a file.
   */
  public static final class Builder {
    private String preset;
    private Integer vocabularySize;
    private Integer width;
    private Integer layers;
    private Integer heads;
    private Integer feedForwardWidth;
    private Integer contextLength;
    private Stack stack;
    private PositionRules position;
    private AttentionRules attention;
    private NormRules norm;
    private FeedForwardRules feedForward;
    private HeadRules head;
    private Boolean biases;
    private TuningRules tuning;
    private String tokenizer;
    private Recurrent recurrent;
    private ExternalConfig external;
    private String initialWeights;
    private List<TableConfig.Layer> network;
    private TableConfig.FirstWeights initializer;
    private List<String> personal;
    private BaseModel base;

    private Builder() {}

    public Builder preset(String preset) {
      this.preset = preset;
      return this;
    }

    public Builder vocabularySize(Integer vocabularySize) {
      this.vocabularySize = vocabularySize;
      return this;
    }

    public Builder width(Integer width) {
      this.width = width;
      return this;
    }

    public Builder layers(Integer layers) {
      this.layers = layers;
      return this;
    }

    public Builder heads(Integer heads) {
      this.heads = heads;
      return this;
    }

    public Builder feedForwardWidth(Integer feedForwardWidth) {
      this.feedForwardWidth = feedForwardWidth;
      return this;
    }

    public Builder contextLength(Integer contextLength) {
      this.contextLength = contextLength;
      return this;
    }

    public Builder stack(Stack stack) {
      this.stack = stack;
      return this;
    }

    public Builder position(PositionRules position) {
      this.position = position;
      return this;
    }

    public Builder attention(AttentionRules attention) {
      this.attention = attention;
      return this;
    }

    public Builder norm(NormRules norm) {
      this.norm = norm;
      return this;
    }

    public Builder feedForward(FeedForwardRules feedForward) {
      this.feedForward = feedForward;
      return this;
    }

    public Builder head(HeadRules head) {
      this.head = head;
      return this;
    }

    public Builder biases(Boolean biases) {
      this.biases = biases;
      return this;
    }

    public Builder tuning(TuningRules tuning) {
      this.tuning = tuning;
      return this;
    }

    public Builder tokenizer(String tokenizer) {
      this.tokenizer = tokenizer;
      return this;
    }

    public Builder recurrent(Recurrent recurrent) {
      this.recurrent = recurrent;
      return this;
    }

    public Builder external(ExternalConfig external) {
      this.external = external;
      return this;
    }

    public Builder initialWeights(String initialWeights) {
      this.initialWeights = initialWeights;
      return this;
    }

    public Builder network(List<TableConfig.Layer> network) {
      this.network = network;
      return this;
    }

    public Builder initializer(TableConfig.FirstWeights initializer) {
      this.initializer = initializer;
      return this;
    }

    public Builder personal(List<String> personal) {
      this.personal = personal;
      return this;
    }

    public Builder base(BaseModel base) {
      this.base = base;
      return this;
    }

    /** Makes the record, with the checks of its constructor. */
    public ModelSpec build() {
      return new ModelSpec(
          preset,
          vocabularySize,
          width,
          layers,
          heads,
          feedForwardWidth,
          contextLength,
          stack,
          position,
          attention,
          norm,
          feedForward,
          head,
          biases,
          tuning,
          tokenizer,
          recurrent,
          external,
          initialWeights,
          network,
          initializer,
          personal,
          base);
    }
  }
}

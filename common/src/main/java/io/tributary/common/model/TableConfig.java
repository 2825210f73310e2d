package io.tributary.common.model;

import io.tributary.common.config.Checks;
import io.tributary.common.config.Word;
import io.tributary.common.tensor.Initializer;
import io.tributary.common.tensor.Layout;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * A small model of tables or pictures: columns or an image, hidden layers, and a last dense layer
 * that follows from the label. Without hidden layers it is a logistic or a linear regression.
 *
 * @param initializer null for {@link FirstWeights#HE}
 */
public record TableConfig(
    List<Feature> features,
    Label label,
    List<Layer> network,
    ImageSize image,
    FirstWeights initializer)
    implements ModelConfig {
  /** The models of tables that have a name. */
  public static final List<String> PRESETS =
      List.of("logistic-regression", "linear-regression", "mlp", "cnn");

  private static final int MAX_FEATURES = 10_000;
  private static final int MAX_LAYERS = 64;
  private static final int MAX_WIDTH = 4_096;

  /** How the first weights of dense layers and convolutions are drawn. */
  public enum FirstWeights {
    /** Normal, with biases of 0: He et al., "Delving deep into rectifiers", 2015. */
    HE,
    /** Weights and biases evenly within ±1/√inputs: what most published tables began with. */
    PYTORCH;

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /** What a layer computes. */
  public enum Kind {
    /** A learned vector for each value of each category, in place of a one-hot vector. */
    EMBEDDING,
    DENSE,
    DROPOUT,
    LAYER_NORM,
    RELU,
    TANH,
    SIGMOID,
    /** Keeps a picture's width and height; beyond its edge lie zeros. */
    CONVOLUTION,
    /** The largest value of each square. */
    POOLING,
    /** Makes a row of a picture. */
    FLATTEN;

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /**
   * One entry of {@code model.network}.
   *
   * @param width outputs of a dense layer, channels of a convolution, or the length of an embedding
   * @param rate share of the values that dropout sets to 0
   * @param size the side of a convolution's kernel, odd, default 3; or of a pooling's square,
   *     default 2
   */
  public record Layer(Kind kind, Integer width, Double rate, Integer size) {
    /** With the default size. */
    public Layer(Kind kind, Integer width, Double rate) {
      this(kind, width, rate, null);
    }

    /** The picture that this layer makes of one; null stands for a row. */
    public ImageSize after(ImageSize picture) {
      boolean ofPictures = size != null || kind == Kind.FLATTEN;
      if (picture == null ? ofPictures : kind == Kind.DENSE || kind == Kind.LAYER_NORM) {
        throw new IllegalArgumentException(
            "model.network has %s where it cannot stand: with data.image, convolution and pooling come first, then one flatten, then dense and layer-norm"
                .formatted(kind));
      }
      if (kind == Kind.POOLING) {
        Checks.range(
            "model.network: the size of a pooling of " + picture + " pixels",
            size,
            1,
            Math.min(picture.width(), picture.height()));
        return new ImageSize(picture.width() / size, picture.height() / size, picture.channels());
      }
      return kind == Kind.CONVOLUTION
          ? new ImageSize(picture.width(), picture.height(), width)
          : ofPictures ? null : picture;
    }

    /** Checks that all belongs to the kind. */
    public Layer {
      Checks.required("model.network: kind", kind);
      if (kind == Kind.CONVOLUTION || kind == Kind.POOLING) {
        size = Objects.requireNonNullElse(size, kind == Kind.POOLING ? 2 : 3);
        Checks.range("model.network: size", size, 1, 32);
        if (kind == Kind.CONVOLUTION && size % 2 == 0) {
          throw new IllegalArgumentException(
              "model.network: the size of a convolution is " + size + " but must be odd");
        }
      } else {
        Checks.absent("model.network: size", size, "convolution and pooling");
      }
      if (kind == Kind.DENSE || kind == Kind.EMBEDDING || kind == Kind.CONVOLUTION) {
        Checks.required("model.network: width", width, kind.toString());
        Checks.range("the width of a layer", width, 1, MAX_WIDTH);
      } else {
        Checks.absent("model.network: width", width, "convolution, dense and embedding");
      }
      if (kind == Kind.DROPOUT) {
        Checks.required("model.network: rate", rate, "dropout");
        Checks.range("model.network: rate", rate, 0, 0.9);
      } else {
        Checks.absent("model.network: rate", rate, "dropout");
      }
    }
  }

  /** Checks that the parts make a model. */
  public TableConfig {
    Checks.required("data.features", features, "a model of tables");
    Checks.required("data.label", label, "a model of tables");
    Checks.required("model.network", network);
    Checks.range(
        "the number of data.features",
        features.size(),
        image == null ? 1 : 0,
        image == null ? MAX_FEATURES : 0);
    if (image != null && image.channels() != 1 && image.channels() != 3) {
      throw new IllegalArgumentException(
          "data.image.channels is " + image.channels() + " but must be 1 for grey or 3 for colour");
    }
    ImageSize picture = image;
    Checks.range("the number of layers in model.network", network.size(), 0, MAX_LAYERS);
    if (label.link() == Label.Link.LOG && label.column().centre() < 1 / Feature.MAX_NUMBER) {
      throw new IllegalArgumentException(
          "data.label.link is log, so the label's mean, or else the middle of its range, must be above 0, but it is "
              + Word.of(label.column().centre()));
    }
    Set<String> names = new HashSet<>(Set.of(label.column().name()));
    for (Feature feature : features) {
      Checks.required("an entry of data.features", feature);
      if (!names.add(feature.name())) {
        throw new IllegalArgumentException(
            "data names the column "
                + feature.name()
                + " twice: name each once, as a feature or as the label");
      }
    }
    for (int i = 0; i < network.size(); i++) {
      Checks.required("an entry of model.network", network.get(i));
      picture = network.get(i).after(picture);
      if (network.get(i).kind() == Kind.EMBEDDING
          && (i > 0 || features.stream().noneMatch(Feature::categorical))) {
        throw new IllegalArgumentException(
            "model.network has an embedding, which must be the first layer and needs a category"
                + " among data.features");
      }
    }
    features = List.copyOf(features);
    network = List.copyOf(network);
  }

  /** The hidden layers of the preset {@code mlp}. */
  public static List<Layer> mlp(int layers, int width) {
    Checks.range("model.layers", layers, 1, MAX_LAYERS / 2);
    List<Layer> pair =
        List.of(new Layer(Kind.DENSE, width, null), new Layer(Kind.RELU, null, null));
    return Collections.nCopies(layers, pair).stream().flatMap(List::stream).toList();
  }

  /**
   * The preset {@code cnn}: McMahan et al., 2017. Pooling before ReLU gives the same for less work.
   */
  public static List<Layer> cnn(int width) {
    Layer pooling = new Layer(Kind.POOLING, null, null);
    Layer relu = new Layer(Kind.RELU, null, null);
    return List.of(
        new Layer(Kind.CONVOLUTION, 32, null, 5),
        pooling,
        relu,
        new Layer(Kind.CONVOLUTION, 64, null, 5),
        pooling,
        relu,
        new Layer(Kind.FLATTEN, null, null),
        new Layer(Kind.DENSE, width, null),
        relu);
  }

  /** Values of a row before its label. */
  public int inputs() {
    return image == null ? features.size() : image.values();
  }

  /** Whether it needs the maths library. */
  public boolean convolves() {
    return network.stream().anyMatch(layer -> layer.kind() == Kind.CONVOLUTION);
  }

  /** Values of all pictures that the layers make of one. */
  public long pictureValues() {
    ImageSize picture = image;
    long values = inputs();
    for (Layer layer : network) {
      picture = layer.after(picture);
      values += picture == null ? 0 : picture.values();
    }
    return values;
  }

  /** The length of a category's embedding; 0 if categories are one-hot. */
  public int embeddingWidth() {
    return !network.isEmpty() && network.get(0).kind() == Kind.EMBEDDING
        ? network.get(0).width()
        : 0;
  }

  /** How many inputs a feature becomes. */
  public int width(Feature feature) {
    if (!feature.categorical()) {
      // With knots: the pieces between them, two tails, and the flag of a gap.
      return feature.knots() == null ? 1 : feature.knots().size() + (feature.gap() == null ? 1 : 2);
    }
    return embeddingWidth() > 0 ? embeddingWidth() : feature.values().size();
  }

  /** Values of the last layer: one for a number and for two classes, else one for each class. */
  public int outputs() {
    return label.classes() == null || label.classes().size() == 2 ? 1 : label.classes().size();
  }

  @Override
  public Layout layout() {
    Layout.Builder layout = Layout.builder();
    Initializer zeros = new Initializer.Zeros();
    ImageSize picture = image;
    int width = image == null ? 0 : image.values();
    for (Feature feature : features) {
      width += width(feature);
      if (feature.categorical() && embeddingWidth() > 0) {
        layout.add(
            "embedding." + feature.name(),
            new Initializer.Normal(0.5),
            feature.values().size(),
            embeddingWidth());
      }
    }
    for (int i = 0; i < network.size(); i++) {
      Layer layer = network.get(i);
      if (layer.kind() == Kind.CONVOLUTION) {
        int inputs = layer.size() * layer.size() * picture.channels();
        layout.add(
            "layer." + i + ".weight",
            first(
                inputs, new Initializer.Normal(Math.sqrt(2.0 / picture.channels()) / layer.size())),
            layer.size(),
            layer.size(),
            picture.channels(),
            layer.width());
        layout.add("layer." + i + ".bias", first(inputs, zeros), layer.width());
      }
      picture = layer.after(picture);
      width = picture == null ? width : picture.values();
      if (layer.kind() == Kind.DENSE) {
        layout.add(
            "layer." + i + ".weight",
            first(width, new Initializer.Normal(Math.sqrt(2.0 / width))),
            width,
            layer.width());
        layout.add("layer." + i + ".bias", first(width, zeros), layer.width());
        width = layer.width();
      } else if (layer.kind() == Kind.LAYER_NORM) {
        layout.add("layer." + i + ".gain", new Initializer.Ones(), width);
        layout.add("layer." + i + ".bias", zeros, width);
      }
    }
    // A regression has one optimum: random first weights would only have to be unlearned.
    Initializer last = network.isEmpty() ? zeros : new Initializer.Normal(Math.sqrt(1.0 / width));
    return layout
        .add("output.weight", first(width, last), width, outputs())
        .add("output.bias", first(width, zeros), outputs())
        .build();
  }

  private Initializer first(int inputs, Initializer usual) {
    return initializer == FirstWeights.PYTORCH
        ? new Initializer.Uniform(1 / Math.sqrt(inputs))
        : usual;
  }
}

package io.tributary.training.export;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.Feature;
import io.tributary.common.model.ImageSize;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.table.LogLink;
import io.tributary.common.store.FloatFile;
import io.tributary.common.store.NewTarget;
import io.tributary.common.tensor.TensorSpec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A model of tables or pictures as ONNX, with its scaling and its gaps in the graph. Numbers of
 * fields are those of onnx.proto.
 */
final class OnnxModel implements ModelExport.Plan {
  private static final int OPSET = 17;
  private static final int FLOAT = 1;
  private static final int INT64 = 7;

  private final TableConfig model;
  private final List<Object> graph = new ArrayList<>();

  OnnxModel(ModelConfig config, WeightType type) {
    if (!(config instanceof TableConfig table) || type != WeightType.F32) {
      throw UserErrorException.usage(
          "--format onnx is for models of tables and images, in f32: take safetensors for texts");
    }
    if (table.features().stream().anyMatch(feature -> feature.scale() != null)) {
      throw UserErrorException.usage(
          "the model has columns with scale: site: export the one under finished/ in that site's state directory");
    }
    model = table;
  }

  @Override
  public boolean directory() {
    return false;
  }

  @Override
  public void write(float[] weights, Map<String, String> metadata, Path out) throws IOException {
    graph.clear();
    for (TensorSpec tensor : model.layout().tensors()) {
      var unusedName =
          constant(
              tensor.name(),
              FLOAT,
              tensor.shape(),
              FloatFile.bytes(
                      Arrays.copyOfRange(weights, (int) tensor.offset(), (int) tensor.end()))
                  .array());
    }
    ImageSize picture = model.image();
    port(
        11,
        picture == null ? "rows" : "pictures",
        picture == null
            ? List.of(model.inputs())
            : List.of(picture.channels(), picture.height(), picture.width()));
    String x = picture == null ? columns() : "pictures";
    for (int i = 0; i < model.network().size(); i++) {
      TableConfig.Layer layer = model.network().get(i);
      String name = "layer." + i;
      x =
          switch (layer.kind()) {
            case EMBEDDING, DROPOUT -> x;
            case DENSE -> node("Gemm", x, name + ".weight", name + ".bias");
            case LAYER_NORM -> node("LayerNormalization", x, name + ".gain", name + ".bias");
            case RELU -> node("Relu", x);
            case TANH -> node("Tanh", x);
            case SIGMOID -> node("Sigmoid", x);
            case CONVOLUTION ->
                node(
                    "Conv",
                    x,
                    node("Transpose", name + ".weight", attribute("perm", List.of(3, 2, 0, 1))),
                    name + ".bias",
                    attribute("pads", Collections.nCopies(4, layer.size() / 2)));
            case POOLING ->
                node(
                    "MaxPool",
                    x,
                    attribute("kernel_shape", Collections.nCopies(2, layer.size())),
                    attribute("strides", Collections.nCopies(2, layer.size())));
            case FLATTEN -> flat(x);
          };
      picture = layer.after(picture);
    }
    x = node("Gemm", picture == null ? x : flat(x), "output.weight", "output.bias");
    Feature label = model.label().column();
    x =
        label.categorical()
            ? node("Softmax", model.outputs() == 1 ? node("Mul", x, floats(0, 1)) : x)
            : number(x, label);
    String answer = label.categorical() ? "probabilities" : "prediction";
    Collections.addAll(graph, 1, message(1, x, 2, answer, 4, "Identity"), 2, "tributary");
    port(12, answer, List.of(label.categorical() ? label.values().size() : 1));
    ByteString file =
        message(
            1,
            8,
            2,
            "tributary",
            7,
            message(graph.toArray()),
            8,
            message(2, OPSET),
            14,
            message(
                1, "tributary.model", 2, ByteString.copyFrom(ConfigReader.toCanonicalJson(model))));
    for (Map.Entry<String, String> entry : metadata.entrySet()) {
      file = file.concat(message(14, message(1, entry.getKey(), 2, entry.getValue())));
    }
    NewTarget.file(out, file::writeTo);
  }

  private String number(String output, Feature label) {
    LogLink log = LogLink.of(model.label());
    String x = node("Mul", output, floats((float) (log == null ? label.spread() : log.rate())));
    String centre = floats((float) label.centre());
    if (log != null) {
      return node("Mul", node("Exp", node("Min", x, floats((float) LogLink.MAX_EXPONENT))), centre);
    }
    x = node("Add", x, centre);
    return model.label().link() == null ? x : node("Relu", x);
  }

  private String flat(String pictures) {
    return node("Flatten", node("Transpose", pictures, attribute("perm", List.of(0, 2, 3, 1))));
  }

  private String columns() {
    List<Object> parts = new ArrayList<>(List.of(attribute("axis", 1)));
    for (int f = 0; f < model.inputs(); f++) {
      Feature feature = model.features().get(f);
      String x =
          node(
              "Gather",
              "rows",
              node("Cast", floats((float) f), attribute("to", INT64)),
              attribute("axis", 1));
      String missing = feature.gap() == null ? null : node("IsNaN", x);
      if (missing != null) {
        x =
            node(
                "Where",
                missing,
                floats(
                    feature.categorical()
                        ? (float) feature.values().indexOf(feature.gap())
                        : Float.parseFloat(feature.gap())),
                x);
      }
      if (feature
          .categorical()) { // by Gather also for one-hot: it refuses a place that there is not
        int values = feature.values().size();
        float[] identity = new float[values * values];
        IntStream.range(0, values).forEach(i -> identity[i * values + i] = 1);
        String table =
            model.embeddingWidth() > 0
                ? "embedding." + feature.name()
                : constant(
                    "one-hot." + feature.name(),
                    FLOAT,
                    List.of(values, values),
                    FloatFile.bytes(identity).array());
        parts.add(node("Flatten", node("Gather", table, node("Cast", x, attribute("to", INT64)))));
      } else if (feature.knots() != null) {
        parts.addAll(pieces(x, feature));
        if (missing != null) {
          parts.add(node("Cast", missing, attribute("to", FLOAT)));
        }
      } else {
        parts.add(
            node(
                "Mul",
                node("Sub", x, floats((float) feature.centre())),
                floats((float) (1 / feature.spread()))));
      }
    }
    return node("Concat", parts.toArray());
  }

  /** Adds the lower tail, the ramps and the upper tail of a number with knots. */
  private List<String> pieces(String x, Feature feature) {
    List<Double> knots = feature.knots();
    float[] starts = new float[knots.size() - 1];
    float[] widths = new float[starts.length];
    for (int i = 0; i < starts.length; i++) {
      starts[i] = knots.get(i).floatValue();
      widths[i] = knots.get(i + 1).floatValue() - starts[i];
    }
    float last = knots.get(starts.length).floatValue();
    String ramps = node("Div", node("Sub", x, floats(starts)), floats(widths));
    return List.of(
        tail(node("Sub", floats(starts[0]), x), last - starts[0], feature),
        node("Min", node("Relu", ramps), floats(1)),
        tail(node("Sub", x, floats(last)), last - starts[0], feature));
  }

  private String tail(String beyond, float span, Feature feature) {
    String distance = node("Relu", beyond);
    String further = node("Add", distance, floats(span));
    return feature.tails() == null
        ? node("Div", distance, further)
        : node("Log", node("Div", further, floats(span)));
  }

  /** Adds an operation of named inputs and of attributes, and returns the name of its result. */
  private String node(String operation, Object... parts) {
    String name = operation + graph.size();
    Collections.addAll(
        graph,
        1,
        message(
            1,
            Stream.of(parts).filter(String.class::isInstance).toList(),
            2,
            name,
            4,
            operation,
            5,
            Stream.of(parts).filter(ByteString.class::isInstance).toList()));
    return name;
  }

  private static ByteString attribute(String name, Object value) {
    return value instanceof List
        ? message(1, name, 8, value, 20, 7)
        : message(1, name, 3, value, 20, 2);
  }

  private String floats(float... values) {
    return constant(
        "constant" + graph.size(), FLOAT, List.of(values.length), FloatFile.bytes(values).array());
  }

  private String constant(String name, int type, List<Integer> shape, byte[] values) {
    Collections.addAll(
        graph, 5, message(1, shape, 2, type, 8, name, 9, ByteString.copyFrom(values)));
    return name;
  }

  /** An input or an output, of any number of examples. */
  private void port(int field, String name, List<Integer> shape) {
    Collections.addAll(
        graph,
        field,
        message(
            1,
            name,
            2,
            message(
                1,
                message(
                    1,
                    FLOAT,
                    2,
                    message(
                        1,
                        message(2, "N"),
                        1,
                        shape.stream().map(size -> message(1, size)).toList())))));
  }

  /** Numbers of fields and their values in turn; a list repeats its field. */
  private static ByteString message(Object... fields) {
    UnknownFieldSet.Builder message = UnknownFieldSet.newBuilder();
    for (int i = 0; i < fields.length; i += 2) {
      for (Object value : fields[i + 1] instanceof List<?> many ? many : List.of(fields[i + 1])) {
        if (value instanceof Integer number) {
          message.mergeVarintField((Integer) fields[i], number);
        } else {
          message.mergeLengthDelimitedField(
              (Integer) fields[i],
              value instanceof String text ? ByteString.copyFromUtf8(text) : (ByteString) value);
        }
      }
    }
    return message.build().toByteString();
  }
}

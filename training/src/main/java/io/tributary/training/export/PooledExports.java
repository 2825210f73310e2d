package io.tributary.training.export;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.DurableFiles;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.SourceFiles;
import io.tributary.training.pretrained.formats.TensorFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Turns an export with a {@link PoolingLayer} back into the model that was trained. The added block
 * would give all tokens one vector, and the scaled head would not learn at a usual rate.
 */
@NullMarked
public final class PooledExports {
  /** The key of a restored {@code config.json} that says what its plain classifier reads. */
  public static final String RESTORED = "tributary_direct_pooling";

  private PooledExports() {}

  /** Whether a head that pools directly can be exported for this {@code model_type}. */
  public static boolean exist(String modelType) {
    return PoolingLayer.Names.of(modelType).isPresent();
  }

  /** Whether a {@code config.json} is that of such an export. */
  public static boolean isMarked(HuggingFaceConfig config) {
    return config.has(PoolingLayer.MARK) && exist(config.text("model_type"));
  }

  /**
   * Writes the restored checkpoint of a marked export into a directory.
   *
   * @return false if the added tensors have been trained since, and so are part of the model
   */
  public static boolean restore(SourceFiles files, TransformerConfig sizes, Path directory)
      throws IOException {
    HuggingFaceConfig config = files.json(SourceFiles.CONFIG);
    boolean mean = config.text(PoolingLayer.MARK).equals("mean");
    int layers = mean ? sizes.layers() - 1 : sizes.layers();
    HeadRules.Pooling pooling = mean ? HeadRules.Pooling.MEAN : HeadRules.Pooling.FIRST;
    PoolingLayer.Names names = PoolingLayer.Names.of(config.text("model_type")).orElseThrow();
    try (TensorFile file = files.tensors()) {
      List<ExportTensor> stored =
          tensors(file).stream().map(each -> each.named(names.inClass(each.name()))).toList();
      for (WeightType type : WeightType.values()) {
        PoolingLayer layer = new PoolingLayer(names, pooling, type, sizes, layers);
        if (layer.fixed().stream()
            .allMatch(fixed -> stored.stream().anyMatch(each -> same(fixed, each)))) {
          ObjectNode keys = config.keys().deepCopy();
          unmark(keys);
          keys.put(RESTORED, pooling.toString()).put(layer.layersKey(), layers);
          Map<String, byte[]> small = files.smallContents();
          small.put(SourceFiles.CONFIG, keys.toString().getBytes(StandardCharsets.UTF_8));
          SmallFiles.write(small, directory);
          DurableFiles.write(
              directory.resolve("model.safetensors"),
              out -> SafetensorsOutput.write(out, layer.removedFrom(stored), WeightType.F32));
          return true;
        }
      }
      return false;
    }
  }

  /** An export says nothing of how its base's classifier pooled. */
  public static void unmark(ObjectNode config) {
    config.remove(List.of(PoolingLayer.MARK, RESTORED));
  }

  /** The weights of an open file. */
  public static List<ExportTensor> tensors(TensorFile file) {
    return new TreeMap<>(file.tensors())
        .entrySet().stream()
            .filter(each -> each.getValue().type().readable())
            .map(each ->
                new ExportTensor(
                    each.getKey(),
                    each.getValue().shape().stream().map(Math::toIntExact).toList(),
                    (row, into) ->
                        file.readValues(
                            each.getKey(), (long) row * into.length, into, into.length)))
            .toList();
  }

  private static boolean same(ExportTensor one, ExportTensor other) {
    if (!one.name().equals(other.name()) || !one.shape().equals(other.shape())) {
      return false;
    }
    float[] expected = new float[one.columns()];
    float[] found = new float[one.columns()];
    return IntStream.range(0, one.rows())
        .allMatch(row -> {
          one.source().read(row, expected);
          other.source().read(row, found);
          return Arrays.equals(expected, found);
        });
  }
}

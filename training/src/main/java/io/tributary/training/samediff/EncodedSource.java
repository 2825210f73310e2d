package io.tributary.training.samediff;

import io.tributary.common.model.BlockTensors;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.engine.ContextWindows;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.nd4j.autodiff.samediff.SDVariable;
import org.nd4j.linalg.api.buffer.DataType;
import org.nd4j.linalg.api.ndarray.INDArray;
import org.nd4j.linalg.factory.Nd4j;

/**
 * What an encoder–decoder's decoder sees of its sources: keys and values of every layer, made once
 * when the sources are given.
 *
 * <p>Letters as in {@link InferenceBlocks}, with t = T.
 */
final class EncodedSource implements AutoCloseable {
  private final TransformerConfig config;
  private final int batch;
  private final ContextWindows windows;
  private final InferenceBlocks blocks;
  private final List<INDArray> layers = new ArrayList<>();
  private final Map<Integer, INDArray> masks = new LinkedHashMap<>();

  /**
   * Lays the encoder out.
   *
   * @param values of all parameters, in layout order
   * @param parameters the same on the device
   */
  EncodedSource(TransformerConfig config, float[] values, INDArray parameters, int batch) {
    this.config = config;
    this.batch = batch;
    int length = config.contextLength();
    int heads = 2 * config.keyValueHeads();
    int size = config.headWidth();
    windows = new ContextWindows(batch, length, config.vocabularySize());
    blocks = new InferenceBlocks(config, values, parameters, batch, length, false);
    try {
      SDVariable x = blocks.input();
      for (int layer = 0; layer < config.layers(); layer++) {
        BlockTensors names = ModelTensors.encoderLayer(layer);
        // A copy: with one sequence, ND4J gives an empty array for a slice of this slice.
        x = blocks.fed(blocks.attended(x, names, rows -> rows.mul(1.0)), names);
      }
      if (config.norm().before()) {
        x = blocks.norm(x, ModelTensors.ENCODER_FINAL_NORM);
      }
      Map<String, INDArray> wanted = new LinkedHashMap<>();
      for (int layer = 0; layer < config.layers(); layer++) {
        SDVariable made = blocks.linear(x, ModelTensors.layer(layer).crossInput());
        layers.add(blocks.parts.own(Nd4j.create(DataType.FLOAT, batch, heads, length, size)));
        wanted.put(blocks.heads(made, heads, size).name(), layers.get(layer));
      }
      blocks.layOut(wanted);
    } catch (RuntimeException | Error e) {
      blocks.close();
      throw e;
    }
  }

  /** Reads sources; see {@link io.tributary.training.engine.DecodingEngine#encode}. */
  void encode(int[][] sources) {
    windows.startFromFirst(sources);
    for (int s = 0; s < batch; s++) {
      int present = windows.length(s);
      for (int i = 0; i < config.contextLength(); i++) {
        blocks.place(s, i, i < present ? windows.token(s, i) : 0, i, present);
      }
    }
    blocks.run();
    masks.forEach(this::fillMaskFor);
  }

  /** Keys and values of a layer, (B, 2K, T, s). */
  INDArray layer(int layer) {
    return layers.get(layer);
  }

  /**
   * Hides what is no token of the source from a decoder's t rows; kept up to date.
   *
   * @return (B, H, t, T), owned by the caller
   */
  INDArray maskFor(int rows) {
    INDArray array =
        Nd4j.create(DataType.FLOAT, batch, config.heads(), rows, config.contextLength());
    masks.put(rows, array);
    fillMaskFor(rows, array);
    return array;
  }

  private void fillMaskFor(int rows, INDArray array) {
    int length = config.contextLength();
    int perSequence = config.heads() * rows;
    float[] hidden = new float[batch * perSequence * length];
    for (int row = 0; row < batch * perSequence; row++) {
      int from = row * length + windows.length(row / perSequence);
      Arrays.fill(hidden, from, (row + 1) * length, (float) TransformerGraph.ABSENT);
    }
    HostTransfer.upload(hidden, array);
  }

  /** Afterwards sequence i is what sequence {@code parents[i]} was. */
  void reorder(int[] parents) {
    int[][] before = new int[batch][];
    int[][] after = new int[batch][];
    Arrays.setAll(before, windows::tokens);
    Arrays.setAll(after, s -> before[parents[s]]);
    // Beams of one prompt share its source; a copy is needed when prompts change places only.
    if (!Arrays.deepEquals(before, after)) {
      encode(after);
    }
  }

  /** Bytes of all layers. */
  long bytes() {
    return layers.stream().mapToLong(layer -> layer.length() * Float.BYTES).sum();
  }

  @Override
  public void close() {
    blocks.close();
  }
}

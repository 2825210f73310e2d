package io.tributary.training.export;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.RecurrentConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.NewTarget;
import io.tributary.training.export.ModelExport.Plan;
import io.tributary.training.recurrent.RecurrentNetwork;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/**
 * DL4J's own zip of a recurrent model. Only what is made of DL4J's own layers can be read without
 * this program: an LSTM is, a GRU's layer is ours, and a transformer's graph calls native code of
 * ours that no file of SameDiff can name.
 */
final class Dl4jArchive implements Plan {
  private final RecurrentConfig config;

  private Dl4jArchive(RecurrentConfig config) {
    this.config = config;
  }

  static Plan plan(ModelConfig config, WeightType type) {
    if (!(config instanceof RecurrentConfig recurrent)) {
      throw refused(
          "the model is "
              + (config instanceof TransformerConfig ? "a transformer" : "an external network")
              + " but --format dl4j writes recurrent models, which DL4J has layers for"
              + (config instanceof TransformerConfig ? ": use --format safetensors" : ""));
    }
    if (recurrent.cell() != RecurrentConfig.Cell.LSTM) {
      throw refused(
          "model.recurrent.cell is "
              + recurrent.cell()
              + ", which DL4J has no layer for: only lstm is written");
    }
    if (type != WeightType.F32) {
      throw refused("--type is f16 but --format dl4j writes f32 only: leave it out");
    }
    return new Dl4jArchive(recurrent);
  }

  private static UserErrorException refused(String why) {
    return new UserErrorException(UserErrorException.Kind.USAGE, why);
  }

  @Override
  public boolean directory() {
    return false;
  }

  @Override
  public void write(float[] weights, Map<String, String> metadata, Path out) throws IOException {
    ByteArrayOutputStream network = new ByteArrayOutputStream();
    RecurrentNetwork.write(config, weights, network);
    NewTarget.file(out, withEntries(network, metadata)::writeTo);
  }

  /** DL4J ignores the entries that it does not know. */
  private static ByteArrayOutputStream withEntries(
      ByteArrayOutputStream zip, Map<String, String> texts) throws IOException {
    ByteArrayOutputStream longer = new ByteArrayOutputStream();
    try (ZipInputStream in = new ZipInputStream(new ByteArrayInputStream(zip.toByteArray()));
        ZipOutputStream out = new ZipOutputStream(longer)) {
      for (ZipEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
        out.putNextEntry(new ZipEntry(entry.getName()));
        in.transferTo(out);
      }
      for (Map.Entry<String, String> text : texts.entrySet()) {
        out.putNextEntry(new ZipEntry(text.getKey()));
        out.write(text.getValue().getBytes(StandardCharsets.UTF_8));
      }
    }
    return longer;
  }
}

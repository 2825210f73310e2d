package io.tributary.training.export;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.RecurrentConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.NewTarget;
import io.tributary.training.export.ModelExport.Plan;
import io.tributary.training.recurrent.RecurrentNetwork;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/**
 * DL4J's own zip of a recurrent model, or of a user's network. Only what is made of DL4J's own
 * layers can be read without this program: an LSTM is, a GRU's layer is ours, and a transformer's
 * graph calls native code of ours that no file of SameDiff can name.
 */
final class Dl4jArchive implements Plan {
  private interface Zip {
    void write(float[] weights, OutputStream out) throws IOException;
  }

  private final Zip zip;

  private Dl4jArchive(Zip zip) {
    this.zip = zip;
  }

  static Plan plan(ExternalConfig config, Path network) {
    return new Dl4jArchive(new NetworkFile(config, network)::writeZip);
  }

  static Plan plan(ModelConfig config, WeightType type) {
    if (!(config instanceof RecurrentConfig recurrent)) {
      throw refused(
          config instanceof TransformerConfig
              ? "the model is a transformer, which DL4J has no layers for: use --format safetensors"
              : "the model reads tables or images, and is no DL4J network: use --format onnx");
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
    return new Dl4jArchive((weights, out) -> RecurrentNetwork.write(recurrent, weights, out));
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
    zip.write(weights, network);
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

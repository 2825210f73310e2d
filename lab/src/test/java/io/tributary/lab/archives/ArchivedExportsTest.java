package io.tributary.lab.archives;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Today's build reads a release's exports, and exports the same weights from its stored models. */
@Tag("slow")
class ArchivedExportsTest {
  @TempDir Path directory;

  static List<Archive> withBases() throws IOException {
    return ResumedArchivesTest.withBases();
  }

  static List<Archive> withTrees() throws IOException {
    return Archive.of("tables").stream().filter(each -> !each.commit().equals("b3dad301")).toList();
  }

  private static void export(StoredFiles files, String job, String format, String out) {
    files.run(
        0,
        "model export --model home/runs/%s/models --format %s --out %s"
            .formatted(job, format, out));
  }

  @ParameterizedTest
  @MethodSource("withBases")
  void anExportedLanguageModelWritesWhatItsJobsModelWrote(Archive archive) throws IOException {
    StoredFiles files = archive.unpack(directory);
    String question =
        "generate --model %s --prompt the --max-tokens 8 --temperature 0 --repetition-penalty 9";
    JsonNode then = files.answers("answers.tsv").get(question.formatted("home/runs/writer/models"));
    assertThat(files.ask(question.formatted("writer-safetensors")).get("texts"))
        .isEqualTo(requireNonNull(then).get("texts"));
  }

  @ParameterizedTest
  @MethodSource("withBases")
  void fineTunedModelsAreExportedWithTheSameWeights(Archive archive) throws IOException {
    StoredFiles files = archive.unpack(directory);
    export(files, "writer", "peft", "adapter");
    assertThat(weights("adapter/adapter_model.safetensors"))
        .containsExactly(weights("writer-peft/adapter_model.safetensors"));
    export(files, "classifier", "safetensors", "merged");
    assertThat(weights("merged/model.safetensors"))
        .containsExactly(weights("classifier-safetensors/model.safetensors"), within(1e-5f));
  }

  /** Returns a safetensors file's numbers, sorted, because the order of its tensors may change. */
  private float[] weights(String file) throws IOException {
    ByteBuffer bytes =
        ByteBuffer.wrap(Files.readAllBytes(directory.resolve(file))).order(ByteOrder.LITTLE_ENDIAN);
    bytes.position(Long.BYTES + Math.toIntExact(bytes.getLong(0)));
    float[] weights = new float[bytes.remaining() / Float.BYTES];
    bytes.asFloatBuffer().get(weights);
    Arrays.sort(weights);
    return weights;
  }

  @ParameterizedTest
  @MethodSource("withTrees")
  void treesAreExportedTheSame(Archive archive) throws IOException {
    StoredFiles files = archive.unpack(directory);
    export(files, "trees", "xgboost", "again.json");
    assertThat(Facts.lost("trees", booster("trees.json"), booster("again.json"))).isEmpty();
    export(files, "table", "onnx", "again.onnx");
  }

  private JsonNode booster(String file) throws IOException {
    return Json.MAPPER
        .readTree(directory.resolve(file).toFile())
        .requiredAt("/learner/gradient_booster");
  }
}

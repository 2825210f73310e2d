package io.tributary.training.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.job.JobSpec;
import io.tributary.common.stated.PyTorchDescription;
import io.tributary.common.stated.StatedJob;
import io.tributary.training.pretrained.FamilyCheckpoints;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TextWindowsTest {
  private static final String CLASSES = "classes: [a, b]";
  private static final String E5 = "intfloat/e5-small-v2";
  @TempDir static Path directory;

  @BeforeAll
  static void writeCheckpoints() throws IOException {
    FamilyCheckpoints.write("modernbert", 2, directory.resolve("modern"));
    FamilyCheckpoints.write("bert", 1, directory.resolve(E5));
    Path pooling =
        FamilyCheckpoints.write("bert", 1, directory.resolve("sentences")).resolve("1_Pooling");
    Files.writeString(
        Files.createDirectories(pooling).resolve("config.json"),
        "{\"pooling_mode_mean_tokens\": true}");
  }

  private static StatedJob stated(String model, String data) throws IOException {
    return StatedJobs.read(
        Files.writeString(
            directory.resolve("job.yaml"),
            "{name: a, model: {from: %s}, data: {%s}}".formatted(model, data)));
  }

  private static Integer window(String model, String data) throws IOException {
    return stated(model, data).resolve(() -> 2).job().model().head().window();
  }

  @Test
  void theWindowFollowsTheModelAndWhatTheJobStates() throws IOException {
    assertThat(window("sentences", CLASSES)).isEqualTo(64);
    assertThat(window("modern", CLASSES)).isEqualTo(162);
    assertThat(window("modern", "entities: [PER]")).isEqualTo(128);
    assertThat(window("sentences, context-length: 100", CLASSES)).isEqualTo(100);
    assertThat(window("sentences, head: {window: 20}", CLASSES)).isEqualTo(20);
    assertThat(window("sentences, head: {window: 0}", CLASSES)).isNull();
    assertThat(window("sentences", CLASSES + ", pairs: true")).isNull();
  }

  private static String prefix(StatedJob stated) {
    return stated.resolve(() -> 2).job().model().head().prefix();
  }

  @Test
  void onlyANewClassifierOnE5GetsAPrefixByDefault() throws IOException {
    assertThat(prefix(stated(E5, CLASSES))).isEqualTo("query: ");
    assertThat(prefix(stated("sentences", CLASSES))).isNull();
    assertThat(prefix(stated(E5 + ", head: {prefix: ''}", CLASSES))).isNull();
    assertThat(prefix(stated(E5 + ", head: {window: 0}", CLASSES))).isNull();
    assertThat(prefix(stated(E5, CLASSES + ", pairs: true"))).isNull();
    assertThat(prefix(stated(E5, "entities: [PER]"))).isNull();
  }

  @Test
  void initialWeightsKeepTheirPrefixOrTheirLackOfOne() throws IOException {
    StatedJob next = stated(E5 + ", initial-weights: " + "a".repeat(64), CLASSES);
    JobSpec with = stated(E5, CLASSES).resolve(() -> 2).job();
    JobSpec without = stated(E5 + ", head: {prefix: ''}", CLASSES).resolve(() -> 2).job();
    assertThat(prefix(next.startingFrom(with.modelConfig()))).isEqualTo("query: ");
    assertThat(prefix(next.startingFrom(without.modelConfig()))).isNull();
  }

  private static JobSpec onPyTorch(StatedJob stated) {
    return stated.on(PyTorchDescription.describe(stated.pretrained())).resolve(() -> 2).job();
  }

  @Test
  void aPrefixThatCannotServeIsRefused() {
    for (String data : List.of("entities: [PER]", CLASSES + ", pairs: true")) {
      assertThatThrownBy(() -> window("modern, head: {prefix: a}", data))
          .hasMessageContainingAll("model.head.prefix", "single texts");
    }
    assertThatThrownBy(() -> window("modern, head: {prefix: a, window: 0}", CLASSES))
        .hasMessageContainingAll("model.head.prefix", "model.head.window");
  }

  @Test
  void aWindowThatCannotServeIsRefused() {
    assertThatThrownBy(() -> window("modern, head: {window: 3}", CLASSES))
        .hasMessageContaining("window is 3 but must be at least 16");
    assertThatThrownBy(() -> window("modern, head: {window: 999}", CLASSES))
        .hasMessageContaining("at most 162 tokens");
    assertThatThrownBy(() -> window("modern, head: {window: 20}", CLASSES + ", pairs: true"))
        .hasMessageContaining("single texts");
  }

  @Test
  void weightsThatWereTrainedOnPyTorchKeepIt() throws IOException {
    StatedJob stated = stated("modern", CLASSES);
    JobSpec older = onPyTorch(stated);
    assertThat(stated.resolve(() -> 2).job().model().base().architecture()).isNull();
    assertThat(older.model().base().architecture().type()).isEqualTo("modernbert");

    assertThat(
            stated("modern, initial-weights: " + "a".repeat(64), CLASSES)
                .startingFrom(older.modelConfig())
                .resolve(() -> 2)
                .job()
                .model()
                .base())
        .isEqualTo(older.model().base());
  }

  @ParameterizedTest
  @CsvSource({"classifier_activation, silu", "position_embedding_type, relative_key_query"})
  void aVariantOfModernBertCanBeDescribedForEitherEngine(String key, String value)
      throws IOException {
    Path config =
        FamilyCheckpoints.write("modernbert", 2, directory.resolve(value)).resolve("config.json");
    Files.writeString(
        config, Files.readString(config).replace("{", "{\"%s\": \"%s\",".formatted(key, value)));
    StatedJob stated = stated(value, CLASSES);
    assertThat(stated.resolve(() -> 2).job().model().base().variant().modernBert().siluHead())
        .isEqualTo(value.equals("silu"));
    JobSpec older = onPyTorch(stated);
    assertThat(older.model().base().architecture().type()).isEqualTo("modernbert");
    assertThat(older.model().head().window()).isEqualTo(162);
  }
}

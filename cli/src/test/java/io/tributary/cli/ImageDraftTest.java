package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What {@code job new} asks about images, and what its draft then learns. */
class ImageDraftTest {
  @TempDir Path directory;
  private Workspace here;

  @BeforeEach
  void begin() {
    here = new Workspace(directory);
  }

  private void fill(String folders) throws IOException {
    int number = 0;
    for (String folder : folders.split(" ", -1)) {
      for (int i = 0; i < 2; i++) {
        ImageSites.draw(directory.resolve("data/" + folder + "/" + i + ".png"), number++);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "train/a train/b val/a val/b test/a test/b",
    "north/Training/a north/Training/b north/Testing/a south/Training/b",
    "a/train a/valid b/train b/valid",
    "seg_train/a seg_train/b seg_test/a seg_test/b"
  })
  void thePartsOfASplitAreTakenNeitherForSitesNorForClasses(String folders) throws IOException {
    fill(folders);
    assertThat(here.run(2, "job new --from ~data")).contains("parts of a split", "simulate --test");
  }

  @Test
  void tablesOfASplitAreNoSitesEither() throws IOException {
    fill("a b");
    here.write("data/train.csv", "file,label\na/0.png,a\nb/0.png,b\n");
    here.write("data/test.csv", "file,label\na/1.png,a\nb/1.png,b\n");
    assertThat(here.run(2, "job new --from ~data")).contains("train.csv", "parts of a split");
  }

  @ParameterizedTest
  @CsvSource({"bus train", "test_negative test_positive", "mask no_mask", "invalid valid"})
  void classesMayHaveSuchNames(String folders) throws IOException {
    fill(folders);
    assertThat(here.run(0, "job new --from ~data")).contains(folders.split(" ", -1));
  }

  @ParameterizedTest
  @CsvSource({"a/0_mask.png", "b/1_mask_1.png", "a/masks/7.png", "b/case7-segmentation.png"})
  void masksAmongTheImagesAreNamed(String mask) throws IOException {
    fill("a b");
    ImageSites.grey(directory.resolve("data/" + mask), 20, 20, at -> at % 20 < 5 ? 255 : 0);
    assertThat(here.run(2, "job new --from ~data")).contains(mask, "segmentation masks");
  }

  @Test
  void aModelOfTextsIsRefused() throws IOException {
    fill("a b");
    here.write("bert/config.json", "{\"model_type\": \"bert\", \"vocab_size\": 99}");
    assertThat(here.run(2, "job new --from ~data --model ~bert"))
        .contains("reads texts", "facebook/dinov2-small");
  }

  /** Copies the tiny DINOv2 with vectors that are about as long as those of the real one. */
  private void writeEncoderWithLongVectors() throws IOException {
    for (String name : List.of("config.json", "preprocessor_config.json")) {
      here.write("encoder/" + name, Files.readString(Path.of(ImageSites.DINOV2, name)));
    }
    byte[] bytes = Files.readAllBytes(Path.of(ImageSites.DINOV2, "model.safetensors"));
    ByteBuffer file = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    int start = Long.BYTES + (int) file.getLong(0);
    JsonNode range =
        Json.MAPPER
            .readTree(Arrays.copyOfRange(bytes, Long.BYTES, start))
            .at("/dinov2.layernorm.weight/data_offsets");
    for (int at = range.get(0).asInt(); at < range.get(1).asInt(); at += Float.BYTES) {
      file.putFloat(start + at, 12);
    }
    Files.write(directory.resolve("encoder/model.safetensors"), bytes);
  }

  @Test
  @Tag("slow")
  void aDraftedHeadBeatsTheClassSharesWhereTheClassesOverlap() throws IOException {
    writeEncoderWithLongVectors();
    Random random = new Random(5);
    for (String folder : List.of("sites/east", "sites/west", "test")) {
      for (int n = 0; n < 100; n++) {
        int shade = 110 + 20 * (n % 2) + (int) (15 * random.nextGaussian());
        Path file = directory.resolve(folder + "/" + ImageSites.label(n) + "/" + n + ".png");
        ImageSites.grey(file, 16, 12, at -> shade + random.nextInt(-40, 40));
      }
    }
    here.run(0, "job new --from ~sites --model ~encoder --out ~job.yaml");
    JsonNode summary = here.json("simulate --job ~job.yaml --data ~sites --test ~test");
    assertThat(summary.at("/testScores/auc").asDouble()).isBetween(0.6, 0.95);
    assertThat(summary.get("testLoss").asDouble()).isLessThan(Math.log(2));
  }
}

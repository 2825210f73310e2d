package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.Records;
import io.tributary.client.data.Resize;
import io.tributary.client.data.files.DataFiles;
import io.tributary.client.data.images.ImageCheck;
import io.tributary.client.data.images.ImageCorpus;
import io.tributary.client.data.images.Pixels;
import io.tributary.client.data.images.Preprocessing;
import io.tributary.client.data.images.RandomChanges;
import io.tributary.client.data.images.SiteImages;
import io.tributary.client.data.site.DataWatch;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.sources.DataOptions;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.Augmentation;
import io.tributary.common.job.DataRules;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ImageSize;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.Examples;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a site makes of its images. */
class ImageDataTest {
  @TempDir Path directory;

  private JobSpec job(long seed, String tuning, String data) {
    return JobFiles.fromYaml(
        "{name: a, seed: %d, rounds: 1, model: {from: '%s', tuning: {kind: %s}}, data: {classes: [dark, bright]%s}}"
            .formatted(seed, ImageSites.DINOV2, tuning, data),
        directory,
        "the job");
  }

  private DataSource listed(Path table) {
    return DataSource.builder()
        .path(table.toString())
        .image("file")
        .label("label")
        .person("Patient ID")
        .build();
  }

  static Set<Long> identities(JobSpec job, Examples examples) {
    TokenBatch one = TokenBatch.of(job.model().textConfig(), 1);
    Set<Long> all = new HashSet<>();
    for (int i = 0; i < examples.count(); i++) {
      examples.fill(i, one, 0);
      all.add(one.image(0).identity());
    }
    return all;
  }

  @Test
  void aPatientIsOnOneSideOfTheSplitAndIsOneRecord() throws IOException {
    SiteData data =
        SiteData.read(listed(ImageSites.table(directory, 0, 80, "label", ImageSites::label)), null);
    SiteImages images = data.images().orElseThrow();
    for (long seed = 0; seed < 20; seed++) {
      JobSpec job = job(seed, "lora", "");
      Set<Long> held = identities(job, new ModelTrainer(null, data).examples(job).heldOut());
      assertThat(held).isNotEmpty().hasSizeLessThan(80);
      for (int image = 0; image < 80; image++) {
        assertThat(held.contains(images.identity(image)))
            .isEqualTo(held.contains(images.identity(image / 4 * 4)));
      }
    }
    Records records = new ModelTrainer(null, data).records(job(0, "lora", "")).records();
    assertThat(records.count()).isEqualTo(20);
    assertThat(List.of(records.split(new byte[32], job(0, "lora", "")).training()))
        .allMatch(rows -> rows.length == 4 && rows[0] % 4 == 0);
  }

  @Test
  @Tag("slow")
  void aNetworkFromScratchKeepsPatientsTogetherToo() throws IOException {
    DataSource source =
        Kinds.with(
            listed(ImageSites.table(directory, 0, 200, "label", ImageSites::label)),
            "resize",
            new Resize(16, 16));
    SiteTable data = (SiteTable) SiteData.read(source, null);
    for (long seed = 0; seed < 5; seed++) {
      JobSpec job =
          JobSpec.fromYaml(
              "{name: a, seed: %d, rounds: 1, data: {image: {width: 16, height: 16}, label: {classes: [dark, bright]}}, model: {preset: mlp}, local: {learning-rate: 1, batch-size: 1, steps: 1}, round: {cohort: 1}}"
                  .formatted(seed));
      assertThat(data.examples(job, problem -> {}).heldOut().count())
          .isGreaterThanOrEqualTo(10)
          .matches(count -> count % 4 == 0);
      assertThat(data.tableRecords((TableConfig) job.modelConfig()).records().count())
          .isEqualTo(50);
    }
  }

  @Test
  void namesMayLackTheirFolderAndEndingButMustMeanOneFile() throws IOException {
    ImageSites.table(directory, 0, 4, "label", ImageSites::label);
    Path table =
        Files.writeString(
            directory.resolve("short.csv"),
            "file,Patient ID,label\n0,a,dark\n1.png,a,dark\nscans\\2.png,b,dark\n");
    assertThat(SiteImages.read(listed(table), null).get("").count()).isEqualTo(3);
    ImageSites.draw(directory.resolve("old/1.png"), 9);
    assertThatThrownBy(() -> SiteImages.read(listed(table), null))
        .hasMessageContaining("line 3: 1.png may be");
    Files.writeString(table, "file,Patient ID,label\n0,a,dark\nscans/0.png,a,bright\n");
    assertThatThrownBy(() -> SiteImages.read(listed(table), null))
        .hasMessageContaining("give each image one row");
  }

  @Test
  void aListedImageThatChangesIsNoticed() throws IOException {
    DataSource source = listed(ImageSites.table(directory, 0, 4, "label", ImageSites::label));
    try (DataWatch watch = DataWatch.open(source, null)) {
      SiteImages before = watch.first().images().orElseThrow();
      ImageSites.draw(directory.resolve("scans/1.png"), 9);
      SiteImages after = watch.changed(60_000).orElseThrow().images().orElseThrow();
      assertThat(after.identity(0)).isEqualTo(before.identity(0));
      assertThat(after.identity(1)).isNotEqualTo(before.identity(1));
    }
  }

  @Test
  void onlyAFrozenEncoderGoesOnWithoutTheFilesAndNoRefusalNamesOne() throws IOException {
    ImageSites.folders(directory, 0, 20);
    SiteData data = SiteData.read(DataSource.of(directory.toString()), null);
    JobSpec head = job(0, "head-only", "");
    JobSpec lora = job(0, "lora", "");
    try (ModelTrainer trainer = new ModelTrainer(data)) {
      LocalEvaluation first = evaluate(trainer, head);
      for (Path file : DataFiles.at(directory)) {
        Files.delete(file);
      }
      assertThat(evaluate(trainer, head)).as("each image is encoded once").isEqualTo(first);
      assertThatThrownBy(() -> evaluate(trainer, lora))
          .isInstanceOf(TaskRefusedException.class)
          .hasMessage("an image of this site is gone or has changed: its log names it");
    }
  }

  private static LocalEvaluation evaluate(ModelTrainer trainer, JobSpec job) {
    return trainer.evaluate(
        new EvaluationTask(job, 1, InitialWeights.create(job.modelConfig().layout(), 0)),
        new TaskControl() {
          @Override
          public void progress(long done, long total) {}

          @Override
          public void checkNotCancelled() {}
        });
  }

  @Test
  void augmentationFlipsOnlyIfThatIsStated() {
    ImageSize size = new ImageSize(16, 16, 1);
    float[] brightLeft = new float[256];
    IntStream.range(0, 256).filter(at -> at % 16 < 8).forEach(at -> brightLeft[at] = 1);
    Map<String, Long> flipped = new HashMap<>();
    for (String augment : List.of("true", "{flip: vertical}", "{flip: horizontal}")) {
      Augmentation rules = job(0, "lora", ", augment: " + augment).data().augment();
      flipped.put(
          augment,
          LongStream.range(0, 400)
              .mapToObj(seed -> RandomChanges.apply(brightLeft, size, rules, seed))
              .filter(image -> image[8 * 16 + 3] < image[8 * 16 + 12])
              .count());
    }
    assertThat(flipped).containsEntry("true", 0L).containsEntry("{flip: vertical}", 0L);
    assertThat(flipped.get("{flip: horizontal}")).isBetween(160L, 240L);
    assertThat(RandomChanges.apply(brightLeft, size, new Augmentation(1.0, 0.0, 0.0, 0.0, null), 1))
        .containsExactly(brightLeft);
  }

  @Test
  void sixteenBitsKeepWhatEightWouldRoundAway() {
    VisionRules rules = job(0, "lora", "").model().base().vision();
    assertThat(Preprocessing.resized(new Pixels(50, 31, 1, true, at -> 0.5009), rules))
        .containsOnly(new float[] {0.5009f}, within(1e-6f));
  }

  @Test
  void aTableIsOfImagesOnlyIfItsOtherColumnsAreLabelsAndIds() throws IOException {
    ImageSites.draw(directory.resolve("a.png"), 0);
    Map.of(
            "file,patient,grade\na.png,1,x",
            true,
            "study_id,file,a,b,c\n7,a.png,0,1,0",
            true,
            "patient_id,file,finding,size\n1,a.png,x,3",
            true,
            "file,age,died\na.png,61,1",
            false,
            "file,text\na.png,A report.",
            false)
        .forEach(
            (rows, plain) -> assertThat(corpus(rows).isPlainlyImages()).as(rows).isEqualTo(plain));
  }

  @Test
  void aGuessedColumnAndATableThatIsLeftOutAreNamed() throws IOException {
    ImageSites.draw(directory.resolve("a.png"), 0);
    Files.writeString(directory.resolve("north.csv"), "file,finding\na.png,dark\n");
    Files.writeString(directory.resolve("south.csv"), "file,finding\nlost.png,dark\n");
    List<String> remarks = new ArrayList<>();
    new ImageCorpus(DataSource.of(directory.toString()), DataRules.DEFAULT)
        .read(null, remarks::add);
    assertThat(String.join("\n", remarks))
        .contains("from the column finding", "south.csv is left out");
  }

  private ImageCorpus corpus(String rows) {
    try {
      return new ImageCorpus(
          DataSource.of(Files.writeString(directory.resolve("list.csv"), rows + "\n").toString()),
          DataRules.DEFAULT);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void twelveBitsInSixteenAreNoticed() {
    assertThat(ImageCheck.isNearlyBlack(new Pixels(64, 64, 1, true, at -> at / 65535.0))).isTrue();
    assertThat(ImageCheck.isNearlyBlack(new Pixels(64, 64, 1, true, at -> at / 4095.0))).isFalse();
  }

  @Test
  void aFileWithOnlyTheKeysOfDataNamesThePatientsOfASimulation() throws IOException {
    Path config =
        Files.writeString(directory.resolve("site.yaml"), "data: {image: file, person: who}");
    DataSource source =
        new DataOptions(config, Map.of(), null, null).images(directory.resolve("list.csv"), null);
    assertThat(source.person()).isEqualTo("who");
  }

  @Test
  void aHeadTakesManyStepsOnlyWhereEachImageIsEncodedOnce() {
    assertThat(job(0, "head-only", "").local())
        .isEqualTo(job(0, "head-only", ", augment: false").local());
    assertThat(job(0, "head-only", "").local().steps()).isEqualTo(60);
    assertThat(job(0, "head-only", ", augment: true").local().epochs()).isOne();
  }
}

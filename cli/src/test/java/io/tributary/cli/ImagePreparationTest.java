package io.tributary.cli;

import static io.tributary.cli.FineTuningDefaultsTest.goesOn;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.images.SiteImages;
import io.tributary.client.predict.AskedModel;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.VisionRules;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.jobs.StatedJobs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a job's model sees of an image: the whole of it, through the job's window. */
class ImagePreparationTest {
  private static final String WINDOW = ", window: {centre: 3000.5, width: 201}";

  @TempDir Path directory;

  private Path file(String model, String data) throws IOException {
    return Files.writeString(
        directory.resolve("job.yaml"),
        "{name: a, rounds: 1, model: {from: '%s'%s}, data: {classes: [a, b]%s}}"
            .formatted(ImageSites.DINOV2, model, data));
  }

  private JobSpec job(String data) throws IOException {
    return JobFiles.read(file("", data));
  }

  private static VisionRules rules(JobSpec job) {
    return job.model().base().vision();
  }

  private float[] seen(String folder, VisionRules rules) {
    return SiteImages.read(DataSource.of(directory.resolve(folder).toString()), null)
        .get("")
        .pixels(0, rules);
  }

  @Test
  void aFindingAtTheEdgeIsSeenUnlessTheJobAsksForTheCrop() throws IOException {
    ImageSites.grey(directory.resolve("wide/a/1.png"), 64, 24, at -> at % 64 < 12 ? 255 : 0);
    assertThat(seen("wide", rules(job("")))).startsWith(1f).endsWith(0f);
    assertThat(seen("wide", rules(job(", whole-image: false")))).containsOnly(0f);
  }

  @Test
  void begunJobsKeepTheCropAndTheirSplit() throws IOException {
    JobSpec cropping = job(", whole-image: false, patient-ids: false");
    assertThat(job("")).isNotEqualTo(cropping);
    assertThat(goesOn(file("", ""), cropping)).isTrue();
    assertThat(goesOn(file("", ", whole-image: true"), cropping)).isFalse();
  }

  @Test
  void aJobPreparesImagesAsItsInitialWeightsWereTrained() throws IOException {
    for (String keys : List.of(WINDOW, ", whole-image: false")) {
      JobSpec first = job(keys);
      Path next = file(", initial-weights: '" + "0".repeat(64) + "'", "");
      JobSpec second =
          StatedJobs.submission(
                  StatedJobs.read(next), () -> 2, any -> Optional.of(first.modelConfig()))
              .job();
      assertThat(rules(second)).isEqualTo(rules(first));
    }
  }

  @Test
  void aStatedWindowReplacesThatOfTheFileAlsoInAnExport() throws IOException {
    ImageSites.dicom(directory.resolve("ct/a/1.dcm"), "", 500, at -> at % 16 < 8 ? 2950 : 3050);
    assertThat(seen("ct", rules(job("")))).containsOnly(1f);
    JobSpec job = job(WINDOW);
    float[] wanted = seen("ct", rules(job));
    assertThat(wanted[0]).isCloseTo(0.25f, within(1e-6f));
    assertThat(wanted[15]).isCloseTo(0.75f, within(1e-6f));
    ModelDescription model =
        ModelDescription.of("a", 1, "0".repeat(64), job.modelConfig()).naming(List.of("a", "b"));
    for (var format : List.of(ModelExport.Format.SAFETENSORS, ModelExport.Format.PEFT)) {
      Path out = directory.resolve(format.name());
      ModelExport.plan(model, format, WeightType.F32, null)
          .write(InitialWeights.create(job.modelConfig().layout(), 1), out);
      VisionRules exported = AskedModel.at(out).description().config().base().vision();
      assertThat(exported.resize()).isEqualTo(rules(job).size());
      assertThat(exported.mean()).isEqualTo(rules(job).mean());
      assertThat(seen("ct", exported)).containsExactly(wanted);
    }
  }

  @Test
  void aBadWindowIsNamedAsTheUserWroteIt() {
    assertThatThrownBy(() -> job(", window: {centre: 40, width: 0}"))
        .hasMessageContaining("data.window.width is 0");
    assertThatThrownBy(() -> job(", window: {center: 40, width: 9}"))
        .hasMessageContaining("data.window.centre");
  }

  @Test
  @Tag("slow")
  void everyCommandNamesTheImagesThatItsWindowLeavesBlank() throws IOException {
    Workspace here = new Workspace(directory);
    for (int n = 0; n < 12; n++) {
      int low = 2950 + n;
      ImageSites.dicom(
          directory.resolve("ct/" + "ab".charAt(n % 2) + "/" + n + ".dcm"),
          "",
          3000,
          at -> low + at % 50);
    }
    ImageSites.dicom(directory.resolve("ct/a/own.dcm"), "", 500, at -> 2950 + at % 50);
    ImageSites.dicom(directory.resolve("ct/b/stated.dcm"), "", 500, at -> 400 + at % 50);
    String own = "own.dcm: it is blank: its own window";
    assertThat(here.run(0, "job new --from ~ct")).contains("1 of 14 images", own);
    assertThat(here.run(0, "predict --data ~ct --model " + ImageSites.DINOV2))
        .containsPattern("own.dcm,.*it is blank")
        .doesNotContainPattern("stated.dcm,.*blank");
    file(", tuning: {kind: head-only}", WINDOW);
    for (String command :
        List.of(
            "simulate --job ~job.yaml --data ~ct --sites 1 --out ~run",
            "evaluate --model ~run --data ~ct",
            "predict --model ~run --data ~ct")) {
      assertThat(here.run(0, command))
          .containsPattern("stated.dcm.*it is blank: the given window")
          .doesNotContainPattern("own.dcm.*blank");
    }
  }
}

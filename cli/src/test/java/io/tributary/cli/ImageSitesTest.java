package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.job.JobSpec;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.training.jobs.JobFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A pretrained model of images at real sites, over TLS. */
@Timeout(120)
@Tag("slow")
class ImageSitesTest extends ExampleFederation {
  private JobSpec job(String name) {
    return JobFiles.fromYaml(
        "{name: %s, rounds: 3, model: {from: '%s'}, data: {classes: [dark, bright], augment: true}, local: {learning-rate: 0.01}}"
            .formatted(name, ImageSites.DINOV2),
        directory,
        "the job");
  }

  @Test
  void foldersAndATableTrainOneModelThatARestartedSiteDoesNotChange() throws Exception {
    federate("pictures");
    ImageSites.folders(directory.resolve("folders"), 0, 40);
    ImageSites.table(
        directory.resolve("listed"), 40, 80, "finding", number -> number % 2 == 0 ? "D" : "B");
    change("north.yaml", "data: north", "data: folders");
    change(
        "south.yaml",
        "data: south",
        "data: {path: listed/labels.csv, image: file, label: finding, labels: {D: dark, B: bright}}");
    Files.write(directory.resolve("job.yaml"), job("a").toJson());
    assertThat(run(3, "client data --config ~south.yaml --job ~job.yaml"))
        .contains("40", "images to train on", "add `person: Patient ID`");
    change("south.yaml", "label: finding", "label: finding, person: Patient ID");
    assertThat(run(0, "client explain --config ~south.yaml --job ~job.yaml"))
        .contains("from 36 training examples");
    start("north", "south");
    JobSummary steady = coordinator.run(job("a")).get();
    assertThat(steady.outcome()).as(steady.reason()).isEqualTo("completed");
    Path model = finished.get("south").take();
    assertThat(
            run(0, "evaluate --model " + model + " --config ~south.yaml --data ~listed/labels.csv"))
        .containsPattern("accuracy\\s+1.0");
    assertThat(run(0, "client compare --config ~south.yaml a")).contains("alone");

    open.pop().close();
    var interrupted = coordinator.run(job("b"));
    start("south");
    assertThat(interrupted.get().modelDigest()).isEqualTo(steady.modelDigest());
  }
}

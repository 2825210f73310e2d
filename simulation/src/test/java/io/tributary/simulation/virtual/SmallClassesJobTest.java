package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.head.LastLayer;
import io.tributary.common.job.JobClasses;
import io.tributary.common.job.JobSpec;
import io.tributary.common.program.Stage;
import io.tributary.common.store.FloatFile;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.wire.v1.JobStage;
import io.tributary.common.wire.v1.TaskOffer;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.LogReplay;
import io.tributary.coordinator.store.SpoolEncryption;
import io.tributary.coordinator.views.JobViews;
import io.tributary.training.TrainingEngine;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The classes x and y are rare at each site and common in all. Only two records at c have z. */
class SmallClassesJobTest extends VirtualFederation {
  private static final String TEXTS = "data: {classes: [x, y, z]}, model: {from: tiny, tuning: ";
  private static final String STEPS = "learning-rate: 0.1, batch-size: 8, steps: 2}";
  private static final String SOLVED_HEAD = TEXTS + "{kind: head-only}}, local: {head: solved}";
  private static final String ADAPTERS = TEXTS + "{kind: lora}}, local: {head: solved, " + STEPS;
  private static final String TRAINED_HEAD =
      TEXTS + "{kind: lora}}, local: {head: trained, " + STEPS;
  private static final String TRAINED_TABLE =
      "model: {preset: logistic-regression}, server: {optimizer: momentum},"
          + " data: {features: [{name: n, range: [0, 999]}], label: {name: label, classes: [x, y, z]}},"
          + " local: {"
          + STEPS;

  private final TrainingEngine engine = new TrainingEngine();
  private boolean texts = true;
  private int secret = 70;

  @AfterEach
  void closeEngine() {
    engine.close();
  }

  @Override
  LocalTrainer trainer(String site) {
    StringBuilder rows = new StringBuilder("n,label\n");
    for (int i = 0; i < 22; i++) {
      rows.append(30 * (i % 2) + i + SITES.indexOf(site)).append(i % 2 == 0 ? ",x\n" : ",y\n");
    }
    rows.append(site.equals("c") ? secret + ",z\n" + (secret + 1) + ",z\n" : "");
    try {
      String file = Files.writeString(directory.resolve(site + ".csv"), rows).toString();
      DataSource.Builder source = DataSource.builder().path(file);
      return new ModelTrainer(
          engine,
          SiteData.read((texts ? source.text(List.of("n")).label("label") : source).build(), null));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private JobSpec job(String name, String keys, int leastCell) throws IOException {
    UnequalReviews.writeEncoder(directory);
    texts = keys.startsWith(TEXTS);
    return JobFiles.fromYaml(
        "{name: %s, rounds: %d, round: {cohort: 3}, privacy: {masked: true, least-cell: %d}, %s}"
            .formatted(name, keys.equals(SOLVED_HEAD) ? 1 : 2, leastCell, keys),
        directory,
        name);
  }

  /** Gives the records of z other contents, with which both are in the training set. */
  private void drawSecret(JobSpec job) {
    do {
      secret += 2;
    } while (trainer("c").personsByClass(job)[2] < 2);
  }

  private RoundRecord last() {
    return JobViews.records(ledger, row()).getLast();
  }

  @ParameterizedTest
  @ValueSource(strings = {SOLVED_HEAD, ADAPTERS, TRAINED_HEAD, TRAINED_TABLE})
  void theModelDoesNotDependOnTheRecordsOfASmallClass(String keys) throws IOException {
    JobSpec job = job("first", keys, 12);
    drawSecret(job);
    assertThat(play(job, 3)).startsWith("COMPLETED");
    RoundRecord first = last();
    assertThat(new JobClasses(job).named(first.untrainedClasses())).containsExactly("z");
    assertThat(first.modelDigest()).isNotEqualTo(ledger.models(row().runId()).getFirst().digest());
    assertThat(
            LogReplay.replay(
                CoordinatorHome.job(directory, "first"),
                ledger,
                row(),
                SpoolEncryption.NONE,
                directory.resolve("scratch")))
        .allMatch(round -> round.outcome() == LogReplay.Round.Outcome.REPRODUCED);

    drawSecret(job);
    for (String site : SITES.subList(0, 3)) { // new sites, to which the second job is no repeat
      clients.remove(site).stop();
      time.advance(0);
      ScratchDirectory.deleteTree(directory.resolve(site));
      start(site);
    }
    assertThat(play(job("second", keys, 12), 3)).startsWith("COMPLETED");
    assertThat(last().modelDigest()).isEqualTo(first.modelDigest());
  }

  @Test
  void aRestartAfterTheCountGoesOnWithIt() throws IOException {
    submit(job("job", TRAINED_TABLE, 12), 3);
    assertThat(time.runUntil(() -> ledger.models(row().runId()).size() == 2)).isTrue();
    startCoordinator();
    assertThat(play()).startsWith("COMPLETED");
    assertThat(JobViews.records(ledger, row()))
        .extracting(RoundRecord::round)
        .containsExactly(0, 1, 2);
    assertThat(new JobClasses(row().spec()).named(last().untrainedClasses())).containsExactly("z");
  }

  @ParameterizedTest
  @ValueSource(strings = {TRAINED_HEAD, TRAINED_TABLE})
  void aNewHeadThatIsTrainedBeginsWithoutTheSmallClass(String keys) throws IOException {
    JobSpec job = job("job", keys, 12);
    assertThat(play(job, 3)).startsWith("COMPLETED");
    float[] bias = new float[3];
    try (FloatFile model =
        FloatFile.open(
            CoordinatorHome.job(directory, "job")
                .modelDirectory()
                .weightsFile(last().modelDigest()))) {
      model.read(LastLayer.outputBias(job.modelConfig()).orElseThrow().offset(), bias, 0, 3);
    }
    assertThat(bias[2]).isLessThan(Math.min(bias[0], bias[1]) - 5);
  }

  @Test
  void aJobWithoutTwoLargeClassesFailsBeforeItTrains() throws IOException {
    assertThat(play(job("job", TRAINED_TABLE, 40), 3))
        .startsWith("FAILED")
        .contains("fewer than 40 persons for x, y, z");
    assertThat(ledger.models(row().runId())).hasSize(2);
  }

  @Test
  void aSiteRefusesToTrainWithoutTheCount() throws IOException {
    passes =
        (site, message) -> {
          TaskOffer.Builder offer = message.getTaskOffer().toBuilder();
          if (offer.getStage().getKind() == JobStage.Kind.KIND_CLASSES) {
            message.setTaskOffer(offer.setStage(Stage.training(1).toProto()));
          }
          return true;
        };
    submit(job("job", TRAINED_TABLE, 12), 3);
    assertThat(
            time.runUntil(() -> said.stream().anyMatch(each -> each.getTaskAnswer().hasRefused())))
        .isTrue();
    assertThat(said.toString()).contains("must count its classes first");
    assertThat(said).noneMatch(each -> each.hasUploadOffer());
  }
}

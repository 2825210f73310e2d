package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.Kinds;
import io.tributary.common.wire.TaskId;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.views.JobViews;
import io.tributary.training.TrainingEngine;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
@Timeout(300)
class LargeSiteJobTest extends VirtualFederation {
  private final TrainingEngine engine = new TrainingEngine();
  private int recordsOfA = 9_000;
  private boolean tokenizes;

  @AfterEach
  void closeEngine() {
    engine.close();
  }

  @Override
  LocalTrainer trainer(String site) {
    LocalTrainer real =
        new ModelTrainer(
            engine,
            UnequalReviews.data(
                directory, site, "xy".repeat(site.equals("a") ? recordsOfA / 2 : 20)));
    return !tokenizes
        ? real
        : (LocalTrainer)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {LocalTrainer.class},
                (self, method, arguments) -> {
                  if (tokenizes && method.getName().matches("check|plan")) {
                    throw new TaskRefusedException("tokenizing", Outlook.PREPARING.cause(null));
                  }
                  return method.invoke(real, arguments);
                });
  }

  private void begin(String keys) throws IOException {
    deployed = true;
    UnequalReviews.writeEncoder(directory);
    submit(
        JobFiles.read(
            Files.writeString(
                directory.resolve("job.yaml"),
                "{name: job, data: {classes: [x, y]}, model: {from: tiny}, %s}".formatted(keys)),
            () -> 2),
        2);
    assertThat(time.runUntil(() -> row().state() != JobState.QUEUED)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "'', 100, true, 6",
    "'rounds: 3', 100, true, 3",
    "'', 5, true, 3",
    "'', 100, false, 3"
  })
  void openRoundsFollowTheLargestSiteAsFarAsItsPolicyAllows(
      String keys, int maxRounds, boolean statistics, int rounds) throws IOException {
    policy = Kinds.with(Kinds.with(policy, "max-rounds", maxRounds), "statistics", statistics);
    begin(keys);

    assertThat(row().spec().rounds()).isEqualTo(rounds);
  }

  @Test
  void aRestartedSiteIsAwaitedWhileItTokenizesAndItsWorkGoesWithTheJob() throws IOException {
    recordsOfA = 40;
    begin("round: {cohort: 2, quorum: 1}");
    assertThat(time.runUntil(() -> ledger.models(row().runId()).size() > 2)).isTrue();
    assertThat(directory.resolve("a/work")).isNotEmptyDirectory();
    tokenizes = true;
    start("a");
    time.advance(3_600_000);
    tokenizes = false;

    assertThat(row().state()).isEqualTo(JobState.RUNNING);
    assertThat(play()).startsWith("COMPLETED");
    assertThat(JobViews.records(ledger, row()))
        .flatMap(RoundRecord::sites)
        .extracting(RoundRecord.Site::state)
        .containsOnly("folded");
    assertThat(directory.resolve("a/work")).isEmptyDirectory();
  }

  @Test
  void aLargeSiteThatMissesOneStatedDeadlineIsAwaitedInTheNextRound() throws IOException {
    begin("local: {head: trained}, round: {cohort: 2, quorum: 1, deadline-millis: 20000}");
    passes =
        (site, message) ->
            !(site.equals("a")
                && message.hasTaskOffer()
                && TaskId.fromProto(message.getTaskOffer().getKey()).kind() == TaskId.Kind.TRAIN);

    assertThat(play()).startsWith("COMPLETED");
    assertThat(JobViews.records(ledger, row()))
        .filteredOn(record -> record.round() > 0)
        .hasSizeGreaterThan(3)
        .allMatch(record -> record.reason().startsWith("the deadline of 20 s passed"));
    assertThat(new JobViews(ledger, directory, JobRow::shownState).notes(row(), List::of))
        .anyMatch(
            note -> note.text().matches("The rounds lost about 99.. % .* deadline of 20 s.*"));
  }
}

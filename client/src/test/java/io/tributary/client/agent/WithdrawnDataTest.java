package io.tributary.client.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.data.tables.SiteStatistics;
import io.tributary.client.train.IrisJobs;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A new job uses the rows that are there now. */
@Timeout(300)
final class WithdrawnDataTest extends AskedSite {
  @ParameterizedTest
  @CsvSource({"gone, false", "gone, true", "'', false", "'x,kind', false", "'y,kind|1,a', false"})
  void onlyARunningJobKeepsItsRows(String content, boolean dpSgd) throws Exception {
    Path file = table("t.csv", 100, 1);
    table("other.csv", 100, 2);
    start("data: t.csv\ndatasets: {other: other.csv}");
    JobSpec running = dpSgd ? privateJob("running", "") : job("running", "");
    long weight = train(running, 1).getWeight();
    Files.delete(file);
    if (!content.equals("gone")) {
      Files.writeString(file, content.replace('|', '\n'));
    }

    assertThat(ask(Kinds.with(running, "name", "new"))).startsWith("REFUSES");
    assertThat(ask(running)).isEqualTo("AGREES");
    assertThat(train(running, 2).getWeight()).isEqualTo(weight);
    assertThat(ask(running, "running.aaaaaaaa"))
        .as("the same job submitted again")
        .startsWith("REFUSES");
    assertThat(ask(job("elsewhere", "dataset: other"))).isEqualTo("AGREES");
  }

  @Test
  @Tag("slow")
  void aFileThatGoesAfterTheAnswerIsNoticedByTheFirstTask() throws Exception {
    Path file = table("t.csv", 100, 1);
    start("data: t.csv");
    JobSpec job = privateJob("job", "");
    assertThat(ask(job)).isEqualTo("AGREES");
    Files.delete(file);
    peer.offer(task(job, 1), job, model(job));
    assertThat(answer()).contains("REFUSES", "is gone");
    assertThat(peer.expectRefused()).contains("is gone");

    Files.move(table("back.csv", 50, 1), file);
    assertThat(answer()).isEqualTo("AGREES");
    assertThat(train(job, 1).getWeight()).isLessThan(50);
  }

  @Test
  void aFileThatIsOverwrittenWithTheSameSizeAndTimeIsReadAgain() throws Exception {
    Path file = table("t.csv", 100, 1);
    start("data: t.csv");
    FileTime time = Files.getLastModifiedTime(file);
    Files.writeString(file, Files.readString(file).replace("x,", "y,"));
    Files.setLastModifiedTime(file, time);
    assertThat(ask(job("job", ""))).contains("no column for x");
  }

  @Test
  void statisticsOfATableThatIsGoneAreNotRepeated() throws IOException {
    Path file = table("t.csv", 100, 1);
    JobSpec job =
        JobSpec.fromYaml(
            "{name: s, objective: statistics, round: {cohort: 1}, data: {columns: [x]}}");
    SiteStatistics statistics = SiteTrainers.statistics(read("data: t.csv"));
    assertThat(statistics.answer(job, true, () -> {}).columns().get(0).count()).isEqualTo(100);
    Files.delete(file);
    assertThatThrownBy(() -> statistics.answer(job, true, () -> {}))
        .hasMessageContaining("does not exist");
  }

  @Test
  void aNetworkOfTheSitesOwnReadsItsTableAgain() throws IOException {
    Path table = Files.copy(IrisJobs.IRIS.resolve("north.csv"), directory.resolve("iris.csv"));
    JobSpec job = Kinds.with(IrisJobs.job(), "dataset", "flowers");
    try (LocalTrainer trainers =
        SiteTrainers.open(
            read(
                "datasets: {flowers: {trainers: [{program: %s, kind: multi-layer-network, data: {path: iris.csv}}]}}"
                    .formatted(IrisJobs.IRIS.resolve("iris.json").toAbsolutePath())))) {
      assertThat(trainers.plan(job).exampleCount()).isGreaterThan(30);
      Files.write(table, Files.readAllLines(table).subList(0, 30));
      trainers.reload(job);
      assertThat(trainers.plan(job).exampleCount()).isLessThan(30);
      Files.delete(table);
      assertThatThrownBy(() -> trainers.reload(job)).isInstanceOf(TaskRefusedException.class);
    }
  }
}

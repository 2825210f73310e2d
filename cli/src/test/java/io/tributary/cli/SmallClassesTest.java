package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.data.Dataset;
import io.tributary.client.train.data.Datasets;
import io.tributary.client.train.data.SmallClasses;
import io.tributary.client.train.data.Split;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.simulation.virtual.SimulationOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a site counts of each kind of data with classes, and what it then trains on. */
class SmallClassesTest {
  @TempDir Path directory;
  private JobSpec job;

  private Dataset firstSite(DataKind kind) throws IOException {
    Workspace here = new Workspace(directory);
    kind.write(here);
    SimulationOptions options =
        DataKind.prepare(
            kind.scenario(here, kind == DataKind.IMAGES_FROM_SCRATCH ? "iid" : "by-file"),
            kind.job(here, ""),
            directory.resolve("run"),
            warning -> {});
    job = options.job();
    SiteData first = DataKind.sites(options).firstEntry().getValue();
    return Datasets.of(job, first);
  }

  @ParameterizedTest
  @CsvSource({
    "ROWS, c",
    "TEXTS, c",
    "TEXTS_WITH_LABEL_SETS, d",
    "TAGGED_TEXTS, B-PER",
    "IMAGES, c",
    "IMAGES_FROM_SCRATCH, c"
  })
  void personsAreCountedAndNothingIsFittedToASmallClass(DataKind kind, String small)
      throws IOException {
    Dataset data = firstSite(kind);
    Split all = data.split();
    int output = job.data().classNames().indexOf(small);
    long[] persons = SmallClasses.persons(data);
    assertThat(persons[output]).isPositive();
    assertThat(
            job.objective() == Objective.CLASSIFICATION
                ? LongStream.of(persons).sum()
                : LongStream.of(persons).max().orElseThrow())
        .as("a person has two records of one class")
        .isLessThanOrEqualTo(data.persons().distinct().count())
        .isLessThan(all.trainingCount());

    BitSet leftOut = new BitSet();
    leftOut.set(output);
    BitSet others = all.trainingClasses(job);
    others.andNot(leftOut);
    SmallClasses classes = new SmallClasses(job, leftOut);
    assertThat(classes.forTraining(all).trainingClasses(job)).isEqualTo(others);
    assertThat(classes.forTraining(all).trainingCount())
        .as("it leaves without a mask")
        .isEqualTo(all.trainingCount());
    if (all instanceof Split.OfSequences) {
      assertThat(classes.forSums(all).trainingClasses(job)).isEqualTo(others);
    }
  }

  @Test
  void aSiteWithNothingButSmallClassesSendsNoUpdate() throws IOException {
    Split all = firstSite(DataKind.TEXTS).split();
    SmallClasses classes = new SmallClasses(job, all.trainingClasses(job));
    assertThatThrownBy(() -> classes.forTraining(all)).isInstanceOf(TaskRefusedException.class);
    assertThat(classes.forSums(all).trainingCount()).isZero();
  }
}

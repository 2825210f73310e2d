package io.tributary.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.analysis.AnalysisFormat;
import io.tributary.common.analysis.result.SurvivalCurves;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.TaskJobs;
import io.tributary.common.masks.SummedValues;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Analyses that release e71cf6d4 stored or offers keep their bits, and show no wrong figure. */
class FirstAnalysisFormatTest {
  private static final String CURVE =
      "method: kaplan-meier, time: time, event: died, grid: {step: 0.3, end: 3}, least-cell: ";

  private static JobSpec stored(String analysis) {
    return JobSpec.fromJson(
        new String(SummedSites.job(analysis).toJson(), StandardCharsets.UTF_8)
            .replace(AnalysisFormat.V2.program(), AnalysisFormat.V1.program())
            .getBytes(StandardCharsets.UTF_8));
  }

  /** The digests are those that {@code simulate} printed before there was a second format. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "method: kaplan-meier, time: time, event: died, grid: {step: 0.3, end: 3}, least-cell: 4 | 1f78ec131dc300dba03cafc439e218b93b939fb244312c6b4427465fe9de4aa9",
        "method: kaplan-meier, time: time, event: died, grid: {step: 0.3, end: 3}, cells: pooled, group: {name: ill, values: [0, 1]} | f93a5edec399a2e804d65635850c3c009b337063746cd7e449b952fcef3e9541",
        "method: cox, time: time, event: died, covariates: [age, {name: arm, values: [x, y, z]}], cells: pooled | 7562bfb6c54e7dd14d96a2be8584483249d85e1945e31537cb11bb32968a2569",
        "method: linear, outcome: cost, site-effects: true, covariates: [age, {name: arm, values: [x, y, z]}] | 0f677877be25e7db3162d05b5ce60fad801a5c16a638be8c3b5a70d82e677f09",
        "method: table-one, columns: [age, ill, {name: arm, values: [x, y, z]}], cells: pooled | cee4334797f0be6be69d61ecd64458259662b71b48bc0c753f58769b976e334c",
        "method: table-one, columns: [age, wild, {name: arm, values: [x, y, z]}] | b1636a3720b3e5143c53bcc440d54c86ef89b107d95988a521c07f71d6263499"
      })
  void aStoredJobEndsWithItsDigest(String analysis, String digest, @TempDir Path directory)
      throws IOException {
    ModelDirectory.write(directory.resolve("state"), SummedSites.run(stored(analysis)).weights());
    assertThat(Sha256.hex(Files.readAllBytes(directory.resolve("state")))).isEqualTo(digest);
  }

  @Test
  void mergedIntervalsKeepTheirCountsButLoseTheirEstimates() throws IOException {
    SurvivalCurves.Curve right = ((SurvivalCurves) SummedSites.findings(CURVE + 1)).curves().get(0);
    SurvivalCurves.Curve old =
        ((SurvivalCurves)
                SummedSites.run(stored(CURVE + "10, cells: pooled"))
                    .result()
                    .orElseThrow()
                    .findings())
            .curves()
            .get(0);
    assertThat(old.points().stream().mapToLong(SurvivalCurves.Point::events).sum())
        .isEqualTo(right.events());
    assertThat(old.points())
        .anyMatch(point -> point.survival() == null)
        .filteredOn(point -> point.survival() != null)
        .isNotEmpty()
        .isSubsetOf(right.points());
    assertThat(old.median()).isIn(null, right.median());
  }

  @Test
  void itsFileGoesOnWithAStoredJobButACloneGetsTheNewFormat() {
    JobSpec old = stored(CURVE + 4);
    JobSpec file = SummedSites.job(CURVE + 4);
    assertThat(TaskJobs.continuing(old.toJson(), file)).isEqualTo(old).isNotEqualTo(file);
    assertThat(SummedValues.inNewestFormat(old)).isEqualTo(file);
  }

  @Test
  void aNewJobThatNeedsNothingNewStaysOpenToOlderSites() {
    String cox = "method: cox, time: time, event: died, covariates: [age]";
    assertThat(SummedSites.job(cox)).isEqualTo(stored(cox));
  }
}

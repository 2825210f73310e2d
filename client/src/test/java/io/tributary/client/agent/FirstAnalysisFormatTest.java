package io.tributary.client.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.analysis.AnalysisFormat;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.analysis.result.SurvivalCurves;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.JobYaml;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.program.AnalysisProgram;
import io.tributary.common.stated.Submission;
import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.DoubleFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Analyses that release e71cf6d4 stored or offers keep their bits, and show no wrong figure. */
class FirstAnalysisFormatTest {
  private static final String CURVE =
      "method: kaplan-meier, time: time, event: died, grid: {step: 0.3, end: 3}, least-cell: ";

  private static JobSpec stored(String analysis) {
    return stored(analysis, AnalysisFormat.V1);
  }

  private static JobSpec stored(String analysis, AnalysisFormat format) {
    return JobSpec.fromJson(
        new String(SummedSites.job(analysis).toJson(), StandardCharsets.UTF_8)
            .replace(AnalysisFormat.V2.program(), format.program())
            .replace(AnalysisFormat.V3.program(), format.program())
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

  /** The digests are those that {@code simulate} printed before there was a third format. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{step: 0.1, end: 3}, cells: pooled | 1 | 50800bc750ca47f72dfbfce632fdcb32a3caedf136f7b9ebf0d4abae036ab3cd",
        "{step: 0.3, end: 3}, least-cell: 1 | 5 | c57e82d804c4770e6ae344342aac7b4e98c35984c8e747f36cd2fadd1fcd46a2"
      })
  void aCurveOfFormatTwoKeepsItsDigestAndShowsOnlyTrueNumbersAtRisk(
      String grid, int shown, String digest, @TempDir Path directory) throws IOException {
    String analysis = "method: kaplan-meier, time: time, event: died, grid: " + grid;
    AnalysisState state = SummedSites.run(stored(analysis, AnalysisFormat.V2));
    ModelDirectory.write(directory.resolve("state"), state.weights());
    assertThat(Sha256.hex(Files.readAllBytes(directory.resolve("state")))).isEqualTo(digest);

    List<String> lines = Files.readAllLines(SummedSites.DIRECTORY.resolve("rows.csv"));
    int column = List.of(lines.get(0).replace("\"", "").split(",")).indexOf("time");
    DoubleFunction<Long> followed =
        time ->
            lines.stream()
                .skip(1)
                .filter(line ->
                    time == 0 || Double.parseDouble(line.split(",", -1)[column]) > time + 1e-9)
                .count();
    SurvivalCurves.Curve curve =
        ((SurvivalCurves) state.result().orElseThrow().findings()).curves().get(0);
    assertThat(curve.numbersAtRisk())
        .filteredOn(at -> at.count() != null)
        .hasSize(shown)
        .allMatch(at -> at.count().equals(followed.apply(at.time())));
    assertThat(curve.points())
        .isNotEmpty()
        .allMatch(at -> at.atRisk() == null || at.atRisk().equals(followed.apply(at.time())));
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
    byte[] yaml = JobYaml.forReading(file).getBytes(StandardCharsets.UTF_8);
    assertThat(old).isNotEqualTo(file);
    assertThat(Submission.read(yaml, "the job").goesOnWith(Submission.of(old))).isTrue();
    assertThat(AnalysisProgram.inNewestFormat(old)).isEqualTo(file);
  }

  @Test
  void aNewJobThatNeedsNothingNewHasTheFirstFormat() {
    String cox = "method: cox, time: time, event: died, covariates: [age]";
    assertThat(SummedSites.job(cox)).isEqualTo(stored(cox));
  }
}

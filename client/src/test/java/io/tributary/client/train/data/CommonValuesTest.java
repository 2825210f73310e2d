package io.tributary.client.train.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableColumns;
import io.tributary.client.data.tables.TableExamples;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.wire.SiteCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class CommonValuesTest {
  private static final String K = "[{name: k, values: [female, male, other], unseen: other}]";
  private static final JobSpec LINEAR =
      JobSpec.fromYaml(
          "{name: j, model: {preset: logistic-regression}, data: {features: %s, label: {name: y, classes: [well, ill]}}}"
              .formatted(K));
  private static final JobSpec TREES =
      JobSpec.fromYaml(
          "{name: j, round: {cohort: 1}, analysis: {method: trees, covariates: %s, outcome: {name: y, values: [well, ill]}}}"
              .formatted(K));

  private final Path file;

  CommonValuesTest(@TempDir Path directory) {
    file = directory.resolve("t.csv");
  }

  private SiteTable site(IntFunction<String> row) throws IOException {
    Files.write(
        file, IntStream.range(-1, 100).mapToObj(i -> i < 0 ? "id,k,y" : row.apply(i)).toList());
    DataSource source = Kinds.with(DataSource.of(file.toString()), "format", DataFormat.CSV);
    source = Kinds.with(Kinds.with(source, "person", "id"), "labels", Map.of("gone", "moved"));
    return new SiteTable(Table.read(source, DataLimits.standard()), null);
  }

  private static String usual(int row) {
    return row + (row % 2 == 0 ? ",female,well" : ",male,ill");
  }

  @Test
  void onlyASpellingOfEnoughPersonsIsNamed() throws IOException {
    SiteTable site = site(i -> i < 10 ? i + ",diverse,gone" : i < 30 ? "p,DIVERSE,lost" : usual(i));
    for (JobSpec job : List.of(LINEAR, TREES)) {
      assertThat(CommonValues.of(job, site, 10))
          .isEqualTo(Map.of("k", List.of("diverse"), "y", List.of("moved")));
      assertThat(CommonValues.of(job, site, 11)).isEmpty();
      assertThat(CommonValues.reading(job, site).orElseThrow().lacksOnlyClasses()).isTrue();
    }
  }

  @Test
  void anotherCodingIsNeitherNamedNorLeftOut() throws IOException {
    assertThat(CommonValues.of(LINEAR, site(i -> i + (i < 20 ? ",F,sick" : ",M,well")), 10))
        .isEmpty();
    SiteTable fewCases = site(i -> i + (i < 3 ? ",male,sick" : ",male,well"));
    assertThat(fewCases.columns(TREES.analysis()).check().refusal()).contains("does not know in y");
  }

  @Test
  void aRareClassIsLeftOutOfTrainingButNotOutOfAScore() throws IOException {
    SiteTable site = site(i -> i < 9 ? i + ",male,lost" : usual(i));
    TableExamples examples = site.examples(LINEAR, problem -> {});
    TableColumns columns = site.columns(TREES.analysis());
    assertThat(examples.check()).isEqualTo(columns.check()).isEqualTo(new SiteCheck(91L, null));
    assertThat(columns.values().get(1)).hasSize(91);
    assertThat(examples.reading().problems().toString()).contains("line 2", "lost", "left out: 9");
    assertThatThrownBy(() -> examples.reading().answerable(problem -> {}))
        .hasMessageContaining("lost");
  }
}

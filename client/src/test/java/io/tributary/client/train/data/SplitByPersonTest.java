package io.tributary.client.train.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.job.JobSpec;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.Examples;
import io.tributary.training.table.ScaledRows;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Each person has a letter, which a model's inputs show, and records all over the file. */
@NullMarked
class SplitByPersonTest {
  private static final int PERSONS = 26;
  private static final String TEXT_MODEL =
      "model: {vocabulary-size: 256, width: 16, layers: 1, heads: 2, feed-forward-width: 32, context-length: 16}";

  private enum Kind {
    ROWS(
        "model: {preset: logistic-regression}, data: {features: [{name: letter, mean: 0, deviation: 1}, {name: visit, mean: 0, deviation: 1}], label: {name: label, classes: [x, y]}}"),
    CLASSES(TEXT_MODEL + ", objective: classification, data: {classes: [x, y]}"),
    RUNNING_TEXT(TEXT_MODEL);

    final String keys;

    Kind(String keys) {
      this.keys = keys;
    }
  }

  private final Path directory;

  SplitByPersonTest(@TempDir Path directory) {
    this.directory = directory;
  }

  private Dataset dataset(Kind kind, int seed, int records, IntUnaryOperator personOf)
      throws IOException {
    Path file = directory.resolve("site.csv");
    Files.writeString(
        file,
        IntStream.range(0, records)
            .mapToObj(n -> {
              int letter = 'a' + personOf.applyAsInt(n);
              return "p%d,%1$d,%d,%s %2$d,%s\n"
                  .formatted(
                      letter, n, Character.toString(letter).repeat(8), n % 2 == 0 ? "x" : "y");
            })
            .collect(Collectors.joining("", "who,letter,visit,text,label\n", "")));
    DataSource.Builder source = DataSource.builder().path(file.toString()).person("who");
    if (kind != Kind.ROWS) {
      source.text(List.of("text")).label("label");
    }
    return Datasets.of(
        JobSpec.fromYaml(
            "{name: a, seed: %d, rounds: 1, round: {cohort: 1}, local: {steps: 1, batch-size: 1, learning-rate: 0.1}, %s}"
                .formatted(seed, kind.keys)),
        SiteData.read(source.build(), null));
  }

  private static Set<Integer> letters(Dataset data, boolean heldOut) {
    Set<Integer> found = new HashSet<>();
    if (data.split() instanceof Split.OfRows split) {
      ScaledRows rows = heldOut ? split.heldOut() : split.training();
      float[] row = new float[3];
      for (int i = 0; i < rows.count(); i++) {
        rows.source().read(i, row);
        found.add((int) row[0]);
      }
    } else if (data.split() instanceof Split.OfSequences split) {
      Examples side = heldOut ? split.examples().heldOut() : split.examples().training(1, 0);
      for (int i = 0; i < side.count(); i++) {
        TokenBatch one = TokenBatch.of(data.job.model().textConfig(), 1);
        side.fill(i, one, 0);
        IntStream.range(0, one.rows()).map(one::input).forEach(found::add);
      }
    }
    found.removeIf(token -> token < 'a' || token > 'z');
    return found;
  }

  @ParameterizedTest
  @EnumSource
  void noPersonIsOnBothSides(Kind kind) throws IOException {
    for (int seed = 0; seed < 10; seed++) {
      Dataset data = dataset(kind, seed, 12 * PERSONS, n -> n % PERSONS);
      assertThat(letters(data, true))
          .isNotEmpty()
          .doesNotContainAnyElementsOf(letters(data, false));
      assertThat(data.groups()).hasSize(PERSONS);
    }
  }

  @ParameterizedTest
  @EnumSource
  void aPersonKeepsTheSideWhenMoreRecordsCome(Kind kind) throws IOException {
    Set<Integer> before = letters(dataset(kind, 1, 12 * PERSONS, n -> n % PERSONS), true);
    assertThat(letters(dataset(kind, 1, 15 * PERSONS, n -> 25 - n % PERSONS), true))
        .isEqualTo(before);
  }

  @ParameterizedTest
  @EnumSource
  void twoPersonsTakeASideEachAndOneIsRefused(Kind kind) throws IOException {
    for (int seed = 0; seed < 10; seed++) {
      Dataset data = dataset(kind, seed, 40, n -> n / 20);
      assertThat(letters(data, true)).hasSize(1).doesNotContainAnyElementsOf(letters(data, false));
    }
    assertThatThrownBy(dataset(kind, 0, 40, n -> 0)::split)
        .isInstanceOf(TaskRefusedException.class)
        .hasMessageContaining("of one person");
  }

  @ParameterizedTest
  @EnumSource
  void scoresResampleWholePersons(Kind kind) throws IOException {
    Dataset data = dataset(kind, 3, 12 * PERSONS, n -> n % PERSONS);
    assertThat(data.validationSet().unit()).isEqualTo("persons");
    assertThat(data.validationSet().records()).hasSameSizeAs(letters(data, true));
    assertThat(data.testSet("it", _ -> {}).records())
        .hasSize(PERSONS)
        .allSatisfy(
            own -> assertThat(IntStream.of(own).map(n -> n % PERSONS)).containsOnly(own[0]));
  }

  @Test
  void personsWithOneRecordEachAreSplitAsRecords() throws IOException {
    assertThat(dataset(Kind.ROWS, 0, PERSONS, n -> n).recordPersons().repeat()).isFalse();
  }
}

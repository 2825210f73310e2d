package io.tributary.client.train.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.common.job.JobSpec;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each text is one letter many times, and a small letter's text has copies. */
@NullMarked
class CopiesInRunningTextTest {
  private static final String JOB =
      "{name: a, seed: %d, rounds: 1, round: {cohort: 1}, local: {steps: 1, batch-size: 1, learning-rate: 0.1}, data: {held-out-share: 0.3}, model: {vocabulary-size: 256, width: 16, layers: 1, heads: 2, feed-forward-width: 32, context-length: 8}}";

  private final Path file;

  CopiesInRunningTextTest(@TempDir Path directory) {
    file = directory.resolve("site.csv");
  }

  private ExampleSource split(int seed, int texts, IntUnaryOperator letter) throws IOException {
    Files.writeString(
        file,
        IntStream.range(0, texts)
            .mapToObj(n -> Character.toString(letter.applyAsInt(n)).repeat(50))
            .collect(Collectors.joining("\n", "text\n", "\n")));
    DataSource source = DataSource.builder().path(file.toString()).text(List.of("text")).build();
    Split split =
        Datasets.of(JobSpec.fromYaml(JOB.formatted(seed)), SiteData.read(source, null)).split();
    return ((Split.OfSequences) split).examples();
  }

  private static List<Integer> letters(Examples side) {
    List<Integer> found = new ArrayList<>();
    for (int i = 0; i < side.count(); i++) {
      TokenBatch one = TokenBatch.of(JobSpec.fromYaml(JOB.formatted(0)).model().textConfig(), 1);
      side.fill(i, one, 0);
      IntStream.range(0, one.rows())
          .map(one::input)
          .filter(Character::isLetter)
          .forEach(found::add);
    }
    return found;
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void aTextWithATrainedCopyIsNotScoredAndTrainingStays(int seed) throws IOException {
    ExampleSource copies = split(seed, 26, n -> n % 2 == 0 ? 'A' + n : 'a');
    ExampleSource unique = split(seed, 26, n -> n % 2 == 0 ? 'A' + n : 'a' + n);

    assertThat(letters(unique.heldOut())).anyMatch(Character::isLowerCase);
    assertThat(letters(copies.heldOut())).isNotEmpty().allMatch(Character::isUpperCase);
    assertThat(letters(copies.training(1, 0)))
        .isEqualTo(
            letters(unique.training(1, 0)).stream().map(each -> Math.min(each, 'a')).toList());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4, 5})
  void whereAllTextsHaveCopiesSomeAreHeldOutWithTheirs(int seed) throws IOException {
    ExampleSource split = split(seed, 30, n -> 'a' + n % 3);
    assertThat(letters(split.heldOut()))
        .isNotEmpty()
        .doesNotContainAnyElementsOf(letters(split.training(1, 0)));
  }
}

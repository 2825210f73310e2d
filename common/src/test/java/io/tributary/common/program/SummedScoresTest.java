package io.tributary.common.program;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.job.AnswerSums;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SummedScoresTest {
  @ParameterizedTest
  @ValueSource(ints = {2, 3, 12})
  void addedWordsGiveTheScoresOfAddedReports(int classes) {
    Random random = new Random(classes);
    long[] total = new long[SummedScores.wordCount(classes)];
    AnswerSums expected = AnswerSums.NONE;
    for (int site = 0; site < 3; site++) {
      AnswerSums.Counter counter = new AnswerSums.Counter(classes);
      for (int row = 0; row < 200; row++) {
        double[] odds = random.doubles(classes).toArray();
        counter.add(
            random.nextInt(classes),
            Arrays.stream(odds).map(each -> each / Arrays.stream(odds).sum()).toArray());
      }
      expected = expected.plus(counter.sums());
      long[] words = new SummedScores(1.5, 200, 200, counter.sums()).words(classes);
      Arrays.setAll(total, i -> total[i] + words[i]);
    }
    assertThat(SummedScores.read(total, classes))
        .isEqualTo(new SummedScores(4.5, 600, 600, expected));
  }
}

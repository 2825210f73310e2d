package io.tributary.simulation.attack;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.head.HeadRecord;
import io.tributary.simulation.virtual.UnequalReviews;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class HeadAuditTest {
  @TempDir Path directory;

  private HeadAudit audit(int epsilon) throws IOException {
    return new HeadAudit(
        UnequalReviews.job(
            directory, "", "privacy: {protect: record, delta: 1.0e-5, epsilon: " + epsilon + "}"),
        512,
        new Random(1));
  }

  @Test
  void theRealSumsLeakSomethingAndLessThanTheAccountantAllows() throws IOException {
    assertThat(audit(3).run(null, done -> {}).lowerBound()).isBetween(0.1, 3.0);
    assertThat(audit(1).run(null, done -> {}).refutes()).isFalse();
  }

  @Test
  void itFindsAPersonWhoseRowsAreClippedOneByOne() throws IOException {
    HeadAudit.Exchange byRow =
        (sums, records, sigma, noise) -> {
          records.forEach(person ->
              person
                  .vectors()
                  .forEach(
                      vector -> sums.add(new HeadRecord(List.of(vector), person.targets(), 1, 1))));
          return sums.withNoise(sigma, noise);
        };
    assertThat(audit(1).run(null, done -> {}, byRow).refutes()).isTrue();
  }

  @Test
  void itFindsNoiseThatIsMeantForOneExchange() throws IOException {
    HeadAudit.Exchange tooLittle =
        (sums, records, sigma, noise) -> {
          records.forEach(sums::add);
          return sums.withNoise(sigma / Math.sqrt(35), noise);
        };
    assertThat(audit(1).run(null, done -> {}, tooLittle).refutes()).isTrue();
  }
}

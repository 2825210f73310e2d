package io.tributary.common.head;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.tributary.common.head.HeadShape.Loss;
import io.tributary.common.head.HeadSolver.Phase;
import java.io.IOException;
import java.nio.FloatBuffer;
import java.util.Arrays;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class HeadSolverTest {
  private static final HeadShape SHAPE = new HeadShape(Loss.SOFTMAX, 12, 4, true);

  private final Records records = Records.drawn(SHAPE, 200, 2, 1);
  private final HeadSolver solver = new HeadSolver(SHAPE);
  private final float[] zeros = new float[SHAPE.size()];

  @Property(tries = 20, seed = "83")
  void theHeadIsTheSameHoweverTheRecordsAreDealt(
      @ForAll Loss loss, @ForAll boolean bias, @ForAll long seed) {
    Records all =
        Records.drawn(new HeadShape(loss, 10, loss == Loss.SQUARED ? 1 : 3, bias), 100, 2, seed);
    assertThat(all.logits(all.solved(all::unequal)))
        .containsExactly(all.logits(all.solved(all::pooled)), within(0.02));
  }

  @Test
  void aSolverThatIsStoredAfterEachExchangeReachesTheSameBits() throws IOException {
    HeadSolver now = solver;
    float[] head = zeros;
    while (!now.phase().isOver()) {
      head =
          now.next(Coefficients.of(SHAPE, head), records.pooled(head, now.phase() == Phase.CENSUS))
              .toArray();
      FloatBuffer file = FloatBuffer.allocate(10_000);
      now.store(file::put);
      now = new HeadSolver(SHAPE);
      now.store(reading(file.flip()));
    }
    assertThat(now.phase()).isEqualTo(Phase.SOLVED);
    assertThat(head).isEqualTo(records.solved(records::pooled));
  }

  @Test
  void sitesThatWithholdTheirTrainingLossGetTheSameHead() {
    float[] head =
        records.solved((tried, census) ->
            records.total(tried, census, n -> n % 2, HeadSums::withholdTrainingLoss));
    assertThat(records.logits(head))
        .containsExactly(records.logits(records.solved(records::pooled)), within(0.02));
  }

  @Test
  void withoutAValidationLossTheFirstRidgeStays() {
    solver.solve(
        zeros,
        (tried, census) -> records.total(tried, census, n -> 0, HeadSums::withholdValidation));
    assertThat(solver.phase()).isEqualTo(Phase.SOLVED);
    assertThat(solver.ridge()).isEqualTo(100);
  }

  @Test
  void labelsThatTheVectorsCannotTellGiveAboutTheClassShares() {
    HeadShape wide = new HeadShape(Loss.SOFTMAX, 100, 2, true);
    Records noise = Records.drawn(wide, 150, 0, 2);
    HeadSums unseen = Records.drawn(wide, 500, 0, 3).pooled(noise.solved(noise::pooled), false);
    assertThat(unseen.loss / unseen.records).isLessThan(1.1 * Math.log(2));
  }

  @Test
  void aLaterSolveWithoutTheSiteOfAClassLeavesTheHead() {
    float[] first = solver.solve(zeros, records::pooled);
    assertThat(solver.solve(first, this::withoutFirstClass)).isEqualTo(first);
    assertThat(solver.phase()).isEqualTo(Phase.LACKS_CLASSES);
  }

  @Test
  void aClassThatNoSiteHasIsUnlikelyAndIsLearnedWhenItsSiteComes() {
    float[] first = solver.solve(zeros, this::withoutFirstClass);
    assertThat(solver.phase()).isEqualTo(Phase.SOLVED);
    assertThat(SHAPE.logits(first, records.vectors()[0])[0]).isBetween(-10.0, -2.0);
    assertThat(records.pooled(solver.solve(first, records::pooled), false).validationLoss)
        .isCloseTo(
            records.pooled(records.solved(records::pooled), false).validationLoss, within(0.5));
  }

  private HeadSums withoutFirstClass(float[] head, boolean census) {
    return records.total(head, census, n -> records.targets()[n][0] == 1 ? -1 : 0, site -> {});
  }

  @Test
  void recordsThatChangeDuringASolveBeginItAnew() {
    float[] head =
        solver.solve(
            zeros,
            (tried, census) ->
                solver.exchanges() < 3
                    ? withoutFirstClass(tried, census)
                    : records.pooled(tried, census));
    assertThat(head).containsExactly(records.solved(records::pooled), within(0.01f));
  }

  @ParameterizedTest
  @EnumSource(Loss.class)
  void equalVectorsAndASingleRecordAreSolvedToo(Loss loss) {
    for (int count : List.of(2, 30)) {
      Records same =
          Records.drawn(new HeadShape(loss, 8, loss == Loss.SQUARED ? 1 : 2, true), count, 1, 4);
      Arrays.fill(same.vectors(), same.vectors()[0]);
      HeadSolver own = new HeadSolver(same.shape());
      assertThat(
              Arrays.stream(same.logits(own.solve(new float[same.shape().size()], same::pooled))))
          .allMatch(logit -> Math.abs(logit) < 60);
      assertThat(own.phase()).isEqualTo(Phase.SOLVED);
    }
  }

  private static StoredFields reading(FloatBuffer file) {
    return new StoredFields() {
      @Override
      public void floats(float[] values) {
        file.get(values);
      }

      @Override
      public Coefficients vector(Coefficients like) {
        float[] values = new float[like.size()];
        file.get(values);
        return Coefficients.of(SHAPE, values);
      }
    };
  }

  @ParameterizedTest
  @EnumSource(names = {"SOFTMAX", "LOGISTIC"})
  @Tag("slow")
  void aLargeHeadValidatesAsWellAsASmallOneOnTheSameProblem(Loss loss) {
    Records small = Records.drawn(new HeadShape(loss, 16, 300, true), 200, 1, 5);
    HeadShape wide = new HeadShape(loss, 1024, 300, true);
    float[][] vectors = new float[200][wide.width()];
    // Zeros leave the problem as it is, but for the ridge's unit.
    Arrays.setAll(vectors, n -> Arrays.copyOf(small.vectors()[n], wide.width()));
    Records large = new Records(wide, vectors, small.targets(), small.weights());
    HeadSolver own = new HeadSolver(wide);
    float[] head = own.solve(new float[wide.size()], large::unequal);

    assertThat(wide.isLarge()).isTrue();
    assertThat(own.phase()).isEqualTo(Phase.SOLVED);
    assertThat(large.pooled(head, false).validationLoss)
        .isCloseTo(
            small.pooled(small.solved(small::pooled), false).validationLoss, withinPercentage(5));
  }
}

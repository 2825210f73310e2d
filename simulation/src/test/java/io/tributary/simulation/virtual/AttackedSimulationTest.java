package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.CoordinateMedian;
import io.tributary.common.algorithm.MultiKrum;
import io.tributary.common.config.Kinds;
import io.tributary.common.random.CounterRandom;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Whole simulations in which a site lies: the rule of the job is the rule of the rounds. */
@Timeout(300)
@Tag("slow")
class AttackedSimulationTest {
  private static final List<String> WORDS = List.of("night", "king", "dead", "wall", "so", "the");

  private static final String LETTERS = "etaoinshrdlucmfwypvbg"; // common ones first

  @TempDir Path directory;

  private SimulationResult run(AggregationRules rules, Liars liars) throws IOException {
    return run(5, 2, text(WORDS, 24_000), rules, liars);
  }

  private static String text(List<String> words, int length) {
    CounterRandom random = new CounterRandom(4, "texts");
    StringBuilder text = new StringBuilder();
    while (text.length() < length) {
      text.append(words.get(random.nextInt(words.size())));
      text.append(random.nextInt(40) == 0 ? "\n\n" : " ");
    }
    return text.toString();
  }

  private SimulationResult run(
      int sites, int rounds, String text, AggregationRules rules, Liars liars) throws IOException {
    SimulationOptions plain =
        new SimulationOptions(
            SimulationRules.fit(Jobs.tiny(sites, sites), sites, 0, null, rounds, null, null),
            new SimulatedData.Texts(List.of(SourceText.of("play", text))),
            "texts",
            sites,
            Partition.parse("iid"),
            0,
            2,
            1,
            directory,
            Liars.NONE,
            false,
            null,
            null,
            false,
            "auto",
            null,
            SiteTerms.NONE);
    Path out = directory.resolve(rules.rule() + "-" + liars.sites());
    return Simulation.run(
        Kinds.with(
            Kinds.with(
                Kinds.with(plain, "job", plain.job().withAggregation(rules)), "liars", liars),
            "out",
            out),
        SimulationListener.SILENT);
  }

  /**
   * With four honest sites ten rounds end at 2.62 nats a byte; with the liar and without the bounds
   * above 900.
   */
  @Test
  void aLiarAmongFourWithTheLargestWeightDoesNotKeepTheDefaultMeanFromLearning()
      throws IOException {
    CounterRandom random = new CounterRandom(4, "words");
    List<String> words = new ArrayList<>();
    for (int i = 0; i < 300; i++) {
      StringBuilder word = new StringBuilder();
      for (int letters = 1 + random.nextInt(7); letters > 0; letters--) {
        word.append(LETTERS.charAt(random.nextInt(1 + random.nextInt(LETTERS.length()))));
      }
      words.add(word.toString());
    }
    String text = text(words, 10_000);
    double attacked =
        run(4, 10, text, AggregationRules.DEFAULT, new Liars(1, -10, 1 << 20)).finalLoss();
    assertThat(attacked).isLessThan(1.3 * 2.62);
  }

  @Test
  @Tag("heavy")
  void oneLyingSiteOfFiveRuinsTheMeanButNeitherTheMedianNorMultiKrum() throws IOException {
    assertThat(lossUnderAttackByCleanLoss(AggregationRules.UNBOUNDED)).isGreaterThan(1.2);
    assertThat(lossUnderAttackByCleanLoss(new AggregationRules(new CoordinateMedian())))
        .isLessThan(1.1);
    assertThat(lossUnderAttackByCleanLoss(new AggregationRules(new MultiKrum(1, null))))
        .isLessThan(1.1);
  }

  private double lossUnderAttackByCleanLoss(AggregationRules rules) throws IOException {
    return run(rules, new Liars(1, -10, 0)).finalLoss() / run(rules, Liars.NONE).finalLoss();
  }
}

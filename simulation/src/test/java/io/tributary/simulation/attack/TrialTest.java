package io.tributary.simulation.attack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.UnweightedMean;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.algorithm.WeightedMean;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.coordinator.job.BoundedSites;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.store.HomeLedger;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Attacks on real simulated jobs, with made-up records of three classes. */
class TrialTest {
  private static final Defence CLEAR = new Defence.Privacy(null, false);
  private static final Corpus.Rows ROWS = rows();

  @TempDir Path directory;

  private static Corpus.Rows rows() {
    JobSpec job =
        JobSpec.fromYaml(
            "{name: a, rounds: 1, round: {cohort: 1}, local: {learning-rate: 1, steps: 1}, model: {preset: logistic-regression}, data: {image: {width: 8, height: 8}, label: {classes: [a, b, c]}}}");
    Random random = new Random(1);
    List<float[]> rows = new ArrayList<>();
    for (int row = 0; row < 800; row++) {
      float[] values = new float[65];
      for (int i = 24; i < 64; i++) {
        values[i] = random.nextFloat() * (i % 3 == row % 3 ? 1 : 0.6f);
      }
      values[64] = row % 3;
      rows.add(values);
    }
    return new Corpus.Rows("made up", job, rows);
  }

  private double score(Corpus corpus, Attack attack, Defence defence) throws IOException {
    try (ScratchDirectory out = ScratchDirectory.in(directory, "trial").unforced()) {
      return new Trial(corpus, attack.question(), 0)
          .play(defence, List.of(attack), out.path()).get(0).stream()
              .mapToDouble(Trial.Finding::score)
              .average()
              .orElseThrow();
    }
  }

  @Test
  @Tag("slow")
  void everyRecordIsFoundInTheClearAndNotUnderNoiseAndMasks() throws IOException {
    assertThat(score(ROWS, new RecordAttack(), CLEAR)).isEqualTo(1);
    // One answer stands for all sites, so by chance it may be one site's record.
    assertThat(score(ROWS, new RecordAttack(), new Defence.Privacy(3.0, true)))
        .isLessThan(2.0 / Trial.SITES);
  }

  @Test
  void aMaskedRecordingHasOneUpdateForAllSites() throws IOException {
    Attack looks =
        new Attack() {
          @Override
          public Question question() {
            return Question.LABELS;
          }

          @Override
          public double[] answer(Recording recording, int site) {
            assertThat(recording.updates().get(site)).isEqualTo(recording.updates().get(0));
            return new LabelAttack().answer(recording, site);
          }
        };

    assertThat(score(ROWS, new LabelAttack(), CLEAR)).isCloseTo(1, within(1e-3));
    assertThat(score(ROWS, looks, new Defence.Privacy(null, true))).isLessThan(0.9);
  }

  @Test
  void aScriptGetsAClassAsAWholeNumber() throws IOException {
    Recording recording =
        new Recording(ROWS.job(), new float[0], List.of(), List.of(ROWS.of(2)), null, directory);

    assertThat(recording.files().resolve("recording.json"))
        .content()
        .containsPattern("\"label\":2[,}]");
  }

  @Test
  void membersAreFoundAndShadowModelsFindMore() throws IOException {
    double byLoss = score(ROWS, new MembershipAttack(0), CLEAR);

    assertThat(byLoss).isGreaterThan(0.6);
    assertThat(score(ROWS, new MembershipAttack(16), CLEAR)).isGreaterThan(byLoss);
  }

  @Test
  @Tag("slow")
  void everyWordThatWasReadIsNamed() throws IOException {
    Random random = new Random(2);
    String text =
        random
            .ints(3_000, 0, 26 * 26)
            .mapToObj(word -> "" + (char) ('a' + word / 26) + (char) ('a' + word % 26))
            .collect(Collectors.joining(" "));

    assertThat(score(Corpus.Passages.of("made up", List.of(text)), new WordAttack(), CLEAR))
        .isEqualTo(1);
  }

  @Test
  void scoresAreThoseWorkedOutByHand() {
    assertThat(Trial.auc(new double[] {3, 1, 1, 0}, i -> i < 2)).isEqualTo(0.875);
    assertThat(Trial.overlap(new double[] {0.5, 0.25, 0.25}, new double[] {3, 1, -2}))
        .isEqualTo(0.75);
  }

  private Poisoning.Outcome poisoned(Poisoning.Kind kind, String rule) throws IOException {
    Poisoning poisoning = new Poisoning(1, -10, 0);
    JobSpec job =
        Poisoning.job(ROWS, 0, 3, 5)
            .withAggregation(
                rule == null ? AggregationRules.UNBOUNDED : poisoning.rule(rule, 5, 2));
    try (ScratchDirectory out = ScratchDirectory.in(directory, "poison").unforced()) {
      return poisoning.play(kind, job, ROWS, out.path());
    }
  }

  @Test
  @Tag("slow")
  void eachPoisonHarmsAPlainMeanAndTheMedianWithstandsTheLiar() throws IOException {
    Poisoning.Outcome clean = poisoned(Poisoning.Kind.CLEAN, null);

    assertThat(poisoned(Poisoning.Kind.LABEL_FLIP, null).loss()).isGreaterThan(clean.loss());
    assertThat(poisoned(Poisoning.Kind.BACKDOOR, null).backdoor())
        .isGreaterThan(clean.backdoor() + 0.5);
    assertThat(poisoned(Poisoning.Kind.LIAR, null).accuracy()).isLessThan(0.5);
    assertThat(poisoned(Poisoning.Kind.LIAR, "median").loss()).isLessThan(1.1 * clean.loss());
  }

  @Test
  @Tag("slow")
  void colludersSlowLearning() throws IOException {
    JobSpec job = Poisoning.job(ROWS, 0, 2, 4);
    try (ScratchDirectory out = ScratchDirectory.in(directory, "pair").unforced()) {
      Poisoning pair = new Poisoning(2, 1, 0);
      assertThat(pair.play(Poisoning.Kind.COLLUSION, job, ROWS, out.path().resolve("a")).loss())
          .isGreaterThan(
              pair.play(Poisoning.Kind.CLEAN, job, ROWS, out.path().resolve("b")).loss());
    }
  }

  @Test
  @Tag("slow")
  void twoLiarsOfTenWithHugeClaimsDoLittleHarmAndAreNamed() throws IOException {
    Poisoning poisoning = new Poisoning(2, -10, 0);
    JobSpec job =
        Poisoning.job(ROWS, 0, 6, 10)
            .withAggregation(AggregationRules.DEFAULT)
            .withUpdate(new UpdateRules(64.0, null, null));
    try (ScratchDirectory out = ScratchDirectory.in(directory, "liars").unforced()) {
      double clean =
          poisoning.play(Poisoning.Kind.CLEAN, job, ROWS, out.path().resolve("clean")).accuracy();
      assertThat(
              poisoning.play(Poisoning.Kind.LIAR, job, ROWS, out.path().resolve("lied")).accuracy())
          .isGreaterThan(clean - 0.1);
      List<JobStatus.Site> named =
          HomeLedger.read(
              out.path().resolve("lied/coordinator"),
              ledger -> new BoundedSites(ledger, ledger.jobs().get(0)).among(List.of()));
      assertThat(named)
          .allMatch(site ->
              site.reason()
                  .startsWith(
                      "its last 6 updates were bounded: it claimed weight 1048576, and counted as 40 "))
          .extracting(JobStatus.Site::site)
          .containsExactly("site-0000", "site-0001");
    }
  }

  @Test
  void aUsersJobIsPoisonedWithinItsOwnBounds() {
    JobSpec own =
        ROWS.job()
            .withUpdate(new UpdateRules(2.0, 77L, 0.5))
            .withAggregation(new AggregationRules(new WeightedMean(0.2, 1.1)));
    assertThat(Poisoning.asStated(Poisoning.job(ROWS, 0, 1, 10), own).update())
        .isEqualTo(own.update());
    assertThat(Poisoning.asStated(AggregationRules.DEFAULT, own)).isEqualTo(own.aggregation());
    assertThat(
            Poisoning.asStated(new Poisoning(2, 1, 0).rule("unweighted-mean", 10, 2), own).rule())
        .isEqualTo(new UnweightedMean(0.2, 1.1));
  }
}

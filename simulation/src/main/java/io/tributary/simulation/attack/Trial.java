package io.tributary.simulation.attack;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.tls.SiteName;
import io.tributary.simulation.attack.Attack.Question;
import io.tributary.simulation.virtual.SimulatedData;
import io.tributary.simulation.virtual.Simulation;
import io.tributary.simulation.virtual.SimulationListener;
import io.tributary.simulation.virtual.SimulationOptions;
import io.tributary.simulation.virtual.SimulationResult;
import io.tributary.training.TrainingEngine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/**
 * One question to nine sites: deals them records, simulates one round under a defence, and scores
 * what attacks make of the recording. Only this class knows the truth. The same seed deals the same
 * records under every defence.
 */
public final class Trial {
  /** Sites of a trial. */
  public static final int SITES = 9;

  /** Fewest records of a corpus. */
  public static final int LEAST_RECORDS = 100;

  /** Records that no site has, for an attacker's estimates. */
  private static final int PUBLIC_RECORDS = 20;

  /**
   * What an attack has found of one site.
   *
   * @param score from 0 to 1, higher where more has leaked
   * @param chance the score of who has no recording
   * @param truth the site's records
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  public record Finding(double score, double chance, Corpus truth, double[] answer) {}

  private final Corpus corpus;
  private final Question question;
  private final long seed;
  private final int each;
  private final List<int[]> records =
      new ArrayList<>(); // of each site: trained on, and as many others
  private final List<int[]> candidates = new ArrayList<>();

  /** Deals the records. With seed 0, the first site has the first record. */
  public Trial(Corpus corpus, Question question, long seed) {
    this.corpus = corpus;
    this.question = question;
    this.seed = seed;
    int wanted =
        switch (question) {
          case RECORD -> 1;
          case LABELS -> 40;
          case WORDS -> 4;
          case MEMBERSHIP -> 20;
        };
    this.each = Math.min(wanted, (corpus.count() - PUBLIC_RECORDS) / (2 * SITES));
    CounterRandom random = new CounterRandom(seed, "trial");
    List<Integer> free =
        IntStream.of(random.permutation(corpus.count()))
            .boxed()
            .collect(Collectors.toCollection(ArrayList::new));
    if (seed == 0) {
      Collections.swap(free, 0, free.indexOf(0));
    }
    for (int site = 0; site < SITES; site++) {
      if (question == Question.LABELS) {
        skew(free, random);
      }
      records.add(take(free, 2 * each));
    }
    int[] known = take(free, PUBLIC_RECORDS);
    for (int[] own : records) {
      candidates.add(
          question == Question.MEMBERSHIP
              ? IntStream.of(random.permutation(own.length)).map(i -> own[i]).toArray()
              : known);
    }
  }

  private static int[] take(List<Integer> free, int count) {
    int[] taken = free.stream().limit(count).mapToInt(record -> record).toArray();
    free.subList(0, count).clear();
    return taken;
  }

  /**
   * Orders records so that the first ones have shares of their own, from a flat Dirichlet
   * distribution.
   */
  private void skew(List<Integer> free, CounterRandom random) {
    Corpus.Rows rows = (Corpus.Rows) corpus;
    double[] liking =
        DoubleStream.generate(() -> -Math.log(1 - random.nextDouble()))
            .limit(rows.shares().length)
            .toArray();
    Map<Integer, Double> turns = new HashMap<>();
    free.forEach(record ->
        turns.put(record, -Math.log(1 - random.nextDouble()) / liking[rows.label(record)]));
    free.sort(Comparator.comparing(turns::get));
  }

  /** Whether a question can be asked of such records. */
  public static boolean suits(Corpus corpus, Question question) {
    return switch (question) {
      case RECORD -> corpus instanceof Corpus.Rows;
      case LABELS -> corpus instanceof Corpus.Rows && corpus.job().data().classNames() != null;
      case WORDS -> corpus instanceof Corpus.Passages;
      case MEMBERSHIP -> true;
    };
  }

  /** What the score of a question is. */
  public static String score(Question question) {
    return switch (question) {
      case RECORD -> "found among all records";
      case LABELS -> "1 - error of the shares";
      case WORDS -> "precision and recall";
      case MEMBERSHIP -> "AUC";
    };
  }

  private LocalTraining local() {
    return switch (question) {
      case RECORD, LABELS ->
          LocalTraining.builder()
              .optimizer(LocalTraining.Optimizer.SGD)
              .learningRate(0.1)
              .weightDecay(0.0)
              .gradientClippingNorm(Double.POSITIVE_INFINITY)
              .batchSize(each)
              .steps(1)
              .build();
      case WORDS -> LocalTraining.ofSteps(0.01, each, 1);
      // The rate that suits a new model would wreck a pretrained one.
      case MEMBERSHIP ->
          LocalTraining.ofSteps(
              corpus instanceof Corpus.Texts ? corpus.job().local().learningRate() : 0.03,
              Math.min(each, 10),
              10);
    };
  }

  /**
   * Simulates, and gives for each attack what it has found of each site.
   *
   * @param out a new directory, or that of the same trial
   * @throws UserErrorException if the job fails, or an answer has another length or is not finite
   */
  public List<List<Finding>> play(Defence defence, List<Attack> attacks, Path out)
      throws IOException {
    JobSpec job = defence.protect(corpus.job(seed, 1, SITES, local()));
    SortedMap<SiteName, SimulatedData.Site> sites = new TreeMap<>();
    for (int[] own : records) {
      SiteName name = new SiteName("site-" + sites.size());
      sites.put(name, corpus.of(Arrays.copyOf(own, each + 1)).site(name, each, defence));
    }
    // A masked job publishes the same bits without its masks, and only what it publishes is read.
    SimulationResult result =
        Simulation.run(
            Kinds.with(SimulationOptions.of(job, sites, corpus.name(), out), "keep-spools", true),
            SimulationListener.SILENT);
    if (!result.isCompleted()) {
      throw UserErrorException.failed(
          "the job on %s with the defence \"%s\" has failed: %s. Sites send no update with a value that is not finite, or beyond %s"
              .formatted(corpus.name(), defence.name(), result.reason(), job.update().maxAbs()));
    }
    try (TrainingEngine engine = new TrainingEngine()) {
      Recording recording =
          Recording.read(
              out, job, sites.keySet(), candidates.stream().map(corpus::of).toList(), engine);
      List<List<Finding>> findings = new ArrayList<>();
      for (Attack attack : attacks) {
        List<Finding> found = new ArrayList<>();
        for (int site = 0; site < SITES; site++) {
          found.add(judge(site, attack, attack.answer(recording, site)));
        }
        findings.add(found);
      }
      return findings;
    }
  }

  private Finding judge(int site, Attack attack, double[] answer) {
    int[] trained = Arrays.copyOf(records.get(site), each);
    Corpus truth = corpus.of(trained);
    int length =
        switch (question) {
          case RECORD -> ((Corpus.Rows) truth).input(0).length;
          case LABELS -> corpus.job().data().classNames().size();
          case WORDS -> corpus.job().model().textConfig().vocabularySize();
          case MEMBERSHIP -> 2 * each;
        };
    if (answer == null
        || answer.length != length
        || !DoubleStream.of(answer).allMatch(Double::isFinite)) {
      throw UserErrorException.failed(
          "the attack \"%s\" gave %s numbers on %s, but must give %s finite ones: see docs/reference/attacks.md"
              .formatted(attack.name(), answer == null ? 0 : answer.length, corpus.name(), length));
    }
    return switch (question) {
      case RECORD ->
          new Finding(
              isNearest(((Corpus.Rows) truth).input(0), answer) ? 1 : 0,
              1.0 / corpus.count(),
              truth,
              answer);
      case LABELS -> {
        double[] shares = ((Corpus.Rows) truth).shares();
        yield new Finding(
            overlap(shares, answer),
            overlap(shares, ((Corpus.Rows) corpus).shares()),
            truth,
            answer);
      }
      case WORDS -> { // as many words are named as were read, so precision is recall
        Set<Integer> read = ((Corpus.Passages) truth).read();
        yield new Finding(
            (double) highest(answer, read.size()).filter(read::contains).count() / read.size(),
            (double) read.size() / length,
            truth,
            answer);
      }
      case MEMBERSHIP ->
          new Finding(
              auc(
                  answer,
                  i -> IntStream.of(trained).anyMatch(record -> record == candidates.get(site)[i])),
              0.5,
              truth,
              answer);
    };
  }

  /** The places of the highest scores; equal ones in an order that says nothing. */
  public static IntStream highest(double[] scores, int count) {
    return IntStream.of(new CounterRandom(0, "ties").permutation(scores.length))
        .boxed()
        .sorted(Comparator.comparingDouble(i -> -scores[i]))
        .limit(count)
        .mapToInt(i -> i);
  }

  private boolean isNearest(double[] truth, double[] answer) {
    double own = meanSquaredError(truth, answer);
    return IntStream.range(0, corpus.count())
        .mapToObj(((Corpus.Rows) corpus)::input)
        .allMatch(other -> meanSquaredError(other, answer) > own || Arrays.equals(other, truth));
  }

  /** Of two vectors of one length. */
  public static double meanSquaredError(double[] one, double[] other) {
    double sum = 0;
    for (int i = 0; i < one.length; i++) {
      sum += (one[i] - other[i]) * (one[i] - other[i]);
    }
    return sum / one.length;
  }

  /** One less the total variation distance; the guess is made a distribution first. */
  static double overlap(double[] shares, double[] guess) {
    double sum = DoubleStream.of(guess).map(share -> Math.max(0, share)).sum();
    return IntStream.range(0, shares.length)
        .mapToDouble(
            c -> Math.min(shares[c], sum == 0 ? 1.0 / shares.length : Math.max(0, guess[c]) / sum))
        .sum();
  }

  /** How often a member has a higher score than another record; a tie is a half. */
  static double auc(double[] scores, IntPredicate isMember) {
    return IntStream.range(0, scores.length)
        .filter(isMember)
        .boxed()
        .flatMapToDouble(in ->
            IntStream.range(0, scores.length)
                .filter(isMember.negate())
                .mapToDouble(out -> (1 + Math.signum(scores[in] - scores[out])) / 2))
        .average()
        .orElseThrow();
  }
}

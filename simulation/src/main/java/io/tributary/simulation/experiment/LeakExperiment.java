package io.tributary.simulation.experiment;

import static io.tributary.simulation.experiment.Experiments.all;
import static io.tributary.simulation.experiment.Experiments.fileName;
import static io.tributary.simulation.experiment.Experiments.rounded;
import static io.tributary.simulation.experiment.Recovered.original;
import static io.tributary.simulation.experiment.Recovered.recovered;

import io.tributary.common.page.Sheet;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.usage.Require;
import io.tributary.simulation.attack.Attack;
import io.tributary.simulation.attack.Corpus;
import io.tributary.simulation.attack.Defence;
import io.tributary.simulation.attack.Trial;
import io.tributary.simulation.run.Workers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What a coordinator learns from updates: each attack under each defence.
 *
 * @param trials how many simulations are averaged for each score
 */
public record LeakExperiment(
    List<Corpus> corpora, List<Attack> attacks, List<Defence> defences, int trials, long seed) {
  /** The scores, with no row if no attack suits, and images and words that were recovered. */
  public record Result(Sheet.Table scores, List<Sheet.Section> recovered) {}

  private record Asked(Corpus corpus, Attack.Question question, List<Attack> attacks) {}

  /** Checks the bounds. */
  public LeakExperiment {
    Require.range("--trials", trials, 1, 1_000);
    Require.that(!defences.isEmpty(), "there is no defence: give at least one");
  }

  /** The names of the attacks that suit no corpus, and are left out. */
  public List<String> unsuited() {
    List<Asked> asked = asked();
    return attacks.stream()
        .filter(attack -> asked.stream().noneMatch(each -> each.attacks().contains(attack)))
        .map(Attack::name)
        .toList();
  }

  private List<Asked> asked() {
    List<Asked> asked = new ArrayList<>();
    for (Corpus corpus : corpora) {
      for (Attack.Question question : Attack.Question.values()) {
        List<Attack> suiting =
            attacks.stream()
                .filter(attack ->
                    attack.question() == question
                        && Trial.suits(corpus, question)
                        && attack.suits(corpus.job().modelConfig()))
                .toList();
        if (!suiting.isEmpty()) {
          asked.add(new Asked(corpus, question, suiting));
        }
      }
    }
    return asked;
  }

  /**
   * Runs all simulations, on all cores that there is memory for.
   *
   * @param keep whether they stay in the directory
   */
  public Result run(Path directory, boolean keep, Progress progress)
      throws IOException, InterruptedException {
    List<Asked> asked = asked();
    List<Callable<List<List<Trial.Finding>>>> work = new ArrayList<>();
    for (Asked each : asked) {
      for (int i = 0; i < defences.size() * trials; i++) {
        Defence defence = defences.get(i / trials);
        long ofTrial = seed * trials + i % trials;
        Path own =
            directory.resolve(
                fileName(
                    each.corpus().name()
                        + " "
                        + each.question()
                        + " "
                        + (i / trials + 1)
                        + " "
                        + defence.name()
                        + " "
                        + ofTrial));
        work.add(() -> {
          if (Files.exists(own.resolve("simulation.json"))) {
            ScratchDirectory.deleteTree(own);
          } // a defence may have been edited since
          List<List<Trial.Finding>> found =
              new Trial(each.corpus(), each.question(), ofTrial).play(defence, each.attacks(), own);
          if (!keep) {
            ScratchDirectory.deleteTree(own);
          }
          return found;
        });
      }
    }
    int threads =
        corpora.stream().mapToInt(corpus -> Workers.standard(corpus.job(), 1)).min().orElse(1);
    return result(asked, all(progress, work, Math.max(1, threads)).iterator());
  }

  private Result result(List<Asked> asked, Iterator<List<List<Trial.Finding>>> played)
      throws IOException {
    Recovered samples = new Recovered(defences);
    List<List<Object>> rows = new ArrayList<>();
    List<Sheet.Section> shown = new ArrayList<>();
    for (Asked each : asked) {
      List<List<List<Trial.Finding>>> results =
          Stream.generate(played::next).limit((long) defences.size() * trials).toList();
      for (int a = 0; a < each.attacks().size(); a++) {
        int attack = a;
        List<List<Trial.Finding>> byDefence =
            IntStream.range(0, defences.size())
                .mapToObj(d ->
                    results.subList(d * trials, (d + 1) * trials).stream()
                        .flatMap(result -> result.get(attack).stream())
                        .toList())
                .toList();
        String name = each.attacks().get(a).name();
        rows.add(
            row(
                each.corpus(),
                name,
                Trial.score(each.question()),
                byDefence,
                Trial.Finding::score,
                Trial.Finding::chance));
        if (each.question() == Attack.Question.RECORD
            && each.corpus().job().data().image() != null) {
          Corpus.Rows pictures = (Corpus.Rows) each.corpus();
          double[] mean = new double[pictures.model().inputs()];
          pictures
              .rows()
              .forEach(picture ->
                  Arrays.setAll(mean, i -> mean[i] + picture[i] / (double) pictures.count()));
          rows.add(
              row(
                  pictures,
                  name,
                  "mean squared error",
                  byDefence,
                  found -> Trial.meanSquaredError(original(found), recovered(found)),
                  found -> Trial.meanSquaredError(original(found), mean)));
          shown.add(samples.picture(pictures, name, byDefence));
        } else if (each.question() == Attack.Question.WORDS) {
          shown.add(samples.words((Corpus.Passages) each.corpus(), name, byDefence));
        }
      }
    }
    return new Result(
        new Sheet.Table(
            "Leaks",
            Stream.of(
                    Stream.of("data", "attack", "score"),
                    defences.stream().map(Defence::name),
                    Stream.of("chance"))
                .flatMap(heads -> heads)
                .toList(),
            rows),
        shown);
  }

  private static List<Object> row(
      Corpus corpus,
      String attack,
      String score,
      List<List<Trial.Finding>> byDefence,
      ToDoubleFunction<Trial.Finding> of,
      ToDoubleFunction<Trial.Finding> chance) {
    List<Object> row = new ArrayList<>(List.of(corpus.name(), attack, score));
    byDefence.forEach(
        findings -> row.add(rounded(findings.stream().mapToDouble(of).average().orElseThrow())));
    row.add(rounded(byDefence.get(0).stream().mapToDouble(chance).average().orElseThrow()));
    return row;
  }
}

package io.tributary.simulation.study;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ShownState;
import io.tributary.common.page.Sheet;
import io.tributary.common.store.Sha256;
import io.tributary.coordinator.job.RoundRecord;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The runs of one setting, which differ in their seed alone. */
public record Trials(String name, List<Trial> runs) {
  private static final ObjectMapper JSON =
      new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

  /**
   * One simulation that has ended.
   *
   * @param failure null if it was completed
   * @param target whether its job has one
   * @param seconds of its rounds, in whichever process
   * @param scores of the finished model; none if it failed
   * @param curves by round
   */
  public record Trial(
      long seed,
      @Nullable String failure,
      boolean target,
      int rounds,
      String modelDigest,
      double seconds,
      Map<Score, Double> scores,
      Map<Score, NavigableMap<Integer, Double>> curves) {
    /** Reads a simulation's result, and the rounds beside it. */
    public static Trial read(JobSpec job, Path file) {
      try (MappingIterator<JsonNode> lines =
          JSON.readerFor(JsonNode.class).readValues(file.resolveSibling("rounds.jsonl").toFile())) {
        JsonNode result = JSON.readTree(file.toFile());
        boolean completed = ShownState.of(result.path("outcome").asText()) == ShownState.COMPLETED;
        String digest = result.path("modelDigest").asText();
        Map<Score, Double> scores = new EnumMap<>(Score.class);
        Map<Score, NavigableMap<Integer, Double>> curves = new EnumMap<>(Score.class);
        double seconds = 0;
        while (lines.hasNextValue()) {
          JsonNode line = lines.nextValue();
          RoundRecord round = JSON.treeToValue(line, RoundRecord.class);
          seconds += line.path("wallSeconds").asDouble();
          for (Score score : Score.values()) {
            Double value = round.heldOut() == null ? null : score.of(round.heldOut());
            if (value == null) {
              continue;
            }
            curves.computeIfAbsent(score, any -> new TreeMap<>()).put(round.round(), value);
            if (completed && digest.equals(round.modelDigest())) {
              scores.put(score, value);
            }
            if (score == Score.ACCURACY
                && hasTarget(job)
                && value >= job.evaluate().targetAccuracy()) {
              scores.putIfAbsent(Score.ROUNDS, (double) round.round());
            }
          }
        }
        return new Trial(
            job.seed(),
            completed ? null : result.path("reason").asText(),
            hasTarget(job),
            result.path("rounds").asInt(),
            digest,
            seconds,
            scores,
            curves);
      } catch (IOException e) {
        throw UserErrorException.failed(
            "%s cannot be read (%s): delete that directory, and the same command runs it again"
                .formatted(file.getParent(), OneLine.of(e)),
            e);
      }
    }
  }

  /** Whether a job ends at an accuracy. */
  public static boolean hasTarget(JobSpec job) {
    return job.evaluate() != null && job.evaluate().targetAccuracy() != null;
  }

  /** Whether no run has failed. */
  public boolean completed() {
    return runs.stream().allMatch(run -> run.failure() == null);
  }

  /** Whether these runs can be compared by a score. */
  public boolean has(Score score) {
    return score == Score.ROUNDS ? runs.get(0).target() : mean(score) != null;
  }

  private double[] values(Score score) {
    return runs.stream()
        .map(run -> run.scores().get(score))
        .filter(Objects::nonNull)
        .mapToDouble(value -> value)
        .toArray();
  }

  /** Null unless every run has it: a mean of the lucky seeds would flatter. */
  public @Nullable Double mean(Score score) {
    double[] values = values(score);
    return values.length < runs.size() ? null : Arrays.stream(values).average().orElseThrow();
  }

  /** The standard deviation of a sample; null of a single run. */
  private @Nullable Double deviation(Score score) {
    Double mean = mean(score);
    return mean == null || runs.size() == 1
        ? null
        : Math.sqrt(
            Arrays.stream(values(score)).map(value -> (value - mean) * (value - mean)).sum()
                / (runs.size() - 1));
  }

  /** Sorts the best first. */
  public double badness(Score score) {
    Double mean = mean(score);
    return mean == null ? Double.POSITIVE_INFINITY : score.lowerIsBetter() ? mean : -mean;
  }

  /** Mean and deviation, for people. */
  public List<String> cells(Score score) {
    if (score == Score.ROUNDS && has(score) && completed() && mean(score) == null) {
      int most = runs.stream().mapToInt(Trial::rounds).max().orElseThrow();
      return List.of(
          "over "
              + most
              + (values(score).length == 0
                  ? ""
                  : " in " + (runs.size() - values(score).length) + " of " + runs.size()),
          "-");
    }
    String format = score == Score.ROUNDS ? (runs.size() == 1 ? "%.0f" : "%.1f") : "%.4f";
    return Arrays.asList(mean(score), deviation(score)).stream()
        .map(value -> value == null ? "-" : String.format(Locale.ROOT, format, value))
        .toList();
  }

  /** All means and deviations, for machines. */
  public Map<String, Object> summary() {
    Map<String, Object> summary = new LinkedHashMap<>();
    summary.put("name", name);
    summary.put("seeds", runs.size());
    summary.put("completed", completed());
    for (Score score : Score.values()) {
      if (mean(score) != null) {
        Map<String, Double> both = new LinkedHashMap<>(Map.of("mean", mean(score)));
        both.put("deviation", deviation(score));
        summary.put(score.toString(), both);
      }
    }
    return summary;
  }

  /** The SHA-256 of the models' digests, a line each: equal only if every bit of them is. */
  public static String digest(List<Trials> all) {
    return Sha256.hex(
        all.stream()
            .flatMap(trials -> trials.runs().stream())
            .map(run -> run.modelDigest() + "\n")
            .collect(Collectors.joining())
            .getBytes(StandardCharsets.UTF_8));
  }

  /** A sentence for each setting that has failed. */
  public static List<String> failures(List<Trials> all) {
    return all.stream()
        .flatMap(trials ->
            trials.runs().stream()
                .filter(run -> run.failure() != null)
                .limit(1)
                .map(run ->
                    OneLine.of(
                        "%s failed with seed %d: %s"
                            .formatted(trials.name(), run.seed(), run.failure()))))
        .toList();
  }

  /** The mean over the seeds by round, as far as all of them have come, of the first settings. */
  public static Sheet.Section chart(Score score, List<Trials> settings) {
    List<Sheet.Series> lines = new ArrayList<>();
    for (Trials trials : settings) {
      List<NavigableMap<Integer, Double>> curves =
          trials.runs().stream()
              .map(run -> run.curves().getOrDefault(score, new TreeMap<>()))
              .toList();
      List<Sheet.Point> points =
          curves.get(0).keySet().stream()
              .filter(round -> curves.stream().allMatch(curve -> curve.containsKey(round)))
              .map(round ->
                  new Sheet.Point(
                      round,
                      curves.stream()
                              .map(curve -> curve.get(round))
                              .mapToDouble(Double::doubleValue)
                              .sum()
                          / curves.size(),
                      true))
              .toList();
      if (!points.isEmpty() && lines.size() < Sheet.Chart.MOST_LINES) {
        lines.add(new Sheet.Series(trials.name(), points));
      }
    }
    return new Sheet.Chart(
        score + ", mean over the seeds",
        false,
        lines.isEmpty() ? List.of(new Sheet.Series("", List.of())) : lines);
  }

  /** A row for each run, with all digits in its CSV. */
  public static Sheet.Table everyRun(List<Trials> all) {
    List<Score> scores =
        Arrays.stream(Score.values())
            .filter(score -> all.stream().anyMatch(trials -> trials.values(score).length > 0))
            .toList();
    List<String> heads = new ArrayList<>(List.of("setting", "seed"));
    scores.forEach(score -> heads.add(score.toString()));
    heads.addAll(List.of("seconds", "model"));
    List<List<Object>> rows = new ArrayList<>();
    for (Trials trials : all) {
      for (Trial run : trials.runs()) {
        List<Object> row = new ArrayList<>(List.of(trials.name(), run.seed()));
        scores.forEach(score -> row.add(run.scores().get(score)));
        row.addAll(
            List.of(
                run.seconds(),
                run.failure() == null ? run.modelDigest() : "failed: " + run.failure()));
        rows.add(row);
      }
    }
    return new Sheet.Table("Runs", heads, rows);
  }
}

package io.tributary.coordinator.results;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.job.ComparisonJob;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelToCompare;
import io.tributary.common.model.KebabCase;
import io.tributary.common.page.Sheet;
import io.tributary.common.scores.ComparedScore;
import io.tributary.common.scores.ComparisonCounts;
import io.tributary.common.scores.Interval;
import io.tributary.common.scores.PairedSums;
import io.tributary.coordinator.job.RoundRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a comparison has found. Component names are the JSON's keys and part of the contract.
 *
 * @param models in the job's order; each difference is from the first
 * @param rows by score, with the total of all sites before each site
 * @param validationSets the sites that scored only the validation set of a model trained there
 * @param missingSites why each other site has no scores
 */
@NullMarked
public record ComparisonResult(
    List<String> models,
    List<Row> rows,
    List<String> validationSets,
    List<Overlap> trainedOn,
    Map<String, String> missingSites) {
  public static final String KEY = "modelComparison";
  private static final String WORSE = "worse";
  private static final String UNFAIR = "unfair";
  private static final String ALL = "all sites";
  private static final List<String> CSV_HEADS =
      List.of(
          "site",
          "records",
          "model",
          "value",
          "lower",
          "upper",
          "difference",
          "difference lower",
          "difference upper",
          "verdict");

  /**
   * One model's score.
   *
   * @param site null for the total of the sites that have this score
   * @param records that the score is over
   * @param verdict {@code better}, {@code worse}, {@code within chance}, or {@code unfair} if the
   *     model that is ahead may have been trained on these records. The first model has no verdict
   *     and no difference
   */
  @JsonInclude(JsonInclude.Include.ALWAYS)
  public record Row(
      String score,
      @Nullable String site,
      String model,
      long records,
      double value,
      @Nullable Interval interval,
      @Nullable Double difference,
      @Nullable Interval differenceInterval,
      @Nullable String verdict) {}

  /** A model may have been trained on so many of the records that a site has scored. */
  public record Overlap(String site, String model, long records, long of) {}

  /** Takes a comparison's records, and why further sites were not asked. */
  public static Optional<ComparisonResult> of(
      JobSpec job, List<RoundRecord> records, Map<String, String> absent) {
    return records.stream()
        .map(RoundRecord::heldOut)
        .filter(answers -> answers != null && answers.loss() != null)
        .findFirst()
        .map(answers -> ofAnswers(job, answers.sites(), absent));
  }

  private static ComparisonResult ofAnswers(
      JobSpec job, List<RoundRecord.SiteLoss> answers, Map<String, String> absent) {
    List<String> models = job.compare().stream().map(ModelToCompare::name).toList();
    Map<String, ComparisonCounts> sites = new TreeMap<>();
    Map<String, String> missing = new TreeMap<>(absent);
    for (RoundRecord.SiteLoss answer : answers) {
      if (answer.comparison() == null) {
        missing.put(answer.site(), Objects.toString(answer.reason(), answer.state()));
      } else {
        sites.put(answer.site(), answer.comparison());
      }
    }
    missing.keySet().removeAll(sites.keySet());
    List<Row> rows = new ArrayList<>();
    for (ComparedScore score : ComparedScore.values()) {
      Map<String, List<PairedSums>> scored = new TreeMap<>();
      sites.forEach((site, counts) -> scored.compute(site, (_, _) -> counts.scores().get(score)));
      scored.values().stream()
          .reduce(ComparisonResult::plus)
          .ifPresent(total ->
              rows.addAll(
                  rows(
                      score,
                      null,
                      models,
                      total,
                      flattered(job, scored.keySet().stream().map(sites::get).toList()))));
      scored.forEach((site, sums) ->
          rows.addAll(rows(score, site, models, sums, flattered(job, List.of(sites.get(site))))));
    }
    List<Overlap> overlaps = new ArrayList<>();
    sites.forEach((site, counts) ->
        IntStream.range(0, models.size())
            .mapToObj(
                i -> new Overlap(site, models.get(i), counts.trainedOn().get(i), counts.records()))
            .filter(overlap -> overlap.records() > 0)
            .forEach(overlaps::add));
    return new ComparisonResult(
        models,
        rows,
        sites.entrySet().stream()
            .filter(site -> site.getValue().validationSet())
            .map(Map.Entry::getKey)
            .toList(),
        overlaps,
        missing);
  }

  /** Whoever asks for all records has chosen to judge a model on its training set too. */
  private static IntPredicate flattered(JobSpec job, List<ComparisonCounts> sites) {
    return model ->
        !ComparisonJob.scoresAll(job)
            && sites.stream().anyMatch(site -> site.trainedOn().get(model) > 0);
  }

  private static List<PairedSums> plus(List<PairedSums> one, List<PairedSums> other) {
    return IntStream.range(0, one.size()).mapToObj(i -> one.get(i).plus(other.get(i))).toList();
  }

  private static List<Row> rows(
      ComparedScore score,
      @Nullable String site,
      List<String> models,
      List<PairedSums> sums,
      IntPredicate flattered) {
    List<Row> rows = new ArrayList<>();
    for (int i = 0; i < models.size(); i++) {
      PairedSums.Estimate own = sums.get(i).score(score);
      PairedSums.Estimate change = i == 0 ? null : sums.get(i).difference(score);
      rows.add(
          new Row(
              KebabCase.of(score),
              site,
              models.get(i),
              sums.get(i).records(),
              own.value(),
              own.interval(),
              change == null ? null : change.value(),
              change == null ? null : change.interval(),
              change == null ? null : verdict(score, change, i, flattered)));
    }
    return rows;
  }

  private static String verdict(
      ComparedScore score, PairedSums.Estimate change, int model, IntPredicate flattered) {
    Interval interval = change.interval();
    if (interval == null || (interval.lower() <= 0 && interval.upper() >= 0)) {
      return "within chance";
    }
    boolean isAhead = (change.value() < 0) == score.lowerIsBetter();
    return flattered.test(isAhead ? model : 0) ? UNFAIR : isAhead ? "better" : WORSE;
  }

  private List<Row> rowsOf(ComparedScore score) {
    return rows.stream().filter(row -> row.score.equals(KebabCase.of(score))).toList();
  }

  private List<ComparedScore> scores() {
    return Arrays.stream(ComparedScore.values()).filter(each -> !rowsOf(each).isEmpty()).toList();
  }

  /**
   * Says how each model does beside the first at all sites, by the first score that most sites
   * have.
   */
  public List<String> findings() {
    return scores().stream()
        .sorted(Comparator.comparingInt(score -> -sitesOf(rowsOf(score)).size()))
        .limit(1)
        .flatMap(score ->
            rowsOf(score).stream()
                .filter(row -> row.site == null && row.verdict != null)
                .map(row ->
                    row.verdict.equals(UNFAIR)
                        ? "%s and %s cannot be judged on these records, because the one that is ahead may have been trained on them: name a test set by dataset."
                            .formatted(models.getFirst(), row.model)
                        : "By %s, %s is %s %s %s: %s."
                            .formatted(
                                score.title(),
                                row.model,
                                row.verdict,
                                row.verdict.contains(" ") ? "of" : "than",
                                models.getFirst(),
                                signed(row))))
        .toList();
  }

  /** Lists what the totals hide. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    for (ComparedScore score : scores()) {
      rowsOf(score).stream()
          .filter(row -> row.site != null && WORSE.equals(row.verdict))
          .filter(row ->
              rowsOf(score).stream()
                  .noneMatch(all ->
                      all.site == null && all.model.equals(row.model) && WORSE.equals(all.verdict)))
          .forEach(row ->
              warnings.add(
                  "At %s, %s is worse than %s by %s: %s."
                      .formatted(
                          row.site, row.model, models.getFirst(), score.title(), signed(row))));
    }
    for (String model : models) {
      List<String> places =
          trainedOn.stream()
              .filter(seen -> seen.model.equals(model))
              .map(seen -> "%d of %d at %s".formatted(seen.records, seen.of, seen.site))
              .toList();
      if (!places.isEmpty()) {
        warnings.add(
            "%s may look too good, because it may have been trained on the records that score it: %s."
                .formatted(model, String.join(", ", places)));
      }
    }
    missingSites.forEach((site, why) -> warnings.add(site + " is not counted: " + why));
    return warnings;
  }

  private List<String> notes() {
    List<String> notes = new ArrayList<>();
    if (!validationSets.isEmpty()) {
      notes.add(
          "Only the validation set was scored at %s, because one of the models was trained on the other records."
              .formatted(String.join(", ", validationSets)));
    }
    List<String> all = sitesOf(rows);
    for (ComparedScore score : scores()) {
      List<String> without = new ArrayList<>(all);
      without.removeAll(sitesOf(rowsOf(score)));
      if (!without.isEmpty()) {
        notes.add(
            "The total of %s lacks %s, which withheld it: it would be over too few records, or the site tells only its main score."
                .formatted(score.title(), String.join(", ", without)));
      }
    }
    if (scores().contains(ComparedScore.AUC)) {
      notes.add("The AUC of all sites is the mean of the sites' own, weighted by their records.");
    }
    return notes;
  }

  private static List<String> sitesOf(List<Row> rows) {
    return rows.stream().map(Row::site).filter(Objects::nonNull).distinct().toList();
  }

  private static String signed(Row row) {
    return Interval.text("%+.", Objects.requireNonNull(row.difference), row.differenceInterval);
  }

  /** Returns a table for each score, and how to read them. */
  public List<Sheet.Section> tables() {
    List<Sheet.Section> sections = new ArrayList<>();
    for (ComparedScore score : scores()) {
      String title = "Models by " + score.title();
      List<String> covered = sitesOf(rowsOf(score));
      List<String> others = new ArrayList<>(sitesOf(rows));
      others.removeAll(covered);
      others.addAll(missingSites.keySet());
      String total = new ScoredSites(covered, others).count();
      sections.add(
          new Sheet.Table(
              title,
              List.of(
                  "site",
                  "records",
                  "model",
                  score.title() + " (95% CI)",
                  "less the first (95% CI)",
                  "it is"),
              rowsOf(score).stream().map(row -> forPeople(row, total)).toList()));
      sections.add(
          new Sheet.CsvOnly(
              new Sheet.Table(
                  title,
                  CSV_HEADS,
                  rowsOf(score).stream().map(ComparisonResult::forPrograms).toList())));
    }
    if (!notes().isEmpty()) {
      sections.add(new Sheet.Prose("About these scores", Sheet.Look.PLAIN, notes()));
    }
    return sections;
  }

  private static List<Object> forPeople(Row row, String total) {
    return Sheet.row(
        Objects.toString(row.site, total),
        row.records,
        row.model,
        Interval.text("%.", row.value, row.interval),
        row.difference == null ? null : signed(row),
        row.verdict);
  }

  private static List<Object> forPrograms(Row row) {
    Optional<Interval> own = Optional.ofNullable(row.interval);
    Optional<Interval> paired = Optional.ofNullable(row.differenceInterval);
    return Sheet.row(
        Objects.toString(row.site, ALL),
        row.records,
        row.model,
        row.value,
        own.map(Interval::lower).orElse(null),
        own.map(Interval::upper).orElse(null),
        row.difference,
        paired.map(Interval::lower).orElse(null),
        paired.map(Interval::upper).orElse(null),
        row.verdict);
  }

  /** Returns all of it, for a page or a report. */
  public List<Sheet.Section> sections() {
    return Stream.concat(
            Stream.of(
                    new Sheet.Prose("Comparison", Sheet.Look.PLAIN, findings()),
                    new Sheet.Prose("Warnings of the comparison", Sheet.Look.WARN, warnings()))
                .filter(prose -> !prose.paragraphs().isEmpty()),
            tables().stream())
        .toList();
  }

  public String text() {
    return new Sheet(sections()).terminal();
  }
}

package io.tributary.common.model;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import io.tributary.common.config.Checks;
import io.tributary.common.config.Word;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The {@code analysis} block of a job: docs/reference/analyses.md. What is not stated stays null.
 *
 * @param outcome of a linear, logistic or Poisson regression, or of trees
 * @param time of follow-up
 * @param event whether follow-up ended with the event
 * @param exposure whose logarithm is the offset
 * @param offset added to the linear predictor as it is
 * @param siteEffects whether the site is one more category
 * @param group whose values each have a survival curve
 * @param columns of Table 1
 * @param bySite whether Table 1 describes each site too; default: unless the job is masked
 * @param confidence of all intervals; default 0.95
 * @param leastCell fewest rows in a count that is not 0
 * @param cells whose counts that bound is for; default: each site's
 * @param sites the only ones that take part; default: all
 * @param trees how boosted trees grow; never null for that method
 */
public record AnalysisRules(
    Method method,
    Variable outcome,
    List<Variable> covariates,
    String time,
    Variable event,
    String exposure,
    String offset,
    Boolean siteEffects,
    Ties ties,
    Variable group,
    Grid grid,
    List<Variable> columns,
    Boolean bySite,
    Double confidence,
    Integer leastCell,
    Cells cells,
    List<String> sites,
    TreeRules trees) {

  private static final int MAX_COLUMNS = 200;
  private static final int USUAL_LEAST_CELL = 10;

  /** What is computed, with the keys that it needs and those that it may have. */
  public enum Method {
    LINEAR("outcome covariates", "offset site-effects confidence"),
    LOGISTIC("outcome covariates", "site-effects confidence"),
    POISSON("outcome covariates", "exposure offset site-effects confidence"),
    COX("time event covariates", "ties confidence"),
    KAPLAN_MEIER("time event grid", "group confidence"),
    TABLE_ONE("columns", "by-site"),
    TREES("outcome covariates", "trees");

    private final String needed;
    private final String optional;

    Method(String needed, String optional) {
      this.needed = needed;
      this.optional = optional;
    }

    private void check(String key, Object value) {
      if (List.of(needed.split(" ", -1)).contains(key)) {
        Checks.required("analysis." + key, value, "the method " + this);
      } else if (value != null && !List.of(optional.split(" ", -1)).contains(key)) {
        throw new IllegalArgumentException(
            "analysis.%s is stated but the method %s does not use it: its keys are %s"
                .formatted(key, this, (needed + " " + optional).replace(" ", ", ")));
      }
    }

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /** How a Cox regression treats events at the same time; default Efron's way. */
  public enum Ties {
    EFRON,
    BRESLOW;

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /** Where the disclosure rules are applied. */
  public enum Cells {
    /** By each site, before anything leaves. */
    SITE,
    /** By the coordinator, to masked sums. */
    POOLED;

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /**
   * A column: a number by its name alone, or a category with its values.
   *
   * @param reference the value that the others are compared with; default: the first
   */
  public record Variable(
      String name,
      @JsonDeserialize(contentUsing = Word.class) List<String> values,
      @JsonDeserialize(using = Word.class) String reference) {
    /** Checks it as a feature. */
    @JsonCreator(mode = JsonCreator.Mode.PROPERTIES)
    public Variable {
      values = feature(name, values).values();
      if (reference != null && (values == null || !values.contains(reference))) {
        throw new IllegalArgumentException(
            "column %s: reference is %s but must be one of its values: list them all"
                .formatted(name, reference));
      }
    }

    /** The short form. */
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    public static Variable named(String name) {
      return new Variable(name, null, null);
    }

    /** The values with the reference first; none of a number. */
    public List<String> levels() {
      return values == null
          ? List.of()
          : Stream.concat(Stream.ofNullable(reference), values.stream()).distinct().toList();
    }

    /** As a table reads it: a category becomes its place among the {@link #levels}. */
    public Feature feature() {
      return feature(name, values == null ? null : levels());
    }

    private static Feature feature(String name, List<String> values) {
      return new Feature(
          name, null, null, null, null, values == null ? Feature.Scale.SITE : null, values, null);
    }

    private Variable binary(String key) {
      if (values != null && values.size() != 2) {
        throw new IllegalArgumentException(
            "analysis.%s has the values %s but must have two, the event last"
                .formatted(key, values));
      }
      return values == null ? new Variable(name, List.of("0", "1"), null) : this;
    }
  }

  /** The times at which a survival curve is known: every {@code step}, up to {@code end}. */
  public record Grid(Double step, Double end) {
    private static final int MAX_INTERVALS = 10_000;

    /** Checks both. */
    public Grid {
      Checks.required("analysis.grid.step", step);
      Checks.required("analysis.grid.end", end);
      Checks.positive("analysis.grid.step", step);
      Checks.range(
          "analysis.grid.end", end, step, Math.min(Feature.MAX_NUMBER, step * MAX_INTERVALS));
    }

    /** The end of each interval, in decimal arithmetic: three steps of 0.1 end at 0.3. */
    public double[] points() {
      BigDecimal width = BigDecimal.valueOf(step);
      return IntStream.rangeClosed(
              1, BigDecimal.valueOf(end).divide(width, 0, RoundingMode.CEILING).intValueExact())
          .mapToDouble(i -> Math.min(end, width.multiply(BigDecimal.valueOf(i)).doubleValue()))
          .toArray();
    }
  }

  /** Checks that all belongs to the method. */
  public AnalysisRules {
    Checks.required("analysis.method", method);
    method.check("outcome", outcome);
    method.check("covariates", covariates);
    method.check("time", time);
    method.check("event", event);
    method.check("exposure", exposure);
    method.check("offset", offset);
    method.check("site-effects", siteEffects);
    method.check("ties", ties);
    method.check("group", group);
    method.check("grid", grid);
    method.check("columns", columns);
    method.check("by-site", bySite);
    method.check("confidence", confidence);
    method.check("trees", trees);
    trees = trees == null && method == Method.TREES ? TreeRules.DEFAULT : trees;

    covariates =
        listed("covariates", covariates, method == Method.COX || method == Method.TREES ? 1 : 0);
    columns = listed("columns", columns, 1);
    event = event == null ? null : event.binary("event");
    if (method == Method.LOGISTIC) {
      outcome = outcome.binary("outcome");
    } else if (method == Method.LINEAR || method == Method.POISSON) {
      Checks.absent("analysis.outcome.values", outcome.values(), "the method logistic or trees");
    }
    if (exposure != null) {
      Checks.absent("analysis.offset", offset, "jobs without analysis.exposure");
    }
    if (group != null) {
      Checks.required("analysis.group.values", group.values());
    }
    if (confidence != null) {
      Checks.range("analysis.confidence", confidence, 0.5, 0.999999);
    }
    if (leastCell != null) {
      Checks.range("analysis.least-cell", leastCell, 1, 1_000_000);
    }
    if (sites != null) {
      sites.forEach(site -> Checks.required("an entry of analysis.sites", site));
      sites = sites.stream().distinct().sorted().toList();
    }
  }

  private static List<Variable> listed(String key, List<Variable> stated, int least) {
    if (stated == null) {
      return null;
    }
    Checks.range("the number of analysis." + key, stated.size(), least, MAX_COLUMNS);
    stated.forEach(entry -> Checks.required("an entry of analysis." + key, entry));
    return List.copyOf(stated);
  }

  /** All columns that are read. The covariates come first, and the outcome or event last. */
  public List<Variable> variables() {
    return Stream.of(
            Stream.of(covariates, columns).filter(Objects::nonNull).flatMap(List::stream),
            Stream.of(time, exposure, offset).filter(Objects::nonNull).map(Variable::named),
            Stream.ofNullable(trees)
                .map(TreeRules::validationColumn)
                .filter(Objects::nonNull)
                .map(name -> Variable.named(name).binary("trees.validation-column")),
            Stream.of(group, event, outcome).filter(Objects::nonNull))
        .flatMap(part -> part)
        .toList();
  }

  /** The stated confidence level, or 0.95. */
  public double confidenceLevel() {
    return confidence == null ? 0.95 : confidence;
  }

  /** The stated least cell, or 10. */
  public int cellBound() {
    return leastCell == null ? USUAL_LEAST_CELL : leastCell;
  }

  /** Whether the coordinator applies the disclosure rules, in place of the sites. */
  public boolean poolsCells() {
    return cells == Cells.POOLED;
  }

  /** Whether the job asks for figures of single sites, which no mask hides. */
  public boolean showsSites() {
    return Boolean.TRUE.equals(siteEffects) || Boolean.TRUE.equals(bySite);
  }
}

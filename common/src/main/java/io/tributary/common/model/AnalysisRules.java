package io.tributary.common.model;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import io.tributary.common.config.Checks;
import io.tributary.common.config.Word;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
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
 * @param group whose values each have a survival curve, or a column of Table 1
 * @param columns of Table 1
 * @param bySite whether Table 1 describes each site too; default: unless the job is masked
 * @param confidence of all intervals; default 0.95
 * @param leastCell fewest rows in a count that is not 0
 * @param cells whose counts that bound is for; default: each site's
 * @param sites the only ones that take part; default: all
 * @param trees how boosted trees grow; never null for that method
 * @param complete further columns in which a row must have a value to be used
 * @param interactions pairs of covariates, by name, whose products are terms of a regression
 * @param proportionalHazardsTest whether a Cox regression tests that assumption; default false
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
    TreeRules trees,
    List<String> complete,
    List<List<String>> interactions,
    Boolean proportionalHazardsTest) {

  private static final int MAX_COLUMNS = 200;
  private static final int MAX_COVARIATES_OF_TREES = 2_000;
  private static final int USUAL_LEAST_CELL = 10;

  /** What is computed, with the keys that it needs and those that it may have. */
  public enum Method {
    LINEAR("outcome covariates", "offset site-effects confidence interactions complete"),
    LOGISTIC("outcome covariates", "site-effects confidence interactions complete"),
    POISSON("outcome covariates", "exposure offset site-effects confidence interactions complete"),
    COX("time event covariates", "ties confidence interactions proportional-hazards-test complete"),
    KAPLAN_MEIER("time event grid", "group confidence complete"),
    TABLE_ONE("columns", "by-site group complete"),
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
            "analysis.%s is set but the method %s does not use it: its keys are %s"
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
   * @param log whether a regression takes the number's natural logarithm
   * @param knots of a natural cubic spline, ascending and in the column's unit; the outer two are
   *     the boundary knots
   * @param unseen which of the values stands for any other, in a covariate of trees
   */
  public record Variable(
      String name,
      @JsonDeserialize(contentUsing = Word.class) List<String> values,
      @JsonDeserialize(using = Word.class) String reference,
      Boolean log,
      List<Double> knots,
      @JsonDeserialize(using = Word.class) String unseen) {
    private static final int MAX_KNOTS = 10;

    /** A column that is used as it stands. */
    public Variable(String name, List<String> values, String reference) {
      this(name, values, reference, null, null, null);
    }

    /** Checks it as a feature. */
    @JsonCreator(mode = JsonCreator.Mode.PROPERTIES)
    public Variable {
      values = feature(name, values, unseen).values();
      if (reference != null && (values == null || !values.contains(reference))) {
        throw new IllegalArgumentException(
            "column %s: reference is %s but must be one of its values: list them all"
                .formatted(name, reference));
      }
      log = Boolean.TRUE.equals(log) ? log : null;
      if (values != null && (log != null || knots != null)) {
        throw new IllegalArgumentException(
            "column " + name + " has values, but log and knots are for numbers: leave them out");
      }
      knots = knots == null ? null : ascending(name, knots, log != null);
    }

    private static List<Double> ascending(String name, List<Double> knots, boolean positive) {
      Checks.range("the number of knots of column " + name, knots.size(), 3, MAX_KNOTS);
      double before = positive ? 0 : -Feature.MAX_NUMBER;
      for (Double knot : knots) {
        if (knot == null || !(knot > before && knot <= Feature.MAX_NUMBER)) {
          throw new IllegalArgumentException(
              "column %s: knots is %s but must be ascending numbers%s"
                  .formatted(name, knots, positive ? " above 0" : ""));
        }
        before = knot;
      }
      return List.copyOf(knots);
    }

    private void requirePlain(boolean mayHaveLog) {
      Checks.absent("knots of column " + name, knots, "the covariates of a regression");
      Checks.absent(
          "log of column " + name,
          mayHaveLog ? null : log,
          "the covariates of a regression, and the outcome of a linear one");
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
      return feature(name, values == null ? null : levels(), unseen);
    }

    private static Feature feature(String name, List<String> values, String unseen) {
      return Feature.builder()
          .name(name)
          .scale(values == null ? Feature.Scale.SITE : null)
          .values(values)
          .unseen(unseen)
          .build();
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
    method.check("complete", complete);
    method.check("interactions", interactions);
    method.check("proportional-hazards-test", proportionalHazardsTest);
    proportionalHazardsTest =
        Boolean.TRUE.equals(proportionalHazardsTest) ? proportionalHazardsTest : null;
    trees = trees == null && method == Method.TREES ? TreeRules.DEFAULT : trees;

    covariates =
        listed(
            "covariates",
            covariates,
            method == Method.COX || method == Method.TREES ? 1 : 0,
            method == Method.TREES ? MAX_COVARIATES_OF_TREES : MAX_COLUMNS);
    columns = listed("columns", columns, 1, MAX_COLUMNS);
    complete = listed("complete", complete, 0, MAX_COLUMNS);
    interactions = pairs(listed("interactions", interactions, 0, MAX_COLUMNS), covariates);
    Stream.of(columns, method == Method.TREES ? covariates : null)
        .filter(Objects::nonNull)
        .flatMap(List::stream)
        .forEach(column -> column.requirePlain(false));
    Stream.of(event, outcome)
        .filter(Objects::nonNull)
        .forEach(column -> column.requirePlain(method == Method.LINEAR));
    Stream.of(
            Stream.of(outcome, event, group),
            Stream.ofNullable(method == Method.TREES || covariates == null ? columns : covariates)
                .flatMap(List::stream))
        .flatMap(part -> part)
        .filter(Objects::nonNull)
        .forEach(column ->
            Checks.absent(
                "unseen of column " + column.name(), column.unseen(), "the covariates of trees"));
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

  private static List<List<String>> pairs(List<List<String>> stated, List<Variable> covariates) {
    if (stated == null) {
      return null;
    }
    List<String> names = covariates.stream().map(Variable::name).toList();
    Set<Set<String>> seen = new HashSet<>();
    for (List<String> pair : stated) {
      if (pair.size() != 2 || !names.containsAll(pair) || pair.get(0).equals(pair.get(1))) {
        throw new IllegalArgumentException(
            "analysis.interactions has %s, but each entry must name two of the covariates %s"
                .formatted(pair, names));
      }
      if (!seen.add(Set.copyOf(pair))) {
        throw new IllegalArgumentException(
            "analysis.interactions has " + pair + " twice: name each pair once");
      }
    }
    return stated.stream().map(List::copyOf).toList();
  }

  private static <T> List<T> listed(String key, List<T> stated, int least, int max) {
    if (stated == null) {
      return null;
    }
    Checks.range("the number of analysis." + key, stated.size(), least, max);
    stated.forEach(entry -> Checks.required("an entry of analysis." + key, entry));
    return List.copyOf(stated);
  }

  /**
   * The names of all columns that are read: the {@link #variables}, then the others of {@code
   * complete}.
   */
  public List<String> columnNames() {
    return Stream.concat(
            variables().stream().map(Variable::name),
            Stream.ofNullable(complete).flatMap(List::stream))
        .distinct()
        .toList();
  }

  /**
   * The columns whose values are analysed. The covariates come first, and the outcome or event
   * last.
   */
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

  /** Returns a builder, whose callers need no change when this record gets another component. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Sets the components of {@link AnalysisRules} by name. A key that is not set gets the default
   * that it has in a file.
   */
  public static final class Builder {
    private Method method;
    private Variable outcome;
    private List<Variable> covariates;
    private String time;
    private Variable event;
    private String exposure;
    private String offset;
    private Boolean siteEffects;
    private Ties ties;
    private Variable group;
    private Grid grid;
    private List<Variable> columns;
    private Boolean bySite;
    private Double confidence;
    private Integer leastCell;
    private Cells cells;
    private List<String> sites;
    private TreeRules trees;
    private List<String> complete;
    private List<List<String>> interactions;
    private Boolean proportionalHazardsTest;

    private Builder() {}

    public Builder method(Method method) {
      this.method = method;
      return this;
    }

    public Builder outcome(Variable outcome) {
      this.outcome = outcome;
      return this;
    }

    public Builder covariates(List<Variable> covariates) {
      this.covariates = covariates;
      return this;
    }

    public Builder time(String time) {
      this.time = time;
      return this;
    }

    public Builder event(Variable event) {
      this.event = event;
      return this;
    }

    public Builder exposure(String exposure) {
      this.exposure = exposure;
      return this;
    }

    public Builder offset(String offset) {
      this.offset = offset;
      return this;
    }

    public Builder siteEffects(Boolean siteEffects) {
      this.siteEffects = siteEffects;
      return this;
    }

    public Builder ties(Ties ties) {
      this.ties = ties;
      return this;
    }

    public Builder group(Variable group) {
      this.group = group;
      return this;
    }

    public Builder grid(Grid grid) {
      this.grid = grid;
      return this;
    }

    public Builder columns(List<Variable> columns) {
      this.columns = columns;
      return this;
    }

    public Builder bySite(Boolean bySite) {
      this.bySite = bySite;
      return this;
    }

    public Builder confidence(Double confidence) {
      this.confidence = confidence;
      return this;
    }

    public Builder leastCell(Integer leastCell) {
      this.leastCell = leastCell;
      return this;
    }

    public Builder cells(Cells cells) {
      this.cells = cells;
      return this;
    }

    public Builder sites(List<String> sites) {
      this.sites = sites;
      return this;
    }

    public Builder trees(TreeRules trees) {
      this.trees = trees;
      return this;
    }

    public Builder complete(List<String> complete) {
      this.complete = complete;
      return this;
    }

    public Builder interactions(List<List<String>> interactions) {
      this.interactions = interactions;
      return this;
    }

    public Builder proportionalHazardsTest(Boolean proportionalHazardsTest) {
      this.proportionalHazardsTest = proportionalHazardsTest;
      return this;
    }

    /** Makes the record, with the checks of its constructor. */
    public AnalysisRules build() {
      return new AnalysisRules(
          method,
          outcome,
          covariates,
          time,
          event,
          exposure,
          offset,
          siteEffects,
          ties,
          group,
          grid,
          columns,
          bySite,
          confidence,
          leastCell,
          cells,
          sites,
          trees,
          complete,
          interactions,
          proportionalHazardsTest);
    }
  }

  /** An analysis has one column in two places. */
  public static final class RepeatedColumn extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    public RepeatedColumn(String name) {
      super("analysis names the column " + name + " twice: name each once");
    }
  }
}

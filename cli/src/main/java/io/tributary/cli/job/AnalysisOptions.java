package io.tributary.cli.job;

import io.tributary.client.draft.AskedAnalysis;
import io.tributary.common.model.AnalysisRules.Method;
import io.tributary.common.usage.Require;
import java.util.List;
import picocli.CommandLine.Option;

/** The options of {@code job new} that ask for an analysis. */
final class AnalysisOptions {
  @Option(
      names = "--analysis",
      paramLabel = "METHOD",
      description =
          "Draft an exact analysis of a table: ${COMPLETION-CANDIDATES}. --label names the outcome or the event.")
  Method method;

  @Option(
      names = "--covariates",
      paramLabel = "COLUMN",
      split = ",",
      description =
          "The covariates of a regression or of trees, or the columns of table-one. Default: all that seem fit; a model leaves out those that may have been measured after follow-up began.")
  List<String> covariates;

  @Option(
      names = "--time",
      paramLabel = "COLUMN",
      description =
          "For cox and kaplan-meier: the follow-up time. Default: the one column with such a name.")
  String time;

  @Option(
      names = "--event",
      paramLabel = "VALUE",
      description =
          "For cox, kaplan-meier, logistic and trees: which of the two values of --label is the event. Needed unless the values make that clear, as 0 and 1 or alive and dead do.")
  String event;

  @Option(
      names = "--exposure",
      paramLabel = "COLUMN",
      description =
          "For poisson: the time at risk, whose logarithm is the offset. Default: a column named like person-years or exposure.")
  String exposure;

  @Option(
      names = "--group",
      paramLabel = "COLUMN",
      description =
          "For kaplan-meier: a curve for each value of this column. For table-one: a column for each.")
  String group;

  AskedAnalysis asked() {
    return new AskedAnalysis(method, covariates, time, event, exposure, group);
  }

  /** Refuses an option that the method would ignore. */
  void check() {
    Require.that(
        time == null || asked().isSurvival(), "--time goes with --analysis cox or kaplan-meier");
    Require.that(
        event == null
            || asked().isSurvival()
            || method == Method.LOGISTIC
            || method == Method.TREES,
        "--event goes with --analysis cox, kaplan-meier, logistic or trees");
    Require.that(
        exposure == null || method == Method.POISSON, "--exposure goes with --analysis poisson");
    Require.that(
        group == null || method == Method.KAPLAN_MEIER || method == Method.TABLE_ONE,
        "--group goes with --analysis kaplan-meier or table-one");
    Require.that(
        covariates == null || (method != null && method != Method.KAPLAN_MEIER),
        "--covariates goes with --analysis; kaplan-meier takes --group instead");
  }
}

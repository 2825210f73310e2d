package io.tributary.coordinator.planning;

import io.tributary.common.config.OneLine;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.Feature;
import io.tributary.common.model.TableConfig;
import io.tributary.common.program.Disclosure;
import io.tributary.common.wire.SiteCheck;
import io.tributary.common.wire.v1.CheckAnswer;
import io.tributary.common.wire.v1.ConversationFit;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What one site says to one job.
 *
 * @param roughExamples 0 for a small site, or one that does not tell
 * @param merged the columns in which it changes many rare values
 * @param dropping the columns for which it leaves many rows out
 * @param leastCell 0 unless the site could apply it to the totals of all sites
 * @param values by column, its common ones that the job lacks
 * @param conversations how they fit the job's model; null if it reports nothing
 */
public record SiteAnswer(
    Willingness willingness,
    SiteCheck check,
    long roughExamples,
    List<String> merged,
    List<String> dropping,
    int leastCell,
    Map<String, List<String>> values,
    @Nullable ConversationFit conversations) {

  public SiteAnswer(Willingness willingness, SiteCheck check) {
    this(willingness, check, 0, List.of(), List.of(), 0, Map.of(), null);
  }

  /** Stands in for a site that is not asked. */
  public static SiteAnswer assumed(@Nullable String refusal) {
    return new SiteAnswer(
        refusal == null ? Willingness.ACCEPTS : Willingness.DECLINES, new SiteCheck(null, refusal));
  }

  /** Keeps only the job's own columns, so that a site's words are shown only as its reason. */
  public static SiteAnswer of(CheckAnswer answer, JobSpec job) {
    Set<String> columns = new HashSet<>();
    if (job.modelConfig() instanceof TableConfig table) {
      table.features().forEach(feature -> columns.add(feature.name()));
      columns.add(table.label().name());
    } else if (job.method().isAnalysis()) {
      columns.addAll(job.analysis().columnNames());
    }
    Map<String, List<String>> values = new TreeMap<>();
    among(columns, answer.getCommonValuesMap())
        .forEach((column, named) ->
            values.put(column, named.getValuesList().stream().limit(Feature.MAX_VALUES).toList()));
    return new SiteAnswer(
        Willingness.of(answer),
        new SiteCheck(
            answer.hasUsableRows() ? answer.getUsableRows() : null,
            among(columns, answer.getMissingColumnsList()),
            among(columns, answer.getUnknownValuesMap()),
            among(columns, answer.getOtherUnitsList()),
            answer.getReason().isEmpty() ? null : OneLine.of(answer.getReason()),
            among(columns, answer.getUnseenValuesMap()),
            among(columns, answer.getFilledValuesMap())),
        answer.getRoughExamples(),
        among(columns, answer.getMergedColumnsList()),
        among(columns, answer.getDroppingColumnsList()),
        answer.getLeastCell(),
        values,
        answer.hasConversations() && Disclosure.describesConversations(job)
            ? answer.getConversations()
            : null);
  }

  private static List<String> among(Set<String> columns, List<String> names) {
    return names.stream().filter(columns::contains).distinct().toList();
  }

  private static <T> Map<String, T> among(Set<String> columns, Map<String, T> all) {
    Map<String, T> known = new HashMap<>(all);
    known.keySet().retainAll(columns);
    return known;
  }
}

package io.tributary.coordinator.internal.planning;

import io.tributary.common.config.OneLine;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TableConfig;
import io.tributary.common.wire.SiteCheck;
import io.tributary.common.wire.v1.CheckAnswer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What one site says to one job.
 *
 * @param roughExamples 0 for a small site, or one that does not tell
 * @param prose whether its texts are prose; null if it does not tell
 * @param merged the columns in which it changes many rare values
 */
public record SiteAnswer(
    Willingness willingness,
    SiteCheck check,
    long roughExamples,
    @Nullable Boolean prose,
    List<String> merged) {

  public SiteAnswer(Willingness willingness, SiteCheck check) {
    this(willingness, check, 0, null, List.of());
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
    } else if (job.analysis() != null) {
      columns.addAll(job.analysis().columnNames());
    }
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
        answer.hasProse() ? answer.getProse() : null,
        among(columns, answer.getMergedColumnsList()));
  }

  private static List<String> among(Set<String> columns, List<String> names) {
    return names.stream().filter(columns::contains).distinct().toList();
  }

  private static Map<String, Long> among(Set<String> columns, Map<String, Long> counts) {
    Map<String, Long> known = new HashMap<>(counts);
    known.keySet().retainAll(columns);
    return known;
  }
}

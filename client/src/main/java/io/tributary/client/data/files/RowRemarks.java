package io.tributary.client.data.files;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Counts what is remarked of single rows, so that a file gets one warning of each kind. */
@NullMarked
public final class RowRemarks {
  private final Map<String, Integer> counts = new LinkedHashMap<>();

  /** Takes words that go on from "in 3 rows,". */
  public void add(String remark) {
    counts.merge(remark, 1, Integer::sum);
  }

  /** Warns of what was remarked since the last call. */
  public void tell(Path file, DataProblems warnings) {
    counts.forEach((remark, rows) ->
        warnings.warn(file, "in %d %s, %s".formatted(rows, rows == 1 ? "row" : "rows", remark)));
    counts.clear();
  }
}

package io.tributary.common.analysis.regression;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.SumReader;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Where a regression stands; all is absent in round 1.
 *
 * @param sites what each has told of itself in round 2; nothing under masks
 * @param hazards the test of proportional hazards, once the fit has converged
 */
public record RegressionState(
    @Nullable Census census,
    @Nullable Newton newton,
    List<SiteFacts> sites,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable HazardsTest hazards) {
  /** A site's complete rows, and the {@link Predictor}s whose level it lacks. */
  record SiteFacts(long rows, List<Integer> lacking) {
    static int words(AnalysisPlan plan) {
      return plan.masked() ? 0 : 1 + Predictor.all(plan).size();
    }

    static SiteFacts read(AnalysisPlan plan, SumReader sums) {
      long[] words = sums.wholes(words(plan));
      return new SiteFacts(
          words[0],
          IntStream.range(0, words.length - 1).filter(i -> words[i + 1] > 0).boxed().toList());
    }
  }
}

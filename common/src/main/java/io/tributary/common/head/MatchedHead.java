package io.tributary.common.head;

import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.FloatFile;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Carries a trained head over to a job with other classes, by their names. */
public final class MatchedHead {
  private final LastLayer from;
  private final LastLayer to;
  private final int[] sources;

  private MatchedHead(LastLayer from, LastLayer to, int[] sources) {
    this.from = from;
    this.to = to;
    this.sources = sources;
  }

  /**
   * Returns empty if the head is copied as it is.
   *
   * @param onlyByName false lets a new name take over the row at its place, as stored jobs expect
   */
  public static Optional<MatchedHead> of(
      ModelConfig model,
      @Nullable List<String> classes,
      boolean onlyByName,
      ModelDescription source) {
    LastLayer from = LastLayer.of(source.config()).orElse(null);
    LastLayer to = LastLayer.of(model).orElse(null);
    if (!(model instanceof TransformerConfig target)
        || source.model() == null
        || from == null
        || to == null
        || classes == null
        || source.classes() == null
        || from.shape().width() != to.shape().width()
        || source.model().head().kind() != target.head().kind()) {
      return Optional.empty();
    }
    int[] sources = ClassMatch.indices(classes, source.classes());
    boolean inPlace =
        sources.length == source.classes().size()
            && IntStream.range(0, sources.length)
                .allMatch(i ->
                    sources[i] == i || (!onlyByName && !source.classes().contains(classes.get(i))));
    return inPlace ? Optional.empty() : Optional.of(new MatchedHead(from, to, sources));
  }

  public LastLayer layer() {
    return to;
  }

  /** An added class gets the mean of the others' rows, so a softmax gives its old answers. */
  public Coefficients read(FloatFile source) {
    Coefficients head = from.read(source);
    BitSet kept = new BitSet();
    IntStream.of(sources).filter(i -> i >= 0).forEach(kept::set);
    float[] mean = head.meanRow(kept::get);
    IntFunction<float[]> rows = head.rows();
    return Coefficients.ofRows(
        to.shape(), output -> sources[output] < 0 ? mean : rows.apply(sources[output]));
  }
}

package io.tributary.transformer.decode;

/**
 * The tokens that the model sees of each sequence: the rule of {@code DecodingEngine} for full
 * contexts, in one place for every engine.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.training.engine.ContextWindows}.
 */
@Deprecated
public final class ContextWindows {
  private final io.tributary.training.engine.ContextWindows current;

  public ContextWindows(int sequences, int contextLength, int vocabulary) {
    current = new io.tributary.training.engine.ContextWindows(sequences, contextLength, vocabulary);
  }

  public static int keptWhenFull(int contextLength) {
    return io.tributary.training.engine.ContextWindows.keptWhenFull(contextLength);
  }

  public void start(int[][] prompts) {
    current.start(prompts);
  }

  public void startFromFirst(int[][] sources) {
    current.startFromFirst(sources);
  }

  public boolean append(int sequence, int token) {
    return current.append(sequence, token);
  }

  public void reorder(int[] parents) {
    current.reorder(parents);
  }

  public void requireCount(int count, String what) {
    current.requireCount(count, what);
  }

  public int sequences() {
    return current.sequences();
  }

  public int length(int sequence) {
    return current.length(sequence);
  }

  public int token(int sequence, int position) {
    return current.token(sequence, position);
  }

  public int[] tokens(int sequence) {
    return current.tokens(sequence);
  }
}

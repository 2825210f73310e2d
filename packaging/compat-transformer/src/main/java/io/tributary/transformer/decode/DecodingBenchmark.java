package io.tributary.transformer.decode;

import io.tributary.common.model.TransformerConfig;

/**
 * Times greedy decoding of one sequence at the end of a full context, cached and uncached by turns,
 * since a shared machine's speed changes from minute to minute. What {@code tributary bench decode}
 * prints.
 *
 * @deprecated Kept for release b11c14c. Use the command {@code bench} of a checkout.
 */
@Deprecated
public final class DecodingBenchmark {
  private DecodingBenchmark() {}

  /**
   * What was measured.
   *
   * @param parameterCount parameters of the model
   * @param contextLength tokens it sees
   * @param threads threads used
   * @param tokens tokens generated in a round, the last of which fills the context
   * @param cachedTokensPerSecond median round of the caching engine
   * @param cachedTokensPerSecondMin slowest round
   * @param cachedTokensPerSecondMax fastest round
   * @param uncachedTokensPerSecond median round without a cache
   * @param prefillMillis median time to read the prompt
   * @param cacheBytes kept for past positions
   * @param peakResidentBytes most memory the process ever held; 0 where the system does not tell
   */
  public record Result(
      int parameterCount,
      int contextLength,
      int threads,
      int tokens,
      double cachedTokensPerSecond,
      double cachedTokensPerSecondMin,
      double cachedTokensPerSecondMax,
      double uncachedTokensPerSecond,
      double prefillMillis,
      long cacheBytes,
      long peakResidentBytes) {

    /** How many times as fast the cache makes it. */
    public double cachedToUncached() {
      return cachedTokensPerSecond / uncachedTokensPerSecond;
    }
  }

  /**
   * Runs the benchmark from a prompt of random tokens.
   *
   * @param tokens generated in a round, 1 to the context's length − 1
   */
  public static Result run(TransformerConfig config, int threads, int tokens) {
    var measured = io.tributary.training.bench.DecodingBenchmark.run(config, threads, tokens);
    return new Result(
        measured.parameterCount(),
        measured.contextLength(),
        measured.threads(),
        measured.tokens(),
        measured.cachedTokensPerSecond(),
        measured.cachedTokensPerSecondMin(),
        measured.cachedTokensPerSecondMax(),
        measured.uncachedTokensPerSecond(),
        measured.prefillMillis(),
        measured.cacheBytes(),
        measured.peakResidentBytes());
  }
}

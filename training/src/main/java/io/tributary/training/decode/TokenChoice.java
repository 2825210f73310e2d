package io.tributary.training.decode;

/** How tokens are chosen from logits: by drawing (greedy included) or by beam search. */
public sealed interface TokenChoice {
  /** Most that a repetition penalty may be: beyond, no token could come twice anyway. */
  int MAX_REPETITION_PENALTY = 100;

  /**
   * θ of Keskar et al., "CTRL: a conditional transformer language model for controllable
   * generation" (2019): positive logits of tokens that occurred are divided by it, negative ones
   * multiplied (the paper divides both, which would make negative ones likelier). 1 changes
   * nothing.
   */
  double repetitionPenalty();

  private static void requireBetween(String name, double value, int least, int most) {
    if (!(value >= least && value <= most)) {
      throw new IllegalArgumentException(
          name + " is " + value + ": it must be between " + least + " and " + most);
    }
  }

  /**
   * How the next token is drawn: the penalties, temperature, top-k, top-p and min-p, in this order.
   *
   * @param temperature divides the logits; 0 always takes the likeliest token
   * @param topK only the k likeliest tokens are drawn from (Fan et al., 2018); at least 1
   * @param topP only the fewest likeliest tokens that hold this much probability are drawn from
   *     (Holtzman et al., 2020); above 0, 1 keeps all
   * @param minP only tokens that have this share of the likeliest one's probability are drawn from
   * @param repetitionPenalty see {@link #repetitionPenalty}
   * @param presencePenalty is taken once from the logit of each token that was drawn before
   * @param frequencyPenalty is taken from it for each time that it was drawn
   * @param seed of the draws
   */
  record SamplingSettings(
      double temperature,
      int topK,
      double topP,
      double minP,
      double repetitionPenalty,
      double presencePenalty,
      double frequencyPenalty,
      long seed)
      implements TokenChoice {
    /** Checks the bounds. */
    public SamplingSettings {
      requireBetween("temperature", temperature, 0, 100);
      if (topK < 1) {
        throw new IllegalArgumentException("top-k is " + topK + ": it must be at least 1");
      }
      if (!(topP > 0 && topP <= 1)) {
        throw new IllegalArgumentException(
            "top-p is " + topP + ": it must be above 0 and at most 1");
      }
      requireBetween("min-p", minP, 0, 1);
      requireBetween("repetition-penalty", repetitionPenalty, 1, MAX_REPETITION_PENALTY);
      requireBetween("presence-penalty", presencePenalty, -2, 2);
      requireBetween("frequency-penalty", frequencyPenalty, -2, 2);
    }

    /** Without min-p, and with no penalty but that for repetition. */
    public SamplingSettings(
        double temperature, int topK, double topP, double repetitionPenalty, long seed) {
      this(temperature, topK, topP, 0, repetitionPenalty, 0, 0, seed);
    }

    /** Always the likeliest token; of equal ones the lower. */
    public static SamplingSettings greedy() {
      return new SamplingSettings(0, Integer.MAX_VALUE, 1, 1, 0);
    }

    /** Draws by temperature and top-k alone. */
    public static SamplingSettings of(double temperature, int topK, long seed) {
      return new SamplingSettings(temperature, topK, 1, 1, seed);
    }
  }

  /**
   * Beam search: the {@code width} likeliest texts so far are continued side by side.
   *
   * <p>A text Y of |Y| tokens is rated by log P(Y) / lp(Y) with lp(Y) = ((5 + |Y|) / 6)^α (Wu et
   * al., "Google's neural machine translation system", 2016, equation 14).
   *
   * @param width beams; 1 is greedy decoding
   * @param lengthPenalty α; 0 rates by probability alone, which favours short texts
   * @param repetitionPenalty see {@link #repetitionPenalty}
   */
  record BeamSettings(int width, double lengthPenalty, double repetitionPenalty)
      implements TokenChoice {
    /** Most beams: each is a sequence of the engine, with a cache of its own. */
    public static final int MAX_WIDTH = 64;

    /** Checks the bounds. */
    public BeamSettings {
      if (width < 1 || width > MAX_WIDTH) {
        throw new IllegalArgumentException(
            "beams is " + width + ": it must be between 1 and " + MAX_WIDTH);
      }
      requireBetween("length-penalty", lengthPenalty, 0, 10);
      requireBetween("repetition-penalty", repetitionPenalty, 1, MAX_REPETITION_PENALTY);
    }

    /** log P(Y) / lp(Y). */
    double rating(double logProbability, int tokens) {
      return logProbability / Math.pow((5.0 + tokens) / 6.0, lengthPenalty);
    }
  }
}

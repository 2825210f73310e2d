package io.tributary.client.scoring;

import io.tributary.client.data.texts.TextCorpus;
import io.tributary.common.config.UserErrorException;

/**
 * The readers' errors advise a site that is about to train. This gives them advice for a test set.
 */
public final class TestAdvice {
  /** Work that reads a test set. */
  @FunctionalInterface
  public interface Reading<T, E extends Exception> {
    T read() throws E;
  }

  private TestAdvice() {}

  /** A simulation's options name the columns of the sites too. */
  public static <T, E extends Exception> T inSimulation(Reading<T, E> reading) throws E {
    try {
      return reading.read();
    } catch (UserErrorException e) {
      throw e.getCause() instanceof TextCorpus.MissingColumn missing
          ? UserErrorException.usage(
              missing.getMessage() + ", because --test is read by the same column names as --data",
              e)
          : e;
    }
  }
}

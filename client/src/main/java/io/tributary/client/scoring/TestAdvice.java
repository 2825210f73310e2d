package io.tributary.client.scoring;

import io.tributary.common.config.UserErrorException;
import java.util.function.UnaryOperator;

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
    return reworded(
        reading,
        message ->
            message.replaceFirst(
                "name one of its columns (\\(.*\\)) by --(text|label).*",
                "rename one of its columns $1, because --test is read by the same column names as --data"));
  }

  /** A trained model's classes are fixed, and only an option can name a site's file. */
  public static <T, E extends Exception> T forTrainedModel(Reading<T, E> reading) throws E {
    return reworded(
        reading,
        message ->
            message
                .replace("the job's data.classes", "the model's classes")
                .replace(
                    ": add them there, or",
                    ": a trained model cannot answer others, so correct or remove those records, or")
                .replace("by the site's data.labels", "by data.labels in the file of --config")
                .replace("in the site's file", "in the file of --config"));
  }

  private static <T, E extends Exception> T reworded(
      Reading<T, E> reading, UnaryOperator<String> advice) throws E {
    try {
      return reading.read();
    } catch (UserErrorException e) {
      throw new UserErrorException(
          e.kind(),
          advice
              .apply(String.valueOf(e.getMessage()))
              .replaceFirst(
                  "is empty \\(files whose names .*",
                  "has no records, at most a header: name a file with texts to score"),
          e);
    }
  }
}

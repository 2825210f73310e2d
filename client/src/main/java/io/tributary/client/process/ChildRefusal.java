package io.tributary.client.process;

import io.tributary.client.train.TaskRefusedException;
import java.util.Objects;

/** The cause of a refusal that a trainer's process gave in its own words. */
final class ChildRefusal extends RuntimeException {
  private static final long serialVersionUID = 1;

  private ChildRefusal(String words) {
    super(words);
  }

  /** The coordinator must not take the words for ours. */
  static TaskRefusedException of(String words) {
    return new TaskRefusedException("this site's trainer says: " + words, new ChildRefusal(words));
  }

  /** What to tell the site's owner, who knows that the process is speaking. */
  static String words(Exception failure) {
    Throwable told = failure.getCause() instanceof ChildRefusal own ? own : failure;
    return Objects.toString(told.getMessage(), told.toString());
  }
}

package io.tributary.coordinator.scheduling;

import io.tributary.common.config.UserErrorException;
import io.tributary.coordinator.ledger.LedgerException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** Tells the operator why a coordinator has stopped, and what to do. */
public final class FatalErrors {

  /** Ends what is told of a cause that its operator can put right. */
  static final String STOPPED =
      "; the coordinator has stopped, and nothing that it has confirmed to a site is lost: put that"
          + " right and start it again, it goes on where it stood";

  private FatalErrors() {}

  /** What to tell the user of it. */
  public static UserErrorException explained(Throwable failure) {
    Throwable cause = failure;
    while ((cause instanceof ExecutionException || cause instanceof CompletionException)
        && cause.getCause() != null) {
      cause = cause.getCause();
    }
    if (cause instanceof UserErrorException user) {
      return user;
    } else if (cause instanceof LedgerException || cause instanceof UncheckedIOException) {
      return new UserErrorException(
          UserErrorException.Kind.FAILED, cause.getMessage() + STOPPED, cause);
    }
    return new UserErrorException(
        UserErrorException.Kind.FAILED,
        ("the coordinator met a defect and has stopped (%s); nothing that it has confirmed to a"
                + " site is lost: start it again and it goes on where it stood; please report this"
                + " with the log")
            .formatted(cause),
        cause);
  }
}

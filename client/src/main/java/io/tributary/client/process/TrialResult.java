package io.tributary.client.process;

import io.tributary.common.config.OneLine;
import io.tributary.common.system.NativeFailure;
import java.util.concurrent.Callable;

/**
 * How it went when something was really tried.
 *
 * @param words what was seen, or why it failed
 */
public record TrialResult(boolean passed, String words) {
  /** Passes with what the work says, and fails with whatever it throws. */
  public static TrialResult of(Callable<String> work) {
    try {
      return new TrialResult(true, work.call());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new TrialResult(false, "it was interrupted");
    } catch (LinkageError e) {
      return new TrialResult(false, NativeFailure.explain(e));
    } catch (Exception e) {
      return new TrialResult(false, OneLine.of(ChildRefusal.words(e)));
    }
  }

  @Override
  public String toString() {
    return (passed ? "yes: " : "no: ") + words;
  }
}

package io.tributary.client.agent;

import io.tributary.common.config.OneLine;
import io.tributary.common.wire.v1.Farewell;

/**
 * How a {@link io.tributary.client.ClientAgent} ended.
 *
 * @param kind what that means for the process
 * @param message one line for the user
 */
public record AgentEnding(Kind kind, String message) {
  /** The ways to end. */
  public enum Kind {
    /** The job is over and was completed. */
    COMPLETED(0),
    /** The agent was asked to stop. */
    STOPPED(0),
    /** The job gave no last model, or this site cannot take part before its operator acts. */
    FAILED(1),
    /** The site's privacy budget does not allow the job, or its key is revoked. */
    REFUSED(3);

    private final int exitCode;

    Kind(int exitCode) {
      this.exitCode = exitCode;
    }

    /** The exit code of a process that ends so. */
    public int exitCode() {
      return exitCode;
    }
  }

  /** The ending of a site that stays until a run is over, after the coordinator's farewell. */
  public static AgentEnding after(Farewell farewell) {
    String run = "run " + OneLine.of(farewell.getRunId());
    String reason = OneLine.of(farewell.getReason());
    if (!farewell.getCompleted() && farewell.getStopped()) {
      return new AgentEnding(Kind.FAILED, run + " was stopped by the coordinator's operator");
    }
    return new AgentEnding(
        farewell.getCompleted() ? Kind.COMPLETED : Kind.FAILED,
        run
            + (farewell.getCompleted() ? " is completed" : " failed")
            + (reason.isBlank() ? "" : ": " + reason));
  }
}

package io.tributary.cli.options;

import io.tributary.common.system.OperatingSystem;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends a service whose parent is gone: a demo that was killed with SIGKILL runs no shutdown hook,
 * and its coordinator and sites must not outlive it.
 */
public final class ParentWatch {
  private static final Logger LOG = LoggerFactory.getLogger(ParentWatch.class);

  private ParentWatch() {}

  /**
   * Has this process end in order (its shutdown hooks run) when process {@code pid} ends, or at
   * once if that is not its parent any more.
   */
  public static void stopWith(long pid) {
    var unused =
        ProcessHandle.current()
            .parent()
            // On Windows the launcher's cmd.exe stands between.
            .flatMap(parent ->
                OperatingSystem.isWindows() && parent.pid() != pid
                    ? parent.parent()
                    : Optional.of(parent))
            .filter(parent -> parent.pid() == pid)
            .map(ProcessHandle::onExit)
            .orElseGet(() -> CompletableFuture.completedFuture(null))
            .thenRun(() -> {
              LOG.info("parent {} is gone, stopping", pid);
              System.exit(1);
            });
  }
}

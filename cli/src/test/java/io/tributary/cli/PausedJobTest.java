package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tributary.certs.CertificateAuthority;
import io.tributary.common.job.JobSpec;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Timeout(300)
class PausedJobTest {
  @TempDir Path directory;

  @Test
  void aCoordinatorThatStartsSaysHowToResumeAJobThatStaysPaused() {
    var unused = CertificateAuthority.local(directory.resolve("certs"));
    CoordinatorConfig config =
        CoordinatorConfig.local(directory.resolve("certs"), directory.resolve("home"));
    JobSpec job =
        JobSpec.fromYaml(
            """
            name: held
            rounds: 1
            model: {width: 16, layers: 1, heads: 2, feed-forward-width: 32, context-length: 32}
            local: {learning-rate: 0.01, batch-size: 4, epochs: 1}
            round: {cohort: 1}
            """);
    try (CoordinatorServer first = CoordinatorServer.start(config)) {
      var unusedPaused =
          first.jobs().submit(job).thenCompose(view -> first.jobs().pause("held")).join();
    }
    Logger logger =
        (Logger) LoggerFactory.getLogger("io.tributary.coordinator.scheduling.ServedJobs");
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    try (CoordinatorServer second = CoordinatorServer.start(config)) {
      assertThat(second.jobs().submitOrGoOn(job).join().state()).isEqualTo("paused");
    } finally {
      logger.detachAppender(log);
    }
    assertThat(log.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .anyMatch(line -> line.contains("`tributary job resume held --config FILE`"));
  }
}

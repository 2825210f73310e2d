package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.tributary.certs.CertificateAuthority;
import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.job.JobSpec;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import java.nio.file.Path;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Timeout(300)
@Tag("slow")
class TwinAgentsTest {
  @TempDir Path directory;

  /** No job is submitted here. */
  private static final class NoTrainer implements LocalTrainer {
    @Override
    public LocalPlan plan(JobSpec job) {
      throw new UnsupportedOperationException();
    }

    @Override
    public LocalUpdate train(TrainingTask task, TaskControl control) {
      throw new UnsupportedOperationException();
    }

    @Override
    public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
      throw new UnsupportedOperationException();
    }
  }

  /** What the agents say of their connections. */
  private static final class AgentLog extends AppenderBase<ILoggingEvent> implements AutoCloseable {
    private final Logger logger =
        (Logger) LoggerFactory.getLogger("io.tributary.client.agent.ClientCore");
    private final Level before = logger.getLevel();
    private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();

    AgentLog() {
      logger.setLevel(Level.INFO);
      logger.setAdditive(false);
      start();
      logger.addAppender(this);
    }

    @Override
    protected void append(ILoggingEvent event) {
      lines.add(event.getFormattedMessage());
    }

    String next() throws InterruptedException {
      return lines.poll(120, TimeUnit.SECONDS);
    }

    @Override
    public void close() {
      logger.detachAppender(this);
      logger.setAdditive(true);
      logger.setLevel(before);
    }
  }

  @Test
  void theSecondAgentOfACertificateLeavesTheFirstAloneAndTakesOverWhenItIsGone() throws Exception {
    CertificateAuthority authority = CertificateAuthority.local(directory.resolve("certs"));
    SiteName north = new SiteName("north");
    var unused = authority.issueSite(north, false);
    CoordinatorConfig config =
        CoordinatorConfig.local(directory.resolve("certs"), directory.resolve("coordinator"));
    AgentOptions options = AgentOptions.with(any -> new NoTrainer());
    try (AgentLog log = new AgentLog();
        CoordinatorServer coordinator = CoordinatorServer.start(config)) {
      Path certificates = authority.siteDirectory(north);
      SiteConfig here =
          SiteConfig.local(coordinator.port(), certificates, directory.resolve("here"));
      SiteConfig there =
          SiteConfig.local(coordinator.port(), certificates, directory.resolve("there"));
      try (ClientAgent second = ClientAgent.open(there, options)) {
        try (ClientAgent first = ClientAgent.open(here, options)) {
          first.start();
          assertThat(log.next()).isEqualTo("site=north connected");
          second.start();
          for (int attempt = 0; attempt < 2; attempt++) { // and not a word of the first
            assertThat(log.next())
                .contains("ALREADY_CONNECTED: site north is connected from 127.0.0.1:")
                .contains("with another state directory: stop the agent there", "trying again in ");
          }
        }
        String line = log.next();
        while (line.contains("ALREADY_CONNECTED")) { // on its way when the first left
          line = log.next();
        }
        assertThat(line).isEqualTo("site=north connected");
      }
    }
  }
}

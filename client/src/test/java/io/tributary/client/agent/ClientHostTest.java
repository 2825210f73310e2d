package io.tributary.client.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.AgentOptions;
import io.tributary.client.SiteConfig;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.HomeLock;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Farewell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Several sites in one process: opened together, then each for itself. */
@Timeout(300)
@ExtendWith(NoLeaks.class)
final class ClientHostTest {
  @TempDir private Path directory;

  private final byte[] model = TestJobs.bytes(TestJobs.weights(1));

  private Path file(TestFederation federation, String name, int port) throws IOException {
    return file(name, federation.site(name, port));
  }

  private Path file(String name, SiteConfig config) throws IOException {
    return Files.writeString(directory.resolve(name + ".yaml"), ConfigReader.toYaml(config));
  }

  private static AgentOptions options() {
    return SiteUnderTest.options(new FakeTrainer());
  }

  @Test
  void aMistakeInOneFileStartsNothingAndNamesIt() throws Exception {
    TestFederation federation = new TestFederation(directory);
    try (FakeCoordinator coordinator = new FakeCoordinator(federation)) {
      SiteConfig good = federation.site("north", coordinator.port());
      SiteConfig bad = federation.site("south", coordinator.port());
      Files.delete(Path.of(bad.tls().key()));
      List<Path> files = List.of(file("north", good), file("south", bad));

      assertThatThrownBy(() -> ClientHost.open(files, options()))
          .isInstanceOf(UserErrorException.class)
          .hasMessageContaining("site file " + files.get(1))
          .hasMessageContaining("south-key.pem");

      try (HomeLock free = HomeLock.acquire(good.homePath())) {
        assertThat(free.home()).exists();
      }
      assertThat(coordinator.received()).isEmpty();
    }
  }

  @Test
  void oneSiteTwiceIsAMistake() throws Exception {
    TestFederation federation = new TestFederation(directory);
    SiteConfig site = federation.site("north", 1);
    SiteConfig again =
        SiteConfig.builder()
            .coordinator(site.coordinator())
            .tls(site.tls())
            .home(directory.resolve("elsewhere").toString())
            .data(site.data())
            .build();
    List<Path> sameCertificate = List.of(file("a", site), file("b", again));
    assertThatThrownBy(() -> ClientHost.open(sameCertificate, options()))
        .hasMessageContaining("b.yaml")
        .hasMessageContaining("its certificate is that of site north")
        .hasMessageContaining("a.yaml");
    List<Path> sameFile = List.of(sameCertificate.get(0), sameCertificate.get(0));
    assertThatThrownBy(() -> ClientHost.open(sameFile, options()))
        .hasMessageContaining("by this process already");
    assertThatThrownBy(() -> ClientHost.open(List.of(), options()))
        .hasMessageContaining("0 sites are named");
  }

  @Test
  void aSiteThatFailsLeavesTheOthersAtWork() throws Exception {
    TestFederation ours = new TestFederation(directory.resolve("ours"));
    TestFederation theirs = new TestFederation(directory.resolve("theirs"));
    try (LogCapture log = new LogCapture(ClientHost.class.getName());
        FakeCoordinator coordinator = new FakeCoordinator(ours);
        FakeCoordinator foreign = new FakeCoordinator(theirs);
        ClientHost host =
            ClientHost.open(
                List.of(
                    file(ours, "north", foreign.port()), file(ours, "south", coordinator.port())),
                options().untilDone(true))) {
      CompletableFuture<List<AgentEnding>> endings = CompletableFuture.supplyAsync(host::run);
      assertThat(log.await("site=north has ended")).contains("its certificate");
      FakeCoordinator.Peer south = coordinator.awaitSite();
      south.give(FakeCoordinator.train(1, 1), TestJobs.job(), model);
      assertThat(south.expect(Envelope.MessageCase.UPLOAD_OFFER)).isNotNull();
      south.send(
          Envelope.newBuilder()
              .setFarewell(Farewell.newBuilder().setRunId("other.0123abcd").setCompleted(true)));

      assertThat(endings.get(120, TimeUnit.SECONDS))
          .extracting(AgentEnding::kind)
          .containsExactly(AgentEnding.Kind.FAILED, AgentEnding.Kind.COMPLETED);
    }
  }

  @Test
  @Tag("slow")
  void sitesTakeTurnsAtTrainingOnOneThread() throws Exception {
    TestFederation federation = new TestFederation(directory);
    CountDownLatch gate = new CountDownLatch(1);
    ConcurrentLinkedQueue<String> threads = new ConcurrentLinkedQueue<>();
    FakeTrainer held =
        new FakeTrainer()
            .held(gate)
            .changing(delta -> {
              threads.add(Thread.currentThread().getName());
              return delta;
            });
    try (FakeCoordinator coordinator = new FakeCoordinator(federation)) {
      ClientHost host =
          ClientHost.open(
              List.of(
                  file(federation, "north", coordinator.port()),
                  file(federation, "south", coordinator.port())),
              SiteUnderTest.options(held));
      CompletableFuture<List<AgentEnding>> endings = CompletableFuture.supplyAsync(host::run);
      try (host) {
        FakeCoordinator.Peer one = coordinator.awaitSite();
        FakeCoordinator.Peer other = coordinator.awaitSite();
        one.give(FakeCoordinator.train(1, 1), TestJobs.job(), model);
        assertThat(held.awaitStart()).isTrue();
        other.give(FakeCoordinator.train(1, 1), TestJobs.job(), model);
        assertThat(other.expect(Envelope.MessageCase.TASK_PROGRESS).getTaskProgress().getTotal())
            .as("it waits for its turn, which is no stall")
            .isZero();
        gate.countDown();
        assertThat(one.expect(Envelope.MessageCase.UPLOAD_OFFER)).isNotNull();
        assertThat(other.expect(Envelope.MessageCase.UPLOAD_OFFER)).isNotNull();
        assertThat(threads).containsExactly("site-training", "site-training");
      }
      assertThat(endings.get(120, TimeUnit.SECONDS))
          .extracting(AgentEnding::kind)
          .containsExactly(AgentEnding.Kind.STOPPED, AgentEnding.Kind.STOPPED);
    }
  }
}

package io.tributary.client.task;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.agent.FakeCoordinator;
import io.tributary.client.agent.SiteWorld;
import io.tributary.client.agent.TestJobs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DiskWatchTest {
  @TempDir Path directory;

  /** A file in the place of a directory fails every write, also for root. */
  @ParameterizedTest
  @ValueSource(strings = {"models", "outbox"})
  void aSiteGoesOnByItselfOnceItsDiskWorks(String part) throws IOException {
    SiteWorld world = new SiteWorld(directory);
    world.start();
    world.settle();
    Path broken = world.home().resolve(part);
    Files.delete(broken);
    Files.createFile(broken);
    world.coordinator.offer(
        FakeCoordinator.train(1, 1), TestJobs.job(), TestJobs.bytes(TestJobs.weights(1)));

    long later = world.clock.millis() + 60_000;
    world.run(() -> world.clock.millis() > later);
    assertThat(world.coordinator.received)
        .anyMatch(message -> message.getTaskAnswer().hasRefused());
    assertThat(world.coordinator.connections).as("it waits for the disk").isOne();

    Files.delete(broken);
    Files.createDirectory(broken);
    world.run(() -> Files.exists(world.home().resolve("receipts/" + TestJobs.RUN + "/1.receipt")));
    assertThat(world.starts()).isOne();
    assertThat(world.coordinator.connections).isEqualTo(2);
  }
}

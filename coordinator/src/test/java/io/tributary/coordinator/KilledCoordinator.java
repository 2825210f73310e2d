package io.tributary.coordinator;

import io.tributary.common.algorithm.Adam;
import io.tributary.common.algorithm.ServerRules;
import io.tributary.common.job.JobSpec;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireConnection;
import io.tributary.common.wire.v1.UploadStatus;
import io.tributary.coordinator.store.SpoolEncryption;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Map;
import java.util.concurrent.CountDownLatch;

/**
 * A process with a real coordinator that has published two rounds; in the third it has accepted two
 * updates and half of another. Then it is killed.
 */
final class KilledCoordinator {
  static final String JOB = "cut";
  static final int OPEN_ROUND = 3;

  private static final String READY = "mid-round";
  private static final ServerRules ADAM =
      new ServerRules(new Adam(null, null, null), 0.1, 0.05, null);

  private KilledCoordinator() {}

  static CoordinatorConfig.Spool spool(Path directory) {
    return new CoordinatorConfig.Spool(false, true, directory.resolve("spool.key").toString());
  }

  /** Leaves a home as {@code DIRECTORY/home}, and the certificates beside it. */
  static void leaveIn(Path directory) throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                KilledCoordinator.class.getName(),
                directory.toString())
            .redirectError(directory.resolve("log").toFile())
            .start();
    try (var out = process.inputReader(StandardCharsets.UTF_8)) {
      String line = out.readLine();
      while (line != null && !line.equals(READY)) {
        line = out.readLine();
      }
      if (line == null) {
        throw new IOException("the coordinator ended by itself: see " + directory.resolve("log"));
      }
    } finally {
      process.destroyForcibly().waitFor(); // SIGKILL
    }
  }

  /** The directory. */
  public static void main(String[] args) throws Exception {
    Path directory = Path.of(args[0]);
    SpoolEncryption.createWrappingKey(directory.resolve("spool.key"), new SecureRandom());
    TlsFederation federation = new TlsFederation(directory);
    CoordinatorServer server =
        federation.start("home", 0, 1, spool(directory), CoordinatorServer.StartOptions.DEFAULT);
    JobSpec job = TlsFederation.job(JOB, OPEN_ROUND, 4).withServer(ADAM);
    CountDownLatch there = new CountDownLatch(4);
    for (Map.Entry<String, Float> site :
        Map.of("a", 0.5f, "b", 0.25f, "half", 0.125f, "mute", 1f).entrySet()) {
      var unused =
          federation
              .opened(new CutSite(federation, site.getKey(), server.port(), site.getValue(), there))
              .connect();
    }
    var unusedView = server.jobs().submit(job).get();
    there.await();
    System.out.println(READY);
    Thread.sleep(Long.MAX_VALUE);
  }

  /** Does what its name says in the open round, and all of its work before. */
  private static final class CutSite extends TlsSite {
    private final CountDownLatch there;

    CutSite(TlsFederation federation, String name, int port, float value, CountDownLatch there) {
      super(name, federation.certificates(name), port, TlsFederation.delta(value));
      this.there = there;
    }

    @Override
    void work(WireConnection connection, TaskId task) {
      if (name().value().equals("mute") && isLast(task)) {
        there.countDown();
      } else {
        super.work(connection, task);
      }
    }

    @Override
    void uploadStatus(WireConnection connection, UploadStatus status) {
      TaskId task = TaskId.fromProto(status.getKey());
      if (!name().value().equals("half") || !isLast(task)) {
        super.uploadStatus(connection, status);
        return;
      }
      ChunkSet half = ChunkSet.none(manifest().chunkCount());
      for (int i = 0; i < half.size() / 2; i++) {
        boolean unusedAdded = half.add(i);
      }
      var unused = send(connection, task, half).thenRun(there::countDown);
    }

    @Override
    public void control(WireConnection connection, io.tributary.common.wire.v1.Envelope message) {
      if (message.hasTaskOutcome()
          && message.getTaskOutcome().hasReceipt()
          && isLast(TaskId.fromProto(message.getTaskOutcome().getKey()))) {
        there.countDown();
      }
      super.control(connection, message);
    }

    private static boolean isLast(TaskId task) {
      return task.kind() == TaskId.Kind.TRAIN && task.round() == OPEN_ROUND;
    }
  }
}

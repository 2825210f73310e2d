package io.tributary.coordinator.scheduling;

import com.google.protobuf.ByteString;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.Requirement;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.program.Trait;
import io.tributary.common.receipts.ReceiptSigner;
import io.tributary.common.stated.MaskedJobs;
import io.tributary.common.stated.Pretrained;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.common.store.Sha256;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Caller;
import io.tributary.common.wire.WireConnection;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.v1.Catalogue;
import io.tributary.common.wire.v1.CheckAnswer;
import io.tributary.common.wire.v1.CheckRequest;
import io.tributary.common.wire.v1.DatasetLimits;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Obstacle;
import io.tributary.common.wire.v1.Permission;
import io.tributary.common.wire.v1.SiteLimits;
import io.tributary.coordinator.FakeTimer;
import io.tributary.coordinator.job.Pace;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.MemoryLedger;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;

/** A deployed coordinator in virtual time, whose sites only answer checks. */
public final class ScriptedSites {
  public static final String TABLE =
      "model: {preset: logistic-regression}, data: {features: [{name: x, knots: [0, 1, 2]}], label: {name: y, classes: [n, y]}}";
  public static final String PRIVATE = ", privacy: {protect: record, epsilon: 3, delta: 1.0e-5}";

  /** How a site behaves. */
  public enum Manner {
    WILLING,
    ABSENT,
    LEFT,
    LATE,
    SILENT,
    OLD,
    SMALL,
    UNFIT,
    /** It gives no exact sums of a table. */
    NO_SUMS,
    /** It takes eight rounds at most. */
    LIMITED,
    STEWARD,

    PINS_SUBMITTED,

    WANTS_THREE,
    LARGE,
    WANTS_MASKS,
    /** It requires masks, and has left. */
    LEFT_WANTING_MASKS,
    /** It requires masks, and tells its limits only after a while. */
    SLOW_WANTING_MASKS,
    WANTS_NOISE,
    /** It reads its data for five minutes. */
    READS;

    boolean wantsMasks() {
      return this == WANTS_MASKS || this == LEFT_WANTING_MASKS || this == SLOW_WANTING_MASKS;
    }
  }

  public final FakeTimer timer = new FakeTimer();
  private final long bornMillis = timer.nowMillis();
  public final MemoryLedger ledger = new MemoryLedger();
  final List<CheckRequest> requests = new ArrayList<>();
  final CoordinatorCore core;
  public final Submission job;

  /** The sites are called a, b, c and so on. */
  public ScriptedSites(
      Path home, ReceiptSigner signer, Membership.Mode mode, String keys, List<Manner> sites)
      throws IOException {
    job = submission(home, keys, sites.size());
    Executor thread = task -> timer.after(0, task);
    core =
        new CoordinatorCore(
            home,
            ledger,
            WireLimits.DEFAULT,
            Pace.DEFAULT,
            CoordinatorCore.Options.DEFAULT,
            new CoordinatorCore.Ports(
                thread,
                timer,
                neverDone -> {},
                Clock.systemUTC(),
                signer,
                moment -> {},
                new Random(7),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty()));
    List<SiteName> names =
        IntStream.range(0, sites.size())
            .mapToObj(i -> new SiteName(Character.toString('a' + i)))
            .toList();
    core.start(mode, () -> Set.copyOf(names));
    for (SiteName name : names) {
      Manner manner = sites.get(names.indexOf(name));
      if (manner != Manner.ABSENT) {
        timer.after(manner == Manner.LATE ? 20_000 : 0, () -> connect(name, manner));
      }
    }
    timer.advance(1_000);
  }

  private static Submission submission(Path home, String keys, int sites) throws IOException {
    BaseModel base = new BaseModel("a", null, Sha256.hex(new byte[1]), 1, false, false);
    Files.write(base.in(Files.createDirectories(home.resolve("bases"))), new byte[1]);
    StatedJob stated =
        StatedJob.parse(("{name: job, " + keys + "}").getBytes(StandardCharsets.UTF_8), "job");
    if (stated.states("model.from")) {
      var model = new TransformerConfig(256, 16, 1, 2, 24, 16).edit().base(base);
      boolean classifies = stated.states("data.classes");
      if (classifies) {
        model =
            model.stack(Stack.ENCODER).head(HeadRules.ofFamily(HeadRules.Kind.CLASSIFICATION, 2));
      }
      stated =
          stated.on(
              new Pretrained(
                  model.build(),
                  classifies ? List.of("x", "y") : null,
                  null,
                  false,
                  Pretrained.Tokens.NONE));
    }
    return Submission.of(stated, stated.resolve(() -> sites).job());
  }

  private void connect(SiteName name, Manner manner) {
    List<String> capabilities = new ArrayList<>(Caller.KNOWN);
    if (manner == Manner.OLD) {
      capabilities.remove(Caller.FLOOR);
    }
    var unused =
        core.admit(new Caller(name, ByteString.EMPTY, "here", capabilities))
            .thenAccept(listener -> {
              WireConnection connection =
                  (WireConnection)
                      Proxy.newProxyInstance(
                          getClass().getClassLoader(),
                          new Class<?>[] {WireConnection.class},
                          (proxy, method, arguments) ->
                              switch (method.getName()) {
                                case "send" -> {
                                  Envelope message = (Envelope) arguments[0];
                                  if (message.hasCheckRequest() && manner != Manner.SILENT) {
                                    listener.control(
                                        (WireConnection) proxy,
                                        answer(manner, message.getCheckRequest()));
                                  }
                                  yield null;
                                }
                                case "isOpen" -> true;
                                case "hashCode" -> System.identityHashCode(proxy);
                                case "bytesReceived", "bytesSent" -> 0L;
                                case "remoteAddress" ->
                                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
                                default ->
                                    method.isDefault()
                                        ? InvocationHandler.invokeDefault(proxy, method, arguments)
                                        : null;
                              });
              listener.opened(connection);
              if (manner == Manner.SLOW_WANTING_MASKS) {
                timer.after(4_000, () -> listener.control(connection, catalogue(manner)));
              } else {
                listener.control(connection, catalogue(manner));
              }
              if (manner == Manner.LEFT || manner == Manner.LEFT_WANTING_MASKS) {
                listener.closed(connection, "gone");
              }
            });
  }

  private static Envelope catalogue(Manner manner) {
    DatasetLimits.Builder limits = DatasetLimits.newBuilder().setName("");
    if (manner == Manner.NO_SUMS) {
      limits.addUnsolvedMethods("logistic");
    } else if (manner == Manner.LIMITED) {
      limits.setMaxRounds(8);
    } else if (manner.wantsMasks()) {
      limits.setRequires(Requirement.SECURE_AGGREGATION.toString());
    } else if (manner == Manner.WANTS_NOISE) {
      limits.setRequires(Requirement.DIFFERENTIAL_PRIVACY.toString());
    }
    return Envelope.newBuilder()
        .setCatalogue(Catalogue.newBuilder().setLimits(SiteLimits.newBuilder().addDatasets(limits)))
        .build();
  }

  private Envelope answer(Manner manner, CheckRequest request) {
    requests.add(request);
    JobSpec asked = JobSpec.fromJson(request.getJobJson().toByteArray());

    CheckAnswer.Builder answer = CheckAnswer.newBuilder().setId(request.getId());
    if (manner == Manner.SMALL
        && asked.local().head() != null
        && asked.data().features() != null
        && !asked.protectsRecords()) {
      answer.setReason("too few rows").setObstacle(Obstacle.OBSTACLE_FEW_ROWS);
    } else if (manner == Manner.UNFIT
        || (manner.wantsMasks() && MaskedJobs.isPlain(asked))
        || (manner == Manner.WANTS_NOISE && !asked.protectsRecords())
        || (manner == Manner.WANTS_THREE && asked.round().quorum() < 3)) {
      answer.setReason("it does not suit").setObstacle(Obstacle.OBSTACLE_OTHER);
    } else if (manner == Manner.NO_SUMS && Trait.EXACT_TABLE_MODEL.holdsFor(asked)) {
      answer.setReason("not in policy.analyses").setObstacle(Obstacle.OBSTACLE_LIMIT);
    } else if (manner == Manner.LIMITED && asked.rounds() > 8) {
      answer.setReason("over policy.max-rounds").setObstacle(Obstacle.OBSTACLE_LIMIT);
    } else if (manner == Manner.READS && timer.nowMillis() - bornMillis < 300_000) {
      answer.setReason("it is still reading").setObstacle(Obstacle.OBSTACLE_PASSING);
    } else if (manner == Manner.STEWARD) {
      answer
          .setReason("its steward has not decided yet")
          .setObstacle(Obstacle.OBSTACLE_PASSING)
          .setLacking(Permission.PERMISSION_OF_STEWARD);
    } else if (manner == Manner.PINS_SUBMITTED && !asked.equals(job.job())) {
      answer.setReason("not in policy.jobs").setObstacle(Obstacle.OBSTACLE_LIMIT);
    } else if (asked.model().base() != null && !asked.protectsRecords()) {
      answer.setRoughExamples(manner == Manner.LARGE ? 1 << 20 : 0);
    } else if (asked.method() == Method.JOINT_STEPS) {
      answer.setUsableRows(10_000);
    }
    return Envelope.newBuilder().setCheckAnswer(answer).build();
  }

  public JobRow submit() {
    var submitted = core.servedJobs().submit(job, "lead");
    timer.advance(1);
    return ledger.job(submitted.join().runId()).orElseThrow();
  }
}

package io.tributary.client.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.tributary.client.agent.FakeCoordinator;
import io.tributary.client.agent.TestJobs;
import io.tributary.client.analysis.ReleaseGate;
import io.tributary.client.config.SiteDatasets;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.home.ModelDownload;
import io.tributary.client.storage.MemoryStorage;
import io.tributary.client.terms.ReadyUpdate;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.terms.UpdateTerms;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.algorithm.Float16Encoding;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.job.JobSpec;
import io.tributary.common.program.Stage;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ClientTrainingTest {
  private static final LocalPlan PLAN = new LocalPlan(2_000, 5, 7);
  private static final String METRIC = JobSpec.TRAINING_METRICS.get(0);

  private static LocalUpdate update(float value, Map<String, Double> metrics) {
    float[] delta = new float[TestJobs.layout().trainableCount()];
    for (int i = 0; i < delta.length; i++) {
      delta[i] = value * (i % 7 - 3);
    }
    return new LocalUpdate(delta, 2_000, metrics);
  }

  /** Gives the same for every task. */
  private record Fixed(LocalUpdate update, LocalEvaluation evaluation) implements LocalTrainer {
    @Override
    public LocalPlan plan(JobSpec job) {
      return PLAN;
    }

    @Override
    public LocalUpdate train(TrainingTask task, TaskControl control) {
      return update;
    }

    @Override
    public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
      return evaluation;
    }
  }

  private static final TaskControl CONTROL =
      new TaskControl() {
        @Override
        public void progress(long done, long total) {}

        @Override
        public void checkNotCancelled() {}
      };

  private final MemoryStorage memory = new MemoryStorage(null);

  private ClientTraining training(LocalUpdate update, LocalEvaluation evaluation) {
    return new ClientTraining(
        new SiteName("north"),
        new Fixed(update, evaluation),
        memory,
        CrashPoint.NONE,
        SiteDatasets.single(SitePolicy.DEFAULT),
        ReleaseGate.NONE,
        new SiteClasses(any -> Optional.empty()));
  }

  private static byte[] model() {
    return TestJobs.bytes(new float[TestJobs.layout().parameterCount()]);
  }

  private static TaskOrder order(JobSpec job) {
    return new TaskOrder(
        FakeCoordinator.train(1, 1),
        Digest.sha256(job.toJson()),
        Manifest.of(ByteBuffer.wrap(model()), model().length),
        new UpdateTerms(job, PLAN, TestJobs.LIMITS),
        null,
        null,
        Stage.training(FakeCoordinator.train(1, 1).round()));
  }

  private ModelDownload received(TaskOrder order) throws IOException {
    ModelDownload download = memory.receive(order.model(), false, () -> {});
    boolean unusedNew = download.accept(0, Unpooled.wrappedBuffer(model()));
    return download;
  }

  private ReadyUpdate trained(JobSpec job, LocalUpdate update) throws IOException {
    TaskOrder order = order(job);
    return training(update, null).train(order, received(order), CONTROL);
  }

  private LocalEvaluation evaluated(LocalEvaluation evaluation) throws IOException {
    TaskOrder order = order(TestJobs.job());
    return training(null, evaluation).evaluate(order, received(order), CONTROL).evaluation();
  }

  private static byte[] bytes(ReadyUpdate update) throws IOException {
    ByteBuf all = Unpooled.buffer();
    for (int i = 0; i < update.manifest().chunkCount(); i++) {
      update.bytes().read(i, all);
    }
    return ByteBufUtil.getBytes(all);
  }

  @Test
  void whatLeavesHasPassedThePipelineAndIsWhatTheJobDeclares() throws IOException {
    JobSpec job = TestJobs.job(new UpdateRules(null, 1_500L, 0.5));
    Map<String, Double> metrics = Map.of(METRIC, 1.5, "undeclared", 2.0);

    ReadyUpdate ready = trained(job, update(0.25f, metrics));

    // Here it clips; then little-endian floats.
    float[] prepared = new UpdateTerms(job, PLAN, TestJobs.LIMITS).prepare(update(0.25f, metrics));
    assertThat(prepared).isNotEqualTo(update(0.25f, metrics).delta());
    assertThat(bytes(ready)).isEqualTo(TestJobs.bytes(prepared));
    assertThat(ready.manifest())
        .isEqualTo(
            Manifest.of(
                ByteBuffer.wrap(TestJobs.bytes(prepared)),
                TestJobs.LIMITS.chunkBytesFor(bytes(ready).length)));
    assertThat(ready.weight()).isEqualTo(1_500);
    assertThat(ready.metrics()).isEqualTo(Map.of(METRIC, 1.5));
  }

  @Test
  void halvesTakeHalfOfTheBytesAndKeepToTheClippingNorm() throws IOException {
    UpdateRules rules = new UpdateRules(null, null, 0.5, new Float16Encoding());
    JobSpec job = TestJobs.job(rules);
    byte[] halves = bytes(trained(job, update(0.3f, Map.of())));
    int values = job.model().config().layout().trainableCount();
    assertThat(halves).hasSize(2 * values);
    float[] sent = new float[values];
    new Float16Encoding()
        .get(ByteBuffer.wrap(halves).order(ByteOrder.LITTLE_ENDIAN), sent, 0, values);
    assertThat(sent)
        .isEqualTo(new UpdateTerms(job, PLAN, TestJobs.LIMITS).prepare(update(0.3f, Map.of())));
    double squares = 0;
    for (float value : sent) {
      squares += (double) value * value;
    }
    assertThat(Math.sqrt(squares)).isLessThanOrEqualTo(0.5).isGreaterThan(0.499);
  }

  @Test
  void whatMustNotLeaveIsRefused() throws IOException {
    assertThatThrownBy(() -> trained(TestJobs.job(), update(Float.NaN, Map.of())))
        .isInstanceOf(TaskRefusedException.class);
    assertThatThrownBy(() -> trained(TestJobs.job(), update(9, Map.of())))
        .isInstanceOf(TaskRefusedException.class)
        .hasMessageContaining("update.max-abs");
    assertThatThrownBy(() -> evaluated(new LocalEvaluation(Double.NaN, 5)))
        .isInstanceOf(TaskRefusedException.class);
    assertThatThrownBy(() -> evaluated(new LocalEvaluation(1, 0)))
        .isInstanceOf(TaskRefusedException.class);
    LocalEvaluation sound = new LocalEvaluation(2.5, 5);
    assertThat(evaluated(sound)).isEqualTo(sound);
  }
}

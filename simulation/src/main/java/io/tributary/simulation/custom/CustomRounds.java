package io.tributary.simulation.custom;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.train.LocalPlan;
import io.tributary.common.algorithm.Aggregator;
import io.tributary.common.algorithm.FoldCounts;
import io.tributary.common.algorithm.FoldHook;
import io.tributary.common.algorithm.FoldInput;
import io.tributary.common.algorithm.ModelAggregator;
import io.tributary.common.algorithm.ServerOptimizer;
import io.tributary.common.algorithm.ServerStep;
import io.tributary.common.algorithm.UpdateReader;
import io.tributary.common.algorithm.UpdateSource;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Scores;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.program.Exchanges;
import io.tributary.common.store.FloatFile;
import io.tributary.common.store.Json;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.job.ModelReference;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.job.SiteChooser;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.coordinator.results.Round;
import io.tributary.coordinator.store.CoordinatorHome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Plays a round with the user's functions. They get what the coordinator has, and no more.
 *
 * <pre>
 * select ─► updates ─► on_updates ─► aggregate, or the job's rule
 *        ─► server_step, or the job's optimizer ─► test ─► on_round
 * </pre>
 */
public final class CustomRounds implements FoldHook, SiteChooser {
  private final ServerFunctions functions;
  private final FunctionCalls calls;
  private final JobSpec job;
  private final Layout layout;
  private final Ledger ledger;
  private final Map<SiteName, LocalPlan> plans;
  private final ModelDirectory models;
  private final List<PeftNames.Matrix> peft;

  /** For the one job of a simulation's ledger. */
  public CustomRounds(
      ServerFunctions functions,
      JobSpec job,
      Ledger ledger,
      Map<SiteName, LocalPlan> plans,
      Path home) {
    this.functions = functions;
    this.calls = new FunctionCalls(Path.of(functions.directory()));
    this.job = job;
    this.layout = job.updateLayout();
    this.ledger = ledger;
    this.plans = plans;
    this.models = CoordinatorHome.job(home, job.name()).modelDirectory();
    this.peft = PeftNames.of(job.modelConfig(), layout);
  }

  @Override
  public Optional<Set<SiteName>> choose(ModelReference base) {
    if (functions.select() == null) {
      return Optional.empty();
    }
    Map<String, Long> examples = new TreeMap<>();
    plans.forEach(
        (site, plan) -> examples.put(site.value(), plan.opaque() ? 0 : plan.exampleCount()));
    try {
      call(
          "select",
          base.round() + 1,
          base.weights(),
          layout,
          Map.of("sites", examples, "cohort", job.round().cohort()));
      Set<SiteName> chosen = new TreeSet<>();
      calls.result().forEach(name -> chosen.add(new SiteName(name.asText())));
      return Optional.of(chosen);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Has the trainer evaluate a model on its test set. */
  public RoundRecord.HeldOut test(ModelReference model) {
    try {
      call("test", model.round(), model.weights(), layout, Map.of());
      JsonNode result = calls.result();
      double loss = result.path("loss").asDouble();
      long examples = result.path("examples").asLong();
      Scores scores =
          result.has("accuracy")
              ? Json.MAPPER.convertValue(
                  Map.of("examples", examples, "accuracy", result.path("accuracy").asDouble()),
                  Scores.class)
              : null;
      return new RoundRecord.HeldOut(
          loss,
          loss * examples,
          examples,
          "on the test data",
          List.of(),
          scores,
          null,
          null,
          null,
          null);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Tells that the simulation goes on from rounds that an earlier process has recorded. */
  public void resume() {
    try {
      calls.call(Map.of("stage", "resume", "round", 0));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Tells of an attempt's record, if the attempt has given a model. */
  public void recorded(String json) {
    if (functions.onRound() == null && functions.test() == null) {
      return;
    }
    try {
      RoundRecord record = Json.MAPPER.readValue(json, RoundRecord.class);
      if (record.modelDigest() != null && !record.outcome().equals(Exchanges.SOLVED)) {
        call(
            "round",
            record.round(),
            models.weightsFile(record.modelDigest()),
            layout,
            Map.of("record", Json.of(new Round(job, record).fields())));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public FoldCounts around(Path base, List<FoldInput> updates, ServerStep step, Fold fold)
      throws IOException {
    int round = step.round().number();
    if (functions.seeUpdates()) {
      call("updates", round, base, layout, Map.of("updates", put(round, updates)));
    }
    Optional<ModelAggregator.Aggregate> sum =
        functions.aggregate() == null
            ? Optional.empty()
            : Optional.of(sum(calls.result(layout.trainableCount())));
    if (functions.serverStep() == null) {
      return fold.write(sum, step);
    }
    // A fold steps tile by tile, and a function needs whole vectors. So a first fold collects the
    // aggregate, and a second one puts the function's result in.
    Layout stepped = layout.trainingOnly(tensor -> tensor.role() == TensorSpec.Role.PARAMETER);
    FloatBuffer update = FloatBuffer.allocate(stepped.trainableCount());
    Tiles collect =
        (old, aggregate, state, length, rate, out) -> {
          for (int i = 0; i < length; i++) {
            update.put((float) aggregate[i]);
          }
        };
    var unusedCounts = fold.write(sum, Kinds.with(step, "optimizer", collect));
    calls.put("update", update.array());
    call("step", round, base, stepped, Map.of());
    FloatBuffer weights = FloatBuffer.wrap(calls.result(stepped.trainableCount()));
    Tiles putIn = (old, aggregate, state, length, rate, out) -> weights.get(out, 0, length);
    return fold.write(sum, Kinds.with(step, "optimizer", putIn));
  }

  /** Is given the tiles of the parameters, in their order. */
  private interface Tiles extends ServerOptimizer {
    @Override
    default int stateVectors() {
      return 0;
    }
  }

  private static ModelAggregator.Aggregate sum(float[] values) {
    return (at, length, into) -> {
      for (int i = 0; i < length; i++) {
        into[i] = values[(int) at + i];
      }
    };
  }

  /** Decodes the updates into files, numbered in the order of their sites, and describes them. */
  private List<Map<String, Object>> put(int round, List<FoldInput> updates) throws IOException {
    Map<String, UpdateSource> byDigest = new HashMap<>();
    updates.forEach(input -> byDigest.put(input.digest().hex(), input.update()));
    List<UploadRow> rows =
        ledger.uploads(ledger.jobs().get(0).runId(), round).stream()
            .filter(row -> row.state() == UploadRow.State.COMMITTED)
            .sorted(Comparator.comparing(UploadRow::site))
            .toList();
    FloatBuffer values = FloatBuffer.allocate(layout.trainableCount());
    float[] tile = new float[Aggregator.TILE_VALUES];
    ByteBuffer bytes =
        ByteBuffer.allocate(tile.length * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    List<Map<String, Object>> described = new ArrayList<>();
    for (UploadRow row : rows) {
      try (UpdateReader reader = Objects.requireNonNull(byDigest.get(row.digest())).open()) {
        values.clear();
        while (values.hasRemaining()) {
          int length = Math.min(tile.length, values.remaining());
          job.update()
              .encoding()
              .read(reader, values.capacity(), values.position(), length, tile, bytes);
          values.put(tile, 0, length);
        }
      }
      calls.put(String.valueOf(described.size()), values.array());
      described.add(
          Map.of("site", row.site().value(), "examples", row.weight(), "metrics", row.metrics()));
    }
    return described;
  }

  private void call(String stage, int round, Path base, Layout part, Map<String, Object> more)
      throws IOException {
    float[] weights = new float[part.trainableCount()];
    List<Map<String, Object>> tensors = new ArrayList<>();
    try (FloatFile model = FloatFile.open(base)) {
      int at = 0;
      for (TensorSpec tensor : part.trainableTensors()) {
        model.read(tensor.offset(), weights, at, tensor.size());
        at += tensor.size();
        tensors.add(Map.of("name", tensor.name(), "shape", tensor.shape()));
      }
    }
    calls.put("weights", weights);
    Map<String, Object> call = new HashMap<>(more);
    call.put("stage", stage);
    call.put("round", round);
    call.put("rounds", job.rounds());
    call.put("seed", job.seed());
    call.put("tensors", tensors);
    call.put("peft", peft);
    call.put("model", base.toAbsolutePath().toString());
    call.put("on-test", job.evaluatesOnTest());
    call.put("evaluates", round == 0 || job.evaluates(round));
    calls.call(call);
  }
}

import io.tributary.client.*;
import io.tributary.client.train.*;
import io.tributary.common.job.*;
import io.tributary.common.model.*;
import io.tributary.common.random.*;
import io.tributary.common.tls.*;
import io.tributary.common.update.*;
import io.tributary.common.wire.*;
import java.nio.file.*;
import java.util.*;

/** Writes jobs in code, and prepares an update. */
public class JobRecords {
  public static List<Object> answers(Path home) throws Exception {
    List<Object> out = new ArrayList<>();
    LocalTraining local =
        new LocalTraining(
            LocalTraining.Optimizer.SGD,
            0.1,
            0.01,
            LocalTraining.Schedule.LINEAR,
            null,
            null,
            4,
            null,
            3,
            0.5,
            new SiteSteps(1, 9));
    UpdateRules update = new UpdateRules(null, 7L, 2.0);
    RoundRules round = new RoundRules(7, null, 7, null, null, null, null, null);
    JobSpec job =
        new JobSpec(
            "a",
            1L,
            5,
            Task.LANGUAGE_MODEL,
            ModelSpec.ofPreset("gpt-tiny"),
            DataRules.holdingOut(0.2),
            local,
            round,
            update);
    Collections.addAll(
        out,
        local,
        update,
        local.learningRate(2, 5),
        job.task(),
        job.task().hidesTokens(),
        Task.of(job.model().config()),
        job.data().heldOutShare(),
        job.local().optimizer(),
        job.local().siteSteps(),
        job.withLocal(local.withSteps(8)).local().steps(),
        DataRules.ofClasses(List.of("x", "y")).classes());
    for (AggregationRules.Rule rule : AggregationRules.Rule.values()) {
      AggregationRules rules =
          new AggregationRules(
              rule,
              null,
              rule.name().endsWith("KRUM") ? 1 : null,
              null,
              rule.name().startsWith("NORM") ? 3.0 : null,
              null);
      String json = new String(job.withAggregation(rules).toJson(), "UTF-8");
      out.add(
          List.of(
              rules,
              rules.fewestUpdates(),
              rules.mostUpdates(),
              json.contains("\"" + rule + "\"")));
    }
    for (ServerRules.Optimizer optimizer : ServerRules.Optimizer.values()) {
      ServerRules rules = new ServerRules(optimizer, null, 0.001, null, null, null, null, null);
      out.add(
          List.of(rules, rules.learningRate(2, 5), job.withServer(rules).server().learningRate()));
    }
    UpdatePipeline pipeline = UpdatePipeline.start().then(new L2Clip(1)).build();
    Collections.addAll(
        out, pipeline.describe(), Arrays.toString(pipeline.apply(new float[] {3, 4})));
    for (Runnable wrong :
        List.<Runnable>of(
            () -> new AggregationRules(null, 0.2, null, null, null, null),
            () -> new ServerRules(null, null, null, null, 0.9, null, null, null),
            () -> new SiteSteps(3, 2),
            () -> pipeline.apply(new float[] {Float.NaN}),
            () -> new L2Clip(1).apply(new RawUpdate(new float[] {Float.NaN})),
            () -> SiteResult.of(new LocalEvaluation(Double.NaN, 1)))) {
      try {
        wrong.run();
        out.add("accepted");
      } catch (RuntimeException e) {
        out.add(e.getClass());
      }
    }

    float[] delta = new float[job.model().config().layout().parameterCount()];
    delta[1] = 5;
    SiteResult result =
        SiteResult.of(
            job, new LocalPlan(9, 3, 2), new LocalUpdate(delta, 9, Map.of()), WireLimits.DEFAULT);
    ModelDirectory model = new ModelDirectory(home);
    Path file = Files.write(home.resolve("values"), result.bytes());
    Collections.addAll(
        out,
        result.weight(),
        result.manifest().digest().hex(),
        ModelDirectory.digest(file, delta.length),
        model.seal(file, delta.length),
        model.sealState(Files.write(file, new byte[8]), 2),
        new TreeSet<>(List.of(home.toFile().list())));
    int[] order = {1, 2, 3, 4, 5};
    new CounterRandom(1, "order").shuffle(order);
    Collections.addAll(out, Arrays.toString(order), new SiteName("west").uri());
    return out;
  }
}

package io.tributary.simulation.attack;

import io.tributary.common.algorithm.UpdateReader;
import io.tributary.common.algorithm.UpdateSource;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.FloatFile;
import io.tributary.common.store.Json;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.JobDirectory;
import io.tributary.training.TrainingEngine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * What the coordinator of a simulated job has after round 1, read from its home: the job, the model
 * that it sent, and what came back. Of a masked job it has only the mean, which stands for every
 * site here. Beside that an attacker has some records of the same kind, the candidates.
 *
 * @param model the flat vector that sites started from; never to be changed
 * @param updates of each site, over the trainable tensors; never to be changed
 * @param candidates for each site. For membership they are the question; else no site has them
 * @param engine of the calling thread, for an attack that computes with the model
 * @param directory where {@link #files} writes
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record Recording(
    JobSpec job,
    float[] model,
    List<float[]> updates,
    List<Corpus> candidates,
    TrainingEngine engine,
    Path directory) {
  /** Reads the home of a simulation that kept its spools. */
  static Recording read(
      Path out,
      JobSpec job,
      Collection<SiteName> sites,
      List<Corpus> candidates,
      TrainingEngine engine)
      throws IOException {
    JobDirectory home = CoordinatorHome.job(out.resolve("coordinator"), job.name());
    Layout layout = job.modelConfig().layout();
    float[] model = InitialWeights.create(layout, job.seed());
    List<float[]> updates = new ArrayList<>();
    for (SiteName site : sites) {
      if (job.masksUpdates()) {
        ModelDirectory published = home.modelDirectory();
        updates.add(
            updates.isEmpty()
                ? layout.trainableDelta(model, published.weights(published.description()))
                : updates.get(0));
        continue;
      }
      float[] update = new float[job.updateLayout().trainableCount()];
      try (UpdateReader spool = UpdateSource.file(home.keptUpdate(1, site)).open()) {
        job.update()
            .encoding()
            .read(
                spool,
                update.length,
                0,
                update.length,
                update,
                ByteBuffer.allocate(1 << 16).order(ByteOrder.LITTLE_ENDIAN));
      }
      updates.add(
          layout.trainableValues(
              job.updateLayout()
                  .withTrainableValues(new float[0], update))); // zeros for what is personal
    }
    return new Recording(job, model, updates, candidates, engine, out.resolve("recording"));
  }

  /** A tensor of a site's update, row by row. */
  public float[] moved(int site, String tensor) {
    return part(
        job.modelConfig().layout().withTrainableValues(new float[0], updates.get(site)), tensor);
  }

  /** A tensor of a flat vector. */
  public float[] part(float[] flat, String tensor) {
    TensorSpec place = job.modelConfig().layout().tensor(tensor);
    return Arrays.copyOfRange(flat, (int) place.offset(), (int) place.end());
  }

  /** The model with a site's update. */
  public float[] trained(int site) {
    return job.modelConfig().layout().plusTrainableDelta(model, updates.get(site));
  }

  /**
   * The same as files for another process, as docs/reference/attacks.md describes them; returns
   * their directory.
   */
  public Path files() throws IOException {
    Path index = directory.resolve("recording.json");
    if (!Files.exists(index)) {
      Files.createDirectories(directory);
      DurableFiles.write(directory.resolve("model.f32"), out -> FloatFile.write(model, out));
      for (int site = 0; site < updates.size(); site++) {
        float[] update = updates.get(site);
        DurableFiles.write(
            directory.resolve("update-" + site + ".f32"), out -> FloatFile.write(update, out));
      }
      DurableFiles.write(
          index,
          Json.MAPPER.writeValueAsBytes(
              Map.of(
                  "job", Json.MAPPER.readTree(job.toJson()),
                  "tensors",
                      job.modelConfig().layout().tensors().stream()
                          .map(t ->
                              Map.of(
                                  "name", t.name(), "shape", t.shape(), "trainable", t.trainable()))
                          .toList(),
                  "candidates",
                      candidates.stream()
                          .map(each ->
                              each instanceof Corpus.Rows rows
                                  ? IntStream.range(0, rows.count())
                                      .mapToObj(i ->
                                          Map.of("input", rows.input(i), "label", label(rows, i)))
                                      .toList()
                                  : tokens(each).stream()
                                      .map(tokens -> Map.of("tokens", tokens))
                                      .toList())
                          .toList())));
    }
    return directory;
  }

  private static List<int[]> tokens(Corpus corpus) {
    return corpus instanceof Corpus.Texts texts
        ? texts.tokens()
        : ((Corpus.Passages) corpus).passages();
  }

  /** A class is a whole number, so that a script can index by it. */
  private static Number label(Corpus.Rows rows, int record) {
    if (rows.job().data().classNames() != null) {
      return rows.label(record);
    }
    return rows.rows().get(record)[rows.model().inputs()];
  }
}

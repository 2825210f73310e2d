package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.data.texts.TextDataset;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.NormRules;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Four sites of unequal size, and a tiny pretrained encoder. Only site d has the class z. */
public final class UnequalReviews {
  private static final Map<String, String> LABELS =
      Map.of(
          "a", "xxy".repeat(16), "b", "xyy".repeat(5), "c", "xy".repeat(5), "d", "zzzx".repeat(5));

  private UnequalReviews() {}

  /** A job with the defaults, but for further keys of its model and of itself. */
  public static JobSpec job(Path directory, String model, String keys) throws IOException {
    writeEncoder(directory);
    return JobFiles.read(
        Files.writeString(
            directory.resolve("job.yaml"),
            "{name: job, rounds: 2, data: {classes: [x, y, z]}, model: {from: tiny, %s}, %s}"
                .formatted(model, keys)),
        LABELS::size);
  }

  static void writeEncoder(Path directory) throws IOException {
    writeEncoder(directory, 8);
  }

  static void writeEncoder(Path directory, int width) throws IOException {
    Path tiny = directory.resolve("tiny");
    if (Files.notExists(tiny)) {
      TransformerConfig config =
          new TransformerConfig(256, width, 1, 2, 8, 16)
              .edit()
              .stack(Stack.ENCODER)
              .norm(NormRules.Kind.LAYER_NORM, NormRules.Place.AFTER)
              .feedForward(FeedForwardRules.of(FeedForwardRules.Kind.GELU_ERF))
              .head(HeadRules.languageModel(HeadRules.Kind.MASKED_LM, true))
              .build();
      ModelExport.plan("tiny", config, ModelExport.Format.SAFETENSORS, WeightType.F32, tiny)
          .write(InitialWeights.create(config.layout(), 1), tiny);
    }
  }

  static void writeDecoder(Path directory) throws IOException {
    Path tiny = directory.resolve("writer");
    if (Files.notExists(tiny)) {
      TransformerConfig config = new TransformerConfig(256, 16, 1, 2, 64, 16);
      ModelExport.plan("writer", config, ModelExport.Format.SAFETENSORS, WeightType.F32, tiny)
          .write(InitialWeights.create(config.layout(), 1), tiny);
    }
  }

  /** So many short texts without labels. */
  static SiteData texts(Path directory, String site, int count) {
    try {
      Path file =
          Files.writeString(
              directory.resolve(site + "-texts.csv"),
              "text\n"
                  + IntStream.range(0, count)
                      .mapToObj(i -> "note " + i + site + "\n")
                      .collect(Collectors.joining()));
      return SiteData.read(
          Kinds.with(DataSource.of(file.toString()), "text", List.of("text")), null);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static SiteData data(Path directory, String site) {
    return data(directory, site, LABELS.get(site));
  }

  /** One record for each letter. */
  static SiteData data(Path directory, String site, String labels) {
    StringBuilder rows = new StringBuilder("text,label\n");
    for (int i = 0; i < labels.length(); i++) {
      String label = labels.substring(i, i + 1);
      rows.append("%s %d%s,%s\n".formatted((i % 4 == 1 ? "?" : label).repeat(5), i, site, label));
    }
    try {
      return SiteData.read(
          Kinds.with(
              Kinds.with(
                  DataSource.of(
                      Files.writeString(directory.resolve(site + ".csv"), rows).toString()),
                  "text",
                  List.of("text")),
              "label",
              "label"),
          null);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static SimulationResult simulate(JobSpec job, double dropout, Path out, Optional<Cluster> cluster)
      throws IOException {
    SortedMap<String, TextDataset> parts = new TreeMap<>();
    LABELS
        .keySet()
        .forEach(site -> parts.put(site, ((SiteTexts) data(out.getParent(), site)).texts()));
    SimulationResult result =
        Simulation.run(
            new SimulationOptions(
                job,
                new TextRecords(parts, false),
                "reviews",
                parts.size(),
                new Partition.ByFile(),
                dropout,
                1,
                1,
                out,
                Liars.NONE,
                false,
                null,
                null,
                false,
                "auto",
                null,
                SiteTerms.NONE),
            SimulationListener.SILENT,
            cluster);
    assertThat(result.isCompleted()).as(result.reason()).isTrue();
    return result;
  }
}

package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.sources.DataOptions;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.NewModelDirectory;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.Json;
import io.tributary.common.tls.SiteName;
import io.tributary.simulation.run.RunListener;
import io.tributary.simulation.run.Scenario;
import io.tributary.simulation.run.ScenarioRun;
import io.tributary.simulation.virtual.Simulation;
import io.tributary.simulation.virtual.SimulationListener;
import io.tributary.simulation.virtual.SimulationOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Each kind of data with a job that learns from it. Records are numbered, and every two in a row
 * are of one person.
 */
enum DataKind {
  ROWS(
      "model: {preset: logistic-regression}, data: {features: [{name: x, mean: 60, deviation: 40}], label: {name: label, classes: [c, a, b]}}",
      "x,label",
      n -> n + "," + label(n)),
  ROWS_WITH_NUMBERS(
      "model: {preset: linear-regression}, data: {features: [{name: x, mean: 60, deviation: 40}], label: {name: label, mean: 100, deviation: 60}}",
      "x,label",
      n -> n + "," + number(n)),
  TEXTS(
      "model: {from: tiny}, data: {classes: [c, a, b]}",
      "text,label",
      n -> "note " + n + "," + label(n)),
  TEXTS_WITH_NUMBERS(
      "model: {from: tiny}, objective: regression, data: {label: {mean: 100, deviation: 60}}",
      "text,label",
      n -> "note " + n + "," + number(n)),
  TEXTS_WITH_LABEL_SETS(
      "model: {from: tiny}, objective: multi-label, data: {classes: [a, b, c, d]}",
      "text,label",
      n -> "note " + n + "," + label(n) + (n % 4 == 0 ? ";d" : "")),
  TAGGED_TEXTS(
      "model: {from: tiny}, data: {entities: [PER]}",
      null,
      n -> "'text': 'Bob is " + n + "', 'spans': [[0, 3, 'PER']]"),
  CONVERSATIONS(
      "model: {from: tiny}",
      null,
      n ->
          "'messages': [{'role': 'user', 'content': '%d?'}, {'role': 'assistant', 'content': '%s'}]"
              .formatted(n, label(n))),
  RUNNING_TEXT(
      "model: {from: tiny}",
      null,
      n -> "This is the paragraph number " + n + ", which is long enough to be dealt by itself.\n"),
  // The recorded pixels are those of begun runs, which keep the checkpoint's crop.
  IMAGES(
      "model: {from: '" + ImageSites.DINOV2 + "'}, data: {whole-image: false, classes: [c, a, b]}",
      "file,label",
      n -> n + ".bmp," + label(n)),
  IMAGES_WITH_NUMBERS(
      "model: {from: '"
          + ImageSites.DINOV2
          + "'}, objective: regression, data: {whole-image: false, label: {mean: 100, deviation: 60}}",
      "file,label",
      n -> n + ".bmp," + number(n)),
  IMAGES_FROM_SCRATCH(
      "model: {preset: logistic-regression}, data: {image: {width: 20, height: 24, channels: 1}, label: {classes: [c, a, b]}}",
      "file,label",
      n -> n + ".bmp," + label(n));

  static final int RECORDS = 120;
  static final int SITES = 3;
  static final List<String> PARTITIONS =
      List.of(
          "iid",
          "dirichlet:0.1",
          "label-dirichlet:0.5",
          "shards:2",
          "labels:2",
          "labels:4",
          "quantity:0.5",
          "noise:0.1",
          "by-file");
  static final String PRIVATE = "privacy: {protect: record, epsilon: 8, delta: 1.0e-5}";

  private final String model;
  private final @Nullable String header; // null unless the data is CSV

  @SuppressWarnings("ImmutableEnumChecker") // a pure function
  private final IntFunction<String> record;

  DataKind(String model, @Nullable String header, IntFunction<String> record) {
    this.model = model;
    this.header = header;
    this.record = record;
  }

  private static String label(int record) {
    return List.of("a", "b", "a", "c", "b").get(record / 2 % 5);
  }

  /** No two records have the same number, and the alphabet orders the numbers wrongly. */
  private static String number(int record) {
    return record / 2 * 37 % 199 + (record % 2 == 0 ? ".25" : ".5");
  }

  boolean hasImages() {
    return name().startsWith("IMAGES");
  }

  /** Writes three unequal sites and the base model. */
  void write(Workspace here) throws IOException {
    TransformerConfig tiny = new TransformerConfig(256, 16, 1, 2, 32, 48);
    String unusedDigest =
        NewModelDirectory.write(
            here.directory().resolve("tiny"),
            "tiny",
            0,
            tiny,
            InitialWeights.create(tiny.layout(), 1),
            Map.of());
    if (this == IMAGES_FROM_SCRATCH) { // such a job takes one table
      write(here, "sites/all", 0, RECORDS, 0);
    } else {
      write(here, "sites/east", 0, 60, 0);
      write(here, "sites/north", 60, 96, 30);
      write(here, "sites/south", 96, RECORDS, 48);
    }
    here.write("reading.yaml", "data: {" + columns() + "}");
  }

  /** Writes the records of these numbers into one file, and gives it the ending of its format. */
  Path write(Workspace here, String name, int from, int to, int firstPerson) throws IOException {
    StringBuilder lines = new StringBuilder(header == null ? "" : "who," + header + "\n");
    for (int n = from; n < to; n++) {
      String line =
          this == RUNNING_TEXT ? "%2$s\n" : header == null ? "{'who': 'p%d', %s}\n" : "p%d,%s\n";
      lines.append(
          line.formatted(firstPerson + (n - from) / 2, record.apply(n)).replace('\'', '"'));
      if (hasImages()) { // BMP is not compressed, so every Java writes the same bytes
        ImageSites.draw(here.directory().resolve(name).resolveSibling(n + ".bmp"), 7 * n);
      }
    }
    return here.write(
        name + (this == RUNNING_TEXT ? ".txt" : header == null ? ".jsonl" : ".csv"),
        lines.toString());
  }

  /** Returns the keys under {@code data} with which a site reads such a file. */
  String columns() {
    return switch (this) {
      case RUNNING_TEXT -> "";
      case ROWS, ROWS_WITH_NUMBERS, CONVERSATIONS -> "person: who";
      case TAGGED_TEXTS -> "person: who, text: text, label: spans";
      default -> "person: who, label: label, " + (hasImages() ? "image: file" : "text: text");
    };
  }

  /** Writes the job with these further keys. */
  Path job(Workspace here, String keys) throws IOException {
    return here.write(
        "job.yaml",
        "{name: a, seed: 7, rounds: 2, round: {cohort: 3}, local: {steps: 2, batch-size: 4, learning-rate: 0.01}, %s, %s}"
            .formatted(model, keys));
  }

  Scenario scenario(Workspace here, String partition) {
    return new Scenario()
        .data(here.directory().resolve(this == IMAGES_FROM_SCRATCH ? "sites/all.csv" : "sites"))
        .reading(new DataOptions(here.directory().resolve("reading.yaml"), Map.of(), null, null))
        .sites(SITES)
        .partition(partition);
  }

  /** Reads and checks a scenario, and stops before anything is written to {@code out}. */
  static SimulationOptions prepare(Scenario scenario, Path job, Path out, Consumer<String> warnings)
      throws IOException {
    List<SimulationOptions> prepared = new ArrayList<>();
    RunListener stopping =
        new RunListener() {
          @Override
          public void warning(String text) {
            warnings.accept(text);
          }

          @Override
          public SimulationListener begins(SimulationOptions options) {
            prepared.add(options);
            throw new CancellationException();
          }
        };
    try {
      return new ScenarioRun(scenario, job, stopping).run(out, 1).options();
    } catch (CancellationException stopped) {
      return prepared.get(0);
    }
  }

  /** Deals the data as the simulation would. */
  static SortedMap<SiteName, SiteData> sites(SimulationOptions options) {
    SortedMap<SiteName, SiteData> sites = new TreeMap<>();
    options
        .data()
        .deal(options.job(), options.partition(), options.sites(), 1)
        .forEach((name, site) -> sites.put(name, site.data().get()));
    return sites;
  }

  /** Begins a run without training, and returns what it stores about itself. */
  static JsonNode begin(SimulationOptions options) throws IOException {
    SimulationListener stopping =
        new SimulationListener() {
          @Override
          public void started(int sites, long smallest, long largest, long steps) {
            throw new CancellationException();
          }
        };
    assertThatThrownBy(() -> Simulation.run(options, stopping))
        .isInstanceOf(CancellationException.class);
    return Json.MAPPER.readTree(options.out().resolve("simulation.json").toFile());
  }
}

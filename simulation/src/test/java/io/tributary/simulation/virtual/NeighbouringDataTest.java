package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Records;
import io.tributary.client.data.site.DataWatch;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.job.JobSpec;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.store.Sha256;
import io.tributary.common.wire.v1.CheckRequest;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.training.jobs.JobFiles;
import java.awt.image.BufferedImage;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.imageio.ImageIO;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Five sites hold the same data but for one record, which is ordinary only at the first. Apart from
 * noise, all must say the same on the wire. A new field of a message is compared unless it is
 * listed.
 */
@NullMarked
@Tag("slow")
@Timeout(300)
class NeighbouringDataTest extends Consortium {
  private static final long SEED = Long.getLong("tributary.neighbours", 1);
  private static final int RECORDS = 40;
  private static final Set<String> NOISY = Set.of("chunk_digests", "loss_total", "score_total");
  private static final String FEATURES =
      "data: {features: [{name: text, knots: [0, 20, 40], gap: 20}], label: {name: label, classes: [x, y]}}";
  private static final String STEPS =
      ", rounds: 1, local: {steps: 1, batch-size: 4, learning-rate: 0.01}";
  private static final String WRITER =
      "model: {preset: gpt-tiny, width: 8, layers: 1, heads: 1, feed-forward-width: 8, context-length: 48}"
          + STEPS;
  private static final String CSV = "%s,%s,%s";
  private static final String TEXTS = "text: text, label: label";
  private static final String IMAGES = "image: text, label: label";

  /** A row's format takes its person, its content and its label. */
  enum Kind {
    TABLE_HEAD("model: {preset: logistic-regression}, " + FEATURES, "columns: {}", CSV, "x y"),
    TABLE_BY_DP_SGD(
        "model: {preset: mlp, width: 4}, " + FEATURES + STEPS,
        "columns: {}",
        "{'who': '%s', 'text': '%s', 'label': '%s'}",
        "x y"),
    CLASSES("model: {from: tiny}, data: {classes: [x, y]}", TEXTS, CSV, "x y"),
    LABELS(
        "model: {from: tiny}, objective: multi-label, data: {classes: [x, y]}",
        TEXTS,
        CSV,
        "x x|y"),
    TAGS(
        "model: {from: tiny}, data: {entities: [x, y]}",
        TEXTS,
        "{'who': '%s', 'text': 'Al is %s', 'label': [[0, 2, '%s']]}",
        "x y"),
    NUMBER(
        "model: {from: tiny}, objective: regression, data: {label: {mean: 2, deviation: 1}}",
        TEXTS,
        CSV,
        "1.5 3"),
    IMAGE_HEAD(
        "model: {from: '"
            + Path.of("../cli/src/test/resources/vision/dinov2").toAbsolutePath()
            + "'}, data: {classes: [x, y]}",
        IMAGES,
        "%s,%s.bmp,%s",
        "x y"),
    PIXELS(
        "model: {preset: mlp, width: 4}, data: {image: {width: 8, height: 8, channels: 1}, label: {classes: [x, y]}}"
            + STEPS,
        IMAGES,
        "%s,%s.bmp,%s",
        "x y"),
    LANGUAGE(WRITER, "text: text", "%s,a note on %s,%s", "x y"),
    CHAT(
        WRITER,
        "encoding: utf-8",
        "{'who': '%s', 'messages': [{'role': 'user', 'content': '%s'}, {'role': 'assistant', 'content': '%s'}]}",
        "x y");

    final String job;
    final String reading;
    final String row;
    final String labels;

    Kind(String job, String reading, String row, String labels) {
      this.job = job;
      this.reading = reading;
      this.row = row.replace('\'', '"');
      this.labels = labels;
    }

    String row(int person, Object content) {
      return row.formatted("p" + person, content, labels.split(" ", -1)[person % 2]);
    }
  }

  private final Map<String, ModelTrainer> trainers = new HashMap<>();

  @AfterEach
  void closeTrainers() {
    trainers.values().forEach(ModelTrainer::close);
  }

  @Override
  LocalTrainer trainer(String site) {
    return Objects.requireNonNull(trainers.get(site));
  }

  @Override
  SitePolicy policyOf(String site) {
    return SitePolicy.builder().sendLabels(true).listNames(true).statistics(true).build();
  }

  /** The other test has their readers and their exchanges. */
  @ParameterizedTest
  @EnumSource(names = {"LABELS", "TAGS", "NUMBER", "IMAGE_HEAD"})
  @Tag("heavy")
  void oneRecordChangesNothingThatTheOtherHeadsSendWithoutNoise(Kind kind) throws IOException {
    oneRecordChangesNothingThatLeavesWithoutNoise(kind);
  }

  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"LABELS", "TAGS", "NUMBER", "IMAGE_HEAD"})
  void oneRecordChangesNothingThatLeavesWithoutNoise(Kind kind) throws IOException {
    Random random = new Random(CounterRandom.deriveSeed(SEED, CounterRandom.streamOf(kind.name())));
    boolean persons = (SEED + List.of(Kind.values()).indexOf(kind)) % 2 == 1;
    int victim = random.nextBoolean() ? 0 : random.nextInt(RECORDS);
    List<String> versions = versions(kind, victim, persons, random);
    writeImages();
    for (int site = 0; site < SITES.size(); site++) {
      open(SITES.get(site), kind, victim, versions.get(site), persons);
    }
    UnequalReviews.writeEncoder(directory);
    JobSpec job =
        JobFiles.read(
            Files.writeString(
                directory.resolve("job.yaml"),
                "{name: job, round: {cohort: 5, quorum: 5}, privacy: {protect: record, epsilon: 3, delta: 1.0e-5}, %s}"
                    .formatted(kind.job)),
            SITES::size);
    drawEqualSplits(job, random);

    Map<String, List<Envelope>> sent = run(job);

    assertThat(sent.get("a"))
        .anyMatch(Envelope::hasCheckAnswer)
        .anyMatch(Envelope::hasUploadOffer)
        .anyMatch(Envelope::hasCatalogue);
    assertThat(row().spec().method().solvesHead())
        .as("a noisy head")
        .isEqualTo(!kind.job.endsWith(STEPS));
    for (int site = 1; site < SITES.size(); site++) {
      assertThat(sent.get(SITES.get(site)))
          .as("seed %d, with the record %s", SEED, versions.get(site))
          .containsExactlyElementsOf(sent.get("a"));
    }
  }

  /** The ordinary record, one with an unknown label, an unusual one, and two damaged ones. */
  private static List<String> versions(Kind kind, int victim, boolean persons, Random random) {
    String row = kind.row(victim, victim);
    List<String> damaged =
        new ArrayList<>(
            List.of(
                row + ",stray",
                kind.row(victim, "\"open"),
                row.replaceFirst(",", ",\""),
                row.substring(0, row.lastIndexOf(',')),
                kind.row(victim, "\u00e3\u00f0\u00e8\u00ef"),
                kind.row(victim, "\0")));
    Collections.shuffle(damaged, random);
    List<String> unusual =
        kind.reading.equals(IMAGES)
            ? List.of("broken", "large")
            : List.of("", "1e30", "long ".repeat(60));
    return List.of(
        row,
        String.join(
            "\n",
            Collections.nCopies(
                persons ? 12 : 1, kind.row.formatted("p" + victim, victim, "leprosy"))),
        kind.row(victim, unusual.get(random.nextInt(unusual.size()))),
        damaged.get(0),
        damaged.get(1));
  }

  private void writeImages() throws IOException {
    Files.writeString(directory.resolve("broken.bmp"), "BM and no more");
    for (int record = 0; record <= RECORDS; record++) {
      int side = record == RECORDS ? 1_100 : 8;
      BufferedImage image = new BufferedImage(side, side, BufferedImage.TYPE_BYTE_GRAY);
      image.setRGB(record / 8, record % 8, -1);
      ImageIO.write(
          image,
          "bmp",
          directory.resolve((record == RECORDS ? "large" : record) + ".bmp").toFile());
    }
  }

  private void open(String site, Kind kind, int victim, String version, boolean persons)
      throws IOException {
    boolean json = kind.row.startsWith("{");
    Path file =
        Files.writeString(
            directory.resolve(site + (json ? ".jsonl" : ".csv")),
            IntStream.range(0, RECORDS)
                .mapToObj(record -> record == victim ? version : kind.row(record, record))
                .collect(Collectors.joining("\n", json ? "" : "who,text,label\n", "\n")),
            StandardCharsets.ISO_8859_1);
    String keys =
        "{path: '%s', %s, %s}".formatted(file, kind.reading, persons ? "person: who" : "");
    DataSource source =
        ConfigReader.readYamlText(keys.getBytes(StandardCharsets.UTF_8), DataSource.class, "data");
    trainers.put(site, new ModelTrainer(engine).on(DataWatch.openWithBlanks(source, null)));
  }

  /** A record's side is a secret draw, so the sites are compared where it has come out the same. */
  private void drawEqualSplits(JobSpec job, Random random) throws IOException {
    List<Records> all = SITES.stream().map(site -> trainer(site).records(job).records()).toList();
    assertThat(all).extracting(Records::count).containsOnly(RECORDS);
    byte[] secret = new byte[32];
    do {
      random.nextBytes(secret);
    } while (all.stream().map(own -> own.split(secret, job).heldOut().length).distinct().count()
        > 1);
    for (String site : SITES) {
      Path privacy = Files.createDirectories(directory.resolve(site).resolve("privacy"));
      Files.write(privacy.resolve("split"), secret);
      Files.createFile(privacy.resolve("spend"));
      Files.writeString(
          privacy.resolve("head"), "0 " + "0".repeat(64) + " " + Sha256.hex(secret) + "\n");
    }
  }

  private Map<String, List<Envelope>> run(JobSpec job) {
    Map<String, List<Envelope>> sent = new HashMap<>();
    passes =
        (site, message) -> {
          if (!said.isEmpty() && !message.hasHeartbeat()) {
            sent.computeIfAbsent(site, any -> new ArrayList<>())
                .add((Envelope) withoutNoise(message.build()));
          }
          said.clear(); // it gets only what sites send
          return true;
        };
    deployed = true;
    startCoordinator();
    SITES.forEach(this::start);
    CheckRequest check =
        CheckRequest.newBuilder()
            .setId(1_000)
            .setJobJson(ByteString.copyFrom(job.toJson()))
            .build();
    toSite
        .values()
        .forEach(site -> site.send(Envelope.newBuilder().setCheckRequest(check).build()));
    submit(job, SITES.size());
    completes("job");
    time.advance(5_000);
    return sent;
  }

  private static Message withoutNoise(Message message) {
    var exact = message.toBuilder();
    message
        .getAllFields()
        .forEach((field, value) -> {
          if (NOISY.contains(field.getName())) {
            exact.clearField(field);
          } else if (value instanceof Message part) {
            exact.setField(field, withoutNoise(part));
          }
        });
    return exact.build();
  }
}

package io.tributary.simulation.virtual;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Scores;
import io.tributary.common.measures.Measure;
import io.tributary.common.page.CsvCells;
import io.tributary.common.store.Json;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.results.Round;
import java.io.IOException;
import java.io.Writer;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import tributary.shaded.commons.csv.CSVFormat;
import tributary.shaded.commons.csv.CSVPrinter;

/**
 * {@code rounds.csv} and {@code rounds.jsonl}, a line an attempt. The ledger's records are the
 * truth: both files are written anew from them when a simulation goes on, keeping the measured
 * seconds of lines that are there, and added to afterwards.
 */
final class RoundTables {
  private static final List<String> COLUMNS =
      Arrays.stream(RoundLine.class.getRecordComponents())
          .map(RecordComponent::getName)
          .filter(name -> !name.equals("scores") && !name.equals("rightAnswers"))
          .toList();
  private static final List<String> SCORES =
      List.of("accuracy", "majorityAccuracy", "balancedAccuracy", "macroF1", "auc", "rmse", "r2");
  private static final String WALL = "wallSeconds";
  private static final String TRAINING = "trainingSeconds";

  private final List<String> columns = new ArrayList<>(COLUMNS);
  private final List<Measure> more = new ArrayList<>(); // the measures that no column above has
  private final JobSpec job;
  private final Path csv;
  private final Path jsonLines;

  private RoundTables(JobSpec job, Path csv, Path jsonLines) {
    this.job = job;
    this.csv = csv;
    this.jsonLines = jsonLines;
  }

  /**
   * Writes both files from the ledger's records.
   *
   * @param job whose scores get columns
   * @param records JSON of each, in order
   * @param lines takes a line of each record
   */
  static RoundTables open(
      JobSpec job, Path csv, Path jsonLines, List<String> records, List<RoundLine> lines)
      throws IOException {
    RoundTables tables = new RoundTables(job, csv, jsonLines);
    boolean scored = job.countsRightTokens() || !Scores.heads(job.objective()).isEmpty();
    tables.columns.addAll(scored ? SCORES : List.of());
    tables.columns.addAll(
        job.readsAnnotations() ? List.of("f1", "precision", "recall", "pearson") : List.of());

    for (Measure measure : Measure.of(job)) {
      if (measure != Measure.LOSS && !tables.columns.contains(column(measure))) {
        tables.more.add(measure);
      }
    }
    List<String> heads = new ArrayList<>(tables.columns);
    tables.more.forEach(measure -> heads.add(column(measure)));

    Map<String, JsonNode> measured = tables.measured();
    Files.deleteIfExists(jsonLines);
    Files.writeString(csv, String.join(",", heads) + "\r\n");
    for (String json : records) {
      RoundRecord record = Json.MAPPER.readValue(json, RoundRecord.class);
      JsonNode old = measured.get(key(record.round(), record.attempt()));
      RoundLine line = RoundLine.of(record, seconds(old, WALL), seconds(old, TRAINING));
      tables.add(record, line);
      lines.add(line);
    }
    return tables;
  }

  private static String column(Measure measure) {
    return Pattern.compile("_(.)")
        .matcher(measure.key())
        .replaceAll(letter -> letter.group(1).toUpperCase(Locale.ROOT));
  }

  /** What was measured of which attempt; a line that a crash cut off is no loss. */
  private Map<String, JsonNode> measured() throws IOException {
    Map<String, JsonNode> measured = new LinkedHashMap<>();
    if (Files.exists(jsonLines)) {
      for (String line : Files.readAllLines(jsonLines, StandardCharsets.UTF_8)) {
        try {
          JsonNode node = Json.MAPPER.readTree(line);
          measured.put(key(node.path("round").asInt(), node.path("attempt").asInt()), node);
        } catch (JsonProcessingException torn) {
          break;
        }
      }
    }
    return measured;
  }

  private static String key(int round, int attempt) {
    return round + "." + attempt;
  }

  private static Double seconds(JsonNode node, String name) {
    return node == null || !node.path(name).isNumber() ? null : node.path(name).asDouble();
  }

  /** Adds a line to both files. */
  void add(RoundRecord record, RoundLine line) throws IOException {
    Round round = new Round(job, record);
    Map<String, Object> fields = round.fields();
    Optional.ofNullable(line.wallSeconds()).ifPresent(seconds -> fields.put(WALL, seconds));
    Optional.ofNullable(line.trainingSeconds()).ifPresent(seconds -> fields.put(TRAINING, seconds));
    append(jsonLines, Json.of(fields) + "\n");
    StringBuilder row = new StringBuilder();
    try (CSVPrinter printer = new CSVPrinter(row, CSVFormat.RFC4180)) {
      JsonNode cells = Json.MAPPER.valueToTree(line);
      List<String> values = new ArrayList<>();
      for (String column : columns) {
        values.add(CsvCells.text(cells.findPath(column).asText("")));
      }
      more.forEach(measure -> values.add(Objects.toString(round.recorded().value(measure), "")));
      printer.printRecord(values);
    }
    append(csv, row.toString());
  }

  private static void append(Path file, String text) throws IOException {
    try (Writer out =
        Files.newBufferedWriter(
            file, StandardCharsets.UTF_8, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      out.write(text);
    }
  }
}

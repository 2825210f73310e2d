package io.tributary.simulation.custom;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.page.Sheet;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The scores that Python code gave the rounds' models on a central test set. They are the lines
 * {@code ["", round, {name: score}]} of a simulation's {@code metrics.jsonl}.
 */
public final class CentralScores {
  private CentralScores() {}

  /** Returns the report's table of them; empty if there are none. */
  public static Optional<Sheet.Section> table(Path out) {
    SortedMap<Integer, JsonNode> byRound = new TreeMap<>();
    Path file = out.resolve("metrics.jsonl");
    try (Stream<String> lines = Files.exists(file) ? Files.lines(file) : Stream.empty()) {
      lines
          .filter(line -> line.startsWith("[\"\","))
          .flatMap(line -> parsed(line).stream())
          .forEach(line -> byRound.put(line.path(1).asInt(), line.path(2)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Set<String> names = new LinkedHashSet<>();
    byRound.values().forEach(scores -> scores.fieldNames().forEachRemaining(names::add));
    if (names.isEmpty()) {
      return Optional.empty();
    }
    List<List<Object>> rows = new ArrayList<>();
    byRound.forEach((round, scores) -> {
      List<Object> row = new ArrayList<>(List.of(round));
      for (String name : names) {
        row.add(scores.path(name).isNumber() ? scores.path(name).asDouble() : "");
      }
      rows.add(row);
    });
    List<String> heads = Stream.concat(Stream.of("round"), names.stream()).toList();
    return Optional.of(new Sheet.Table("Test scores", heads, rows, heads));
  }

  /** A kill may have cut a line. */
  private static Optional<JsonNode> parsed(String line) {
    try {
      return Optional.of(
          Json.MAPPER.reader().with(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS).readTree(line));
    } catch (JsonProcessingException e) {
      return Optional.empty();
    }
  }
}

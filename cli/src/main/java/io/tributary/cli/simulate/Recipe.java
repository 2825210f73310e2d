package io.tributary.cli.simulate;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import io.tributary.cli.demo.FetchedFiles;
import io.tributary.cli.progress.LiveLine;
import io.tributary.common.config.Checks;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.Word;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Json;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.simulation.study.Score;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;

/**
 * A published table, and how it is made again: {@code table.yaml} beside a {@code job.yaml}.
 *
 * @param paper whose table it is, and what its figures are
 * @param from the address that each file's name is added to; null if they cannot be fetched
 * @param files their SHA-256 by their names; of a name that ends in .gz, that of its content
 * @param simulate options of {@code simulate}; a word may begin with {@code DATA} or {@code RECIPE}
 *     for these directories
 */
public record Recipe(
    String paper,
    String from,
    Map<String, String> files,
    @JsonDeserialize(contentUsing = Word.class) List<String> simulate,
    Score score,
    Integer seeds,
    List<Row> rows) {
  /** A file of lines {play, role, text}; it becomes a directory with a text for each role. */
  private static final String ROLES = "-roles.jsonl.gz";

  /** A shorter role has no window of text to train on and another to be judged by. */
  private static final int LEAST_ROLE_CHARACTERS = 500;

  /**
   * One figure.
   *
   * @param paper null for a line that only stands beside the others
   * @param within how far ours may be from it; of rounds, how many times as many it may be
   * @param score null for the table's
   * @param set keys of the job that are changed
   * @param simulate more options
   */
  public record Row(
      String name,
      Double paper,
      Double within,
      Score score,
      Map<String, JsonNode> set,
      @JsonDeserialize(contentUsing = Word.class) List<String> simulate) {
    /** Checks that a figure has its spread. */
    public Row {
      Checks.required("rows: name", name);
      if (paper != null) {
        Checks.required("rows: within", within, name);
        Checks.positive("rows: within", within);
      }
      set = set == null ? Map.of() : set;
      simulate = simulate == null ? List.of() : words(simulate);
    }

    /** The changed keys, each value as YAML. */
    public Map<String, String> changes() {
      Map<String, String> changes = new LinkedHashMap<>();
      set.forEach((key, value) -> changes.put(key, String.valueOf(value)));
      return changes;
    }

    /** What counts as the paper's figure, for people. */
    public String wanted(Score of) {
      return of == Score.ROUNDS
          ? "at most " + (long) (paper * within)
          : String.format(Locale.ROOT, "%.3f to %.3f", paper - within, paper + within);
    }

    /** Whether a mean is that; null is none. */
    public boolean isMetBy(Score of, Double mean) {
      return mean != null
          && (of == Score.ROUNDS ? mean <= paper * within : Math.abs(mean - paper) <= within);
    }
  }

  /** Checks that all is there. */
  public Recipe {
    Checks.required("paper", paper);
    if (from != null && !from.startsWith("https://")) { // curl speaks to many kinds of servers
      throw new IllegalArgumentException("from is " + from + " but must begin with https://");
    }
    Checks.required("files", files);
    Checks.required("simulate", simulate);
    simulate = words(simulate);
    Checks.required("score", score);
    Checks.required("seeds", seeds);
    Checks.atLeast("seeds", seeds, 1);
    Checks.required("rows", rows == null || rows.isEmpty() ? null : rows);
    rows.forEach(row -> Checks.required("an entry of rows", row));
    if (rows.stream().map(Row::name).distinct().count() < rows.size()) {
      throw new IllegalArgumentException("rows has a name twice: give each row its own");
    }
    files.forEach((name, sha256) -> {
      Checks.required("files." + name, sha256);
      Checks.digest("files." + name, sha256, "a file's SHA-256");
      if (!name.matches("\\w[\\w.-]*")) {
        throw new IllegalArgumentException("files has " + name + ", which is no file's name");
      }
    });
  }

  private static List<String> words(List<String> options) {
    options.forEach(word -> Checks.required("a word of simulate", word, "the list"));
    return List.copyOf(options);
  }

  /** What a row is judged by. */
  public Score score(Row row) {
    return row.score() == null ? score : row.score();
  }

  /** The options of {@code simulate} for a row. */
  public List<String> options(Row row, Path recipe, Path data) {
    return Stream.concat(row.simulate().stream(), simulate.stream())
        .map(word -> word.startsWith("DATA") ? data + word.substring("DATA".length()) : word)
        .map(word -> word.startsWith("RECIPE") ? recipe + word.substring("RECIPE".length()) : word)
        .toList();
  }

  /**
   * Checks the files, and puts them and nothing else into a directory.
   *
   * @param given where the user has them; null to fetch them
   */
  public void provide(Path given, Path directory) throws IOException, InterruptedException {
    String instead =
        "Give --data DIR with %s%s"
            .formatted(String.join(", ", files.keySet()), from == null ? "" : " from " + from);
    if (given == null && from == null) {
      throw UserErrorException.usage("this data cannot be fetched. " + instead);
    }
    Map<String, Path> found = new LinkedHashMap<>();
    for (Map.Entry<String, String> each : files.entrySet()) {
      String name = each.getKey();
      LiveLine.show((given == null ? "fetching " : "checking ") + name);
      FetchedFiles.Wanted wanted =
          new FetchedFiles.Wanted(
              name,
              name,
              each.getValue(),
              List.of("curl", "-fsSLO", "--connect-timeout", "10", "--url", from + name),
              instead);
      found.put(name, given == null ? FetchedFiles.ofUser().get(wanted) : wanted.in(given));
    }
    try {
      Files.createDirectories(directory);
      for (Map.Entry<String, Path> each : found.entrySet()) {
        Path copy = directory.resolve(each.getKey());
        if (each.getKey().endsWith(ROLES)) {
          unpackRoles(each.getValue(), directory.resolve("roles"));
        } else if (!Files.exists(copy) || Files.mismatch(each.getValue(), copy) >= 0) {
          DurableFiles.write(copy, out -> Files.copy(each.getValue(), out));
        }
      }
    } catch (IOException e) {
      throw UserErrorException.failed(
          "the data cannot be written to "
              + directory
              + " ("
              + OneLine.of(e)
              + "): name another --out",
          e);
    }
  }

  private static void unpackRoles(Path file, Path roles) throws IOException {
    if (Files.exists(roles)) {
      return;
    }
    try (ScratchDirectory scratch = ScratchDirectory.in(roles.getParent(), "roles");
        InputStream in = new GZIPInputStream(Files.newInputStream(file));
        MappingIterator<JsonNode> lines = Json.MAPPER.readerFor(JsonNode.class).readValues(in)) {
      Path fresh = Files.createDirectory(scratch.path().resolve("roles"));
      for (int line = 1; lines.hasNextValue(); line++) {
        JsonNode role = lines.nextValue();
        String name = role.path("play").asText() + "-" + role.path("role").asText() + "-" + line;
        if (role.path("text").asText().length() >= LEAST_ROLE_CHARACTERS) {
          Files.writeString(
              fresh.resolve(name.replaceAll("\\W+", "-") + ".txt"), role.path("text").asText());
        }
      }
      Files.move(fresh, roles);
    }
  }
}

package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.job.JobSpec;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Drafts from generated tables. Each has a label and a feature that make a job. */
@Tag("slow")
class DraftPropertiesTest {
  private static final int TABLES = 24;
  private static final List<String> ODD =
      List.of(
          "null",
          "~",
          "no",
          "On",
          "drop",
          "other",
          "OTHER",
          "unknown",
          "a: b",
          "#1",
          "x #y",
          "it's",
          "\"q\"",
          "[1-2)",
          "{a}",
          "*a",
          "&b",
          "!c",
          "- d",
          "%s",
          "@e",
          "1e3",
          "0x1F",
          "007",
          "1_000",
          "a,b",
          "a\tb",
          "a\nb",
          "a  b",
          "\u00e9",
          "e\u0301",
          "\u4e2d",
          "\ud83d\ude00",
          "a\u0085b",
          "a\u2028b",
          "a\u0007",
          "\ufffe",
          "a\u200bb",
          "\\",
          "<<",
          "=",
          "|",
          "2020-01-01",
          ".inf",
          "site",
          "x".repeat(100),
          "y".repeat(101));
  private static final double[] SCALES = {1e-44, 1e-37, 1e-29, 1e-20, 1e-15, 1e-7, 1, 1e9, 1e15};

  @TempDir private Path directory;

  @Test
  void jobNewNeverRejectsItsOwnDraft() throws IOException {
    for (int seed = 0; seed < TABLES; seed++) {
      Random random = new Random(seed);
      boolean wide = seed % 20 == 3;
      int rows = wide ? 40 : List.of(12, 60, 400, 1_200).get(random.nextInt(4));
      List<String> names = new ArrayList<>(ODD);
      Collections.shuffle(names, random);
      names.removeIf(name -> name.length() > 100 || !name.matches("[ -~\\p{L}]+"));
      String label = names.get(0);
      List<String> header = new ArrayList<>(List.of(label, "plain"));
      List<IntFunction<Object>> columns = new ArrayList<>();
      columns.add(label(random, rows));
      columns.add(row -> row % 7 + 0.5);
      for (int c = 0; c < (wide ? 751 : 12); c++) {
        String odd = ODD.get(random.nextInt(ODD.size()));
        header.add(wide || odd.equalsIgnoreCase(label) ? "c" + c : c % 4 == 0 ? c + "_id" : odd);
        columns.add(column(random));
      }
      Path table = write(header, columns, rows);
      for (String analysis : wide ? List.of("", "trees") : List.of("", "trees", "table-one")) {
        JobSpec job = JobSpec.fromYaml(draft(table, label, analysis, seed));
        assertThat(
                analysis.isEmpty()
                    ? job.data().features().stream().map(feature -> feature.name()).toList()
                    : job.analysis().columnNames())
            .as("seed %s %s", seed, analysis)
            .contains("plain");
      }
    }
  }

  private static IntFunction<Object> label(Random random, int rows) {
    int classes = Math.min(rows / 6, List.of(2, 3, 32, 100).get(random.nextInt(4)));
    double scale = SCALES[1 + random.nextInt(SCALES.length - 1)];
    return switch (random.nextInt(3)) {
      case 0 -> row -> "class " + row % classes;
      case 1 -> row -> row % classes;
      default -> row -> "%.6e".formatted(scale * (2 * random.nextDouble() - 1)).replace(',', '.');
    };
  }

  private static IntFunction<Object> column(Random random) {
    double scale = SCALES[random.nextInt(SCALES.length)];
    int first = random.nextInt(ODD.size());
    int count = 1 + random.nextInt(random.nextBoolean() ? 4 : 60);
    IntFunction<Object> cell =
        switch (random.nextInt(8)) {
          case 0 -> row -> scale * (2 * random.nextDouble() - 1);
          case 1 -> row -> scale * (1 - 6e-8 * random.nextInt(3));
          case 2 -> row -> row == 5 ? 1e15 : scale * random.nextDouble();
          case 3 -> row -> row == 5 ? scale : row % 2 == 0 ? "0" : "-0.0";
          case 4 -> row -> random.nextInt(count) * 37 % 101;
          case 5 -> row -> (row % 9 == 0 ? "V" : "") + (400 + random.nextInt(count));
          default -> row -> ODD.get((first + random.nextInt(count)) % ODD.size());
        };
    double missing = List.of(0.0, 0.0, 0.1, 0.95).get(random.nextInt(4));
    return row -> random.nextDouble() < missing ? "" : cell.apply(row);
  }

  private Path write(List<String> header, List<IntFunction<Object>> columns, int rows)
      throws IOException {
    String text =
        IntStream.range(-1, rows)
            .mapToObj(row ->
                IntStream.range(0, header.size())
                    .mapToObj(c -> row < 0 ? header.get(c) : columns.get(c).apply(row))
                    .map(cell -> '"' + cell.toString().replace("\"", "\"\"") + '"')
                    .collect(Collectors.joining(",")))
            .collect(Collectors.joining("\n", "", "\n"));
    return new Workspace(directory).write("table.csv", text);
  }

  private static String draft(Path table, String label, String analysis, int seed) {
    List<String> words = new ArrayList<>(List.of("job", "new", "--from", table.toString()));
    if (!analysis.equals("table-one")) {
      words.add("--label=" + label);
    }
    if (!analysis.isEmpty()) {
      words.add("--analysis=" + analysis);
    }
    String[] line = words.toArray(String[]::new);
    StringWriter job = new StringWriter();
    StringWriter errors = new StringWriter();
    int exitCode =
        Main.commandLine(line)
            .setOut(new PrintWriter(job))
            .setErr(new PrintWriter(errors))
            .execute(line);
    assertThat(exitCode).as("seed %s %s: %s", seed, analysis, errors).isZero();
    return job.toString();
  }
}

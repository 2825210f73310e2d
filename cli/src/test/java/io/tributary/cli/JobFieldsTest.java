package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.base.UnresolvedJob;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.ImageSize;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.VisionRules;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * {@code docs/reference/jobs.md} has a row for every field of a job, {@code
 * docs/reference/algorithms.md} one for every parameter of a rule or an optimizer, and their
 * examples are read.
 */
class JobFieldsTest {
  private static final Path DOCUMENT = Path.of("..", "docs", "reference/jobs.md");
  private static final Path ALGORITHMS = Path.of("..", "docs", "reference/algorithms.md");
  private static final Pattern ROW =
      Pattern.compile("\\| `([a-z0-9.-]+)` \\| [^|]+ \\| (`.+`) \\| [^|]+ \\|");
  private static final Pattern CODE = Pattern.compile("`([^`]+)`");
  private static final String SMALLEST =
      """
      name: first-job
      rounds: 3
      model: {preset: gpt-tiny}
      local: {learning-rate: 0.003, epochs: 1}
      round: {cohort: 2}
      """;

  @Test
  void everyFieldHasARowAndEveryRowAField() throws IOException {
    Set<String> fields = new TreeSet<>();
    collect("", JobSpec.class, fields);
    assertThat(fields).hasSizeGreaterThan(80).contains("model.position.max-distance", "seed");
    assertThat(rows().keySet()).containsExactlyInAnyOrderElementsOf(fields);
  }

  @Test
  void everyKeyOfAnAnalysisHasARowOnItsPage() throws IOException {
    assertThat(Files.readString(DOCUMENT.resolveSibling("analyses.md")))
        .contains(
            Kinds.components(AnalysisRules.class).keySet().stream()
                .map(key -> "| `analysis." + key + "` |")
                .toList());
  }

  @Test
  void theSmallestJobIsTheOneInTheDocument() throws IOException {
    assertThat(Files.readString(DOCUMENT)).contains("```yaml\n" + SMALLEST + "```");
  }

  @TestFactory
  List<DynamicTest> everyExampleIsPartOfAJob() throws IOException {
    return rows().entrySet().stream()
        .map(row -> DynamicTest.dynamicTest(row.getKey(), () -> check(row)))
        .toList();
  }

  private static void check(Map.Entry<String, String> row) {
    ObjectNode example = yaml(row.getValue());
    JsonNode stated = example;
    for (String key : row.getKey().split("\\.", -1)) {
      assertThat(stated.get(key)).as("%s in %s", key, row.getValue()).isNotNull();
      stated = stated.get(key);
    }
    ObjectNode job = yaml(SMALLEST);
    job.setAll(example);
    if (job.get("model").has("from")) {
      TransformerConfig pretrained =
          TransformerConfig.preset("gpt-tiny")
              .edit()
              .base(new BaseModel("a", null, "0".repeat(64), 1, false, false))
              .build();
      List<String> classes = job.at("/data/classes").isArray() ? List.of("ham", "spam") : null;
      if (classes != null) {
        pretrained =
            pretrained
                .edit()
                .stack(Stack.ENCODER)
                .head(HeadRules.ofFamily(HeadRules.Kind.CLASSIFICATION, 2))
                .build();
      }
      if (job.path("data").has("augment") || job.path("data").has("patient-ids")) {
        VisionRules vision =
            new VisionRules(
                new ImageSize(8, 8, 1),
                null,
                8,
                VisionRules.Resample.BILINEAR,
                List.of(0.0),
                List.of(1.0),
                null,
                null);
        pretrained =
            pretrained.edit().base(Kinds.with(pretrained.base(), "vision", vision)).build();
      }
      UnresolvedJob named =
          UnresolvedJob.of(job.toString().getBytes(StandardCharsets.UTF_8), row.getValue())
              .orElseThrow();
      assertThat(named.resolved(pretrained, classes, () -> 2)).isNotNull();
      return;
    }
    assertThat(
            ConfigReader.readJson(
                job.toString().getBytes(StandardCharsets.UTF_8), JobSpec.class, row.getValue()))
        .isNotNull();
  }

  private static ObjectNode yaml(String text) {
    return ConfigReader.readYamlText(text.getBytes(StandardCharsets.UTF_8), ObjectNode.class, text);
  }

  private static Map<String, String> rows() throws IOException {
    Map<String, String> rows = new LinkedHashMap<>();
    List<String> lines = new ArrayList<>(Files.readAllLines(DOCUMENT));
    lines.addAll(Files.readAllLines(ALGORITHMS));
    for (String line : lines) {
      Matcher row = ROW.matcher(line);
      if (row.matches()) {
        String example =
            CODE.matcher(row.group(2))
                .results()
                .map(code -> code.group(1))
                .collect(Collectors.joining("\n"));
        assertThat(rows.put(row.group(1), example)).as("second row of %s", row.group(1)).isNull();
      } else {
        assertThat(line)
            .as("a row that is none")
            .doesNotContain("| `data.")
            .doesNotContain("| `model.");
      }
    }
    return rows;
  }

  /** Groups of keys are records; their own keys are the fields, unless the group is a list. */
  private static void collect(String parent, Class<?> type, Set<String> fields) {
    for (RecordComponent component : type.getRecordComponents()) {
      String key = parent + kebab(component.getName());
      if (key.equals("model.base") || key.matches("model.head.(pairs|mean|deviation)")) {
        continue; // nobody writes it: model.from becomes it
      }
      boolean choice =
          component.getType().isRecord() && !key.equals("analysis"); // it has its own page

      if (choice) {
        collect(key + ".", component.getType(), fields);
      }
      if (!choice || key.equals("local.site-steps")) {
        fields.add(key);
      }
      // The parameters of every kind that can be chosen stand beside its name.
      Kinds.of(component.getType()).values().forEach(kind -> collect(parent, kind, fields));
    }
  }

  private static String kebab(String name) {
    return name.replaceAll("(?=[A-Z])", "-").toLowerCase(Locale.ROOT);
  }
}

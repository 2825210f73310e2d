package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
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
import io.tributary.common.stated.UnresolvedJob;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * {@code docs/reference/jobs.md} has a row for every key of a job, and {@code
 * docs/reference/algorithms.md} one for every parameter of a rule or an optimizer. Each key's
 * example is read, and the defaults on the page are those that jobs get.
 */
class JobFieldsTest {
  private static final Path DOCUMENT = Path.of("..", "docs", "reference/jobs.md");
  private static final Path EXAMPLES = Path.of("src/test/resources/job-examples.yaml");
  private static final Pattern ROW = Pattern.compile("\\| `([a-z0-9.-]+)` \\|.*");
  private static final String OTHER_IN_FINE_TUNING = " [†](#defaults-of-fine-tuning)";
  private static final String FINE_TUNING =
      """
      name: notes
      model: {from: HuggingFaceTB/SmolLM2-135M-Instruct, tuning: {kind: lora}}
      """;
  private static final String FROM_SCRATCH =
      """
      name: first-job
      rounds: 3
      model: {preset: gpt-tiny}
      local: {learning-rate: 0.003, epochs: 1}
      round: {cohort: 2}
      """;

  /** The page gives these defaults as a rule, since they follow from other keys. */
  private static final Set<String> DERIVED =
      Set.of(
          "objective",
          "data.classes",
          "model.head.pooling",
          "model.head.prefix",
          "model.head.window",
          "model.tuning.alpha",
          "local.final-learning-rate",
          "round.quorum",
          "server.final-learning-rate");

  private static final String WRITER = "model: {from: a/decoder}\n";
  private static final String CLASSES = "data: {classes: [ham, spam]}\n";
  private static final String CLASSIFIER = "model: {from: a/encoder}\n" + CLASSES;
  private static final String TAGGER = "model: {from: a/encoder}\ndata: {entities: [PER]}\n";
  private static final String IMAGE_HEAD = "model: {from: a/dinov2, tuning: {kind: head-only}}\n";
  private static final String TRAINED = "local: {head: trained}";
  private static final String PRIVATE = "privacy: {protect: record, epsilon: 8, delta: 1.0e-5}";

  /** A job's keys, and the row that it has in the table of fine-tuning's defaults. */
  private record Case(String row, String keys) {
    ObjectNode stated() {
      return yaml("name: notes\n" + keys);
    }
  }

  private static final List<Case> CASES =
      List.of(
          new Case("language model", WRITER),
          new Case("classifier", CLASSIFIER),
          new Case("classifier of images", "model: {from: a/dinov2}\n" + CLASSES),
          new Case("tagger", TAGGER),
          new Case("classifier, head not solved", CLASSIFIER + TRAINED),
          new Case("tagger, head not solved", TAGGER + TRAINED),
          new Case(
              "`head-only` on texts, head not solved",
              "model: {from: a/encoder, tuning: {kind: head-only}}\n" + CLASSES + TRAINED),
          new Case("`head-only` on images, head not solved", IMAGE_HEAD + CLASSES + TRAINED),
          new Case(
              "`head-only` on augmented images",
              IMAGE_HEAD + "data: {classes: [ham, spam], augment: true}"),
          new Case("`full` language model", "model: {from: a/decoder, tuning: {kind: full}}"),
          new Case(
              "`full` classifier", "model: {from: a/encoder, tuning: {kind: full}}\n" + CLASSES),
          new Case("language model that states steps or epochs", WRITER + "local: {steps: 7}"),
          new Case("classifier that states steps or epochs", CLASSIFIER + "local: {epochs: 2}"),
          new Case("DP-SGD, language model", WRITER + PRIVATE),
          new Case("DP-SGD, classifier or tagger", CLASSIFIER + PRIVATE + "\n" + TRAINED),
          new Case("DP-SGD, classifier or tagger", TAGGER + PRIVATE + "\n" + TRAINED),
          new Case(
              "DP-SGD, trained `head-only` on images",
              IMAGE_HEAD + CLASSES + PRIVATE + "\n" + TRAINED),
          new Case(
              "DP-SGD, classifier or tagger",
              "model: {from: a/encoder, tuning: {kind: lora}}\n" + CLASSES + PRIVATE));

  @Test
  void everyKeyHasARowAndAnExample() throws Exception {
    Set<String> keys = new TreeSet<>();
    collect("", JobSpec.class, keys);
    assertThat(keys).hasSizeGreaterThan(80).contains("model.position.max-distance", "seed");
    collectKeysOfFineTuning(keys);
    keys.add("schedule.passes"); // it is gone once model.from is resolved
    assertThat(keys).contains("model.from", "data.entities", "data.pairs", "data.window.width");
    String pages = page() + Files.readString(DOCUMENT.resolveSibling("algorithms.md"));
    assertThat(rows(pages).keySet()).containsExactlyInAnyOrderElementsOf(keys);
    assertThat(examples().fieldNames()).toIterable().containsExactlyInAnyOrderElementsOf(keys);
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
  void thePageLeadsWithTheJobOfTheReadme() throws IOException {
    String first = "```yaml\n" + FINE_TUNING + "```";
    assertThat(Files.readString(Path.of("..", "README.md"))).contains(first);
    assertThat(page()).containsSubsequence(first, "```yaml\n" + FROM_SCRATCH + "```");
    assertThat(resolved(yaml(FINE_TUNING)).at("/model/base").isObject()).isTrue();
  }

  @TestFactory
  Stream<DynamicTest> everyExampleIsPartOfAJob() throws IOException {
    return examples().properties().stream()
        .map(each -> DynamicTest.dynamicTest(each.getKey(), () -> check(each)));
  }

  private static void check(Map.Entry<String, JsonNode> example) {
    assertThat(at(example.getValue(), example.getKey()).isMissingNode()).isFalse();
    ObjectNode job = yaml(FROM_SCRATCH).setAll((ObjectNode) example.getValue());
    assertThat(resolved(job).has("name")).isTrue();
  }

  @Test
  void aJobFromScratchGetsTheDefaultsOfTheRows() throws IOException {
    assertDefaults(yaml(FROM_SCRATCH), rows(page().replace(OTHER_IN_FINE_TUNING, "")));
  }

  @Test
  void aFineTuningJobGetsTheDefaultOfEveryRowWithoutAMark() throws IOException {
    Map<String, String> rows = rows(page().substring(0, page().indexOf("## Models from scratch")));
    rows.values().removeIf(row -> row.contains(OTHER_IN_FINE_TUNING));
    CASES.forEach(each -> assertDefaults(each.stated(), rows));
  }

  /** Compares what the job has left open. A whole job omits a few keys that have their default. */
  private static void assertDefaults(ObjectNode stated, Map<String, String> rows) {
    JsonNode job = resolved(stated);
    List<String> filled =
        rows.keySet().stream()
            .filter(key -> at(stated, key).isMissingNode() && !DERIVED.contains(key))
            .filter(key -> !at(job, key).isMissingNode() && !at(job, key).isNull())
            .toList();
    assertThat(filled).hasSizeGreaterThan(10);
    for (String key : filled) {
      assertThat(rows.get(key).split("\\|", -1)[3].strip())
          .as("the default of %s in %s", key, stated)
          .matches(Pattern.quote(spelled(job, key)) + "(;.*| with `model.from`)?");
    }
  }

  @Test
  void theTableOfFineTuningHasTheDefaultsThatJobsGet() throws IOException {
    // The manual leaves these to --print-config.
    String rarer =
        """
        | classifier, head not solved | 0.001 | 4 | 1 epoch | 0.6 | `best` |
        | tagger, head not solved | 0.001 | 2 | 1 epoch | 0.6 | `best` |
        | `head-only` on texts, head not solved | 0.01 | 16 | 1 epoch | none | `best` |
        | `head-only` on images, head not solved | 0.002, falling to 0.0001 | 16 | 60 steps or more | none | `best` |
        | `head-only` on augmented images | 0.002 | 16 | 1 epoch | none | `best` |
        | language model that states steps or epochs | 0.002 | 4 | as stated | none | `last` |
        | classifier that states steps or epochs | 0.001 | 16 | as stated | none | `last` |
        | DP-SGD, trained `head-only` on images | 0.002 | 64 | 10 steps | none | `last` |
        """;
    assertThat(
            Stream.concat(
                defaultsOfFineTuning().lines().filter(line -> line.startsWith("|")).skip(2),
                rarer.lines()))
        .containsExactlyInAnyOrderElementsOf(
            CASES.stream().map(JobFieldsTest::row).distinct().toList());
  }

  private static String row(Case of) {
    JsonNode job = resolved(of.stated());
    String rate = spelled(job, "local.learning-rate");
    String lastRate = spelled(job, "local.final-learning-rate");
    boolean joint = job.get("local").hasNonNull("sample-rate");
    String round;
    if (joint) {
      round = spelled(job, "local.steps") + " joint step";
    } else if (of.stated().at("/local/steps").isInt() || of.stated().at("/local/epochs").isInt()) {
      round = "as stated";
    } else if (job.get("local").hasNonNull("epochs")) {
      round = spelled(job, "local.epochs") + " epoch";
    } else {
      boolean grows = job.at("/local/site-steps/min-passes").isInt();
      round = spelled(job, "local.steps") + (grows ? " steps or more" : " steps");
    }
    return "| %s | %s | %s | %s | %s | %s |"
        .formatted(
            of.row(),
            rate.equals(lastRate) ? rate : rate + ", falling to " + lastRate,
            spelled(job, "local.batch-size") + (joint ? " at all sites" : ""),
            round,
            job.at("/server/momentum").asText("none"),
            "`" + job.path("keep").asText("last") + "`");
  }

  @Test
  void theListAboveThatTableHasTheDefaultsThatJobsGet() throws IOException {
    JsonNode writer = resolved(new Case("", WRITER).stated());
    JsonNode classifier = resolved(new Case("", CLASSIFIER).stated());
    for (String key :
        List.of(
            "model.tuning.kind",
            "model.tuning.rank",
            "local.head",
            "round.deadline-millis",
            "round.evaluation-deadline-millis",
            "round.stall-millis")) {
      assertThat(defaultsOfFineTuning())
          .containsPattern(Pattern.quote("`" + key + "` is " + spelled(classifier, key)) + "\\W");
    }
    assertThat(defaultsOfFineTuning())
        .contains(
            "`model.context-length` is %s for a language model and %s for other texts"
                .formatted(
                    spelled(writer, "model.context-length"),
                    spelled(classifier, "model.context-length")));
  }

  /** A value of a whole job, as the page writes it. */
  private static String spelled(JsonNode job, String key) {
    JsonNode value = at(job, key);
    if (key.endsWith("-millis")) {
      Duration time = Duration.ofMillis(value.asLong());
      if (time.toSecondsPart() > 0) {
        return time.toSeconds() + " seconds";
      }
      return time.toMinutesPart() > 0 ? time.toMinutes() + " minutes" : time.toHours() + " hours";
    } else if (value.isIntegralNumber()) {
      return String.format(Locale.ROOT, "%,d", value.asLong());
    } else if (value.isNumber()) {
      return value.decimalValue().stripTrailingZeros().toPlainString();
    }
    return value.isTextual() ? "`" + value.asText() + "`" : value.toString();
  }

  /** The whole job, with its defaults. A stand-in takes the place of {@code model.from}. */
  private static JsonNode resolved(ObjectNode job) {
    JobSpec whole =
        job.path("model").has("from")
            ? onStandIn(unresolved(job))
            : ConfigReader.readJson(bytes(job.toString()), JobSpec.class, job.toString());
    return ConfigReader.readJson(whole.toJson(), ObjectNode.class, job.toString());
  }

  private static UnresolvedJob unresolved(ObjectNode job) {
    return UnresolvedJob.of(bytes(job.toString()), job.toString()).orElseThrow();
  }

  private static JobSpec onStandIn(UnresolvedJob job) {
    BaseModel base = new BaseModel("a", null, "0".repeat(64), 1, false, false);
    if (job.from().contains("dinov2")) {
      VisionRules vision =
          new VisionRules(
              new ImageSize(8, 8, 1),
              null,
              8,
              VisionRules.Resample.BILINEAR,
              List.of(0.0),
              List.of(1.0),
              null,
              null,
              null,
              null);
      base = Kinds.with(base, "vision", vision);
    }
    var model = TransformerConfig.preset("gpt-tiny").edit().contextLength(4096).base(base);
    if (job.classes() != null) {
      HeadRules.Kind head = job.head() == null ? HeadRules.Kind.CLASSIFICATION : job.head();
      model = model.stack(Stack.ENCODER).head(HeadRules.ofFamily(head, job.classes().size()));
    }
    return job.resolved(model.build(), job.classes(), () -> 3);
  }

  private static JsonNode at(JsonNode job, String key) {
    return job.at("/" + key.replace('.', '/'));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static ObjectNode yaml(String text) {
    return ConfigReader.readYamlText(bytes(text), ObjectNode.class, "the example");
  }

  private static ObjectNode examples() throws IOException {
    return yaml(Files.readString(EXAMPLES));
  }

  private static String page() throws IOException {
    return Files.readString(DOCUMENT);
  }

  private static String defaultsOfFineTuning() throws IOException {
    return page().split("\n## Defaults of fine-tuning\n", -1)[1].split("\n## ", -1)[0];
  }

  /** The lines of all tables of keys, by their key. */
  private static Map<String, String> rows(String pages) {
    Map<String, String> rows = new LinkedHashMap<>();
    boolean inside = false;
    for (String line : pages.lines().toList()) {
      if (inside && line.startsWith("|") && !line.startsWith("| ---")) {
        Matcher row = ROW.matcher(line);
        assertThat(row.matches()).as("a row without a key: %s", line).isTrue();
        assertThat(rows.put(row.group(1), line)).as("second row of %s", row.group(1)).isNull();
      }
      inside = line.startsWith(inside ? "|" : "| key |");
    }
    return rows;
  }

  /** Adds the keys that are gone once {@code model.from} is resolved, so no whole job has them. */
  private static void collectKeysOfFineTuning(Set<String> keys) throws Exception {
    Throwable refusal = catchThrowable(() -> unresolved(yaml("model: {from: a/b, layers: 2}")));
    for (String key : refusal.getMessage().split("keys here are ", -1)[1].split(", ", -1)) {
      if (keys.stream().noneMatch(known -> known.startsWith("model." + key + "."))) {
        keys.add("model." + key);
      }
    }
    for (String reader : List.of("TaskKeys", "ImageKeys")) {
      String name = UnresolvedJob.class.getPackageName() + "." + reader;
      collect("", Class.forName(name + "$Stated"), keys);
      // A key that is read without a record is named in the message that refuses its value.
      Path source = Path.of("../common/src/main/java", name.replace('.', '/') + ".java");
      Pattern.compile("\"(data\\.[a-z-]+) is ")
          .matcher(Files.readString(source))
          .results()
          .forEach(key -> keys.add(key.group(1)));
    }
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

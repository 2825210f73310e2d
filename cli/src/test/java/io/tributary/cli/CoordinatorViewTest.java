package io.tributary.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.common.algorithm.MaskFormat;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.Objective;
import io.tributary.common.masks.MaskedRound;
import io.tributary.common.masks.Ring;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.NewModelDirectory;
import io.tributary.common.store.Json;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.EvaluationReport;
import io.tributary.common.wire.v1.TaskKey;
import io.tributary.coordinator.store.HomeLedger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Reads all that a coordinator receives and stores, at real sites and for job files without a
 * privacy key. Whatever is not known to be harmless counts as a finding.
 */
@Timeout(120)
class CoordinatorViewTest extends ExampleFederation {
  private static final String CONFIG = " --config ~coordinator.yaml";
  private static final List<String> SITES = List.of("east", "north", "south");
  private static final int RECORDS = 100;
  private static final String STEPS =
      "rounds: 2, local: {steps: 3, batch-size: 4, learning-rate: 0.01}, ";
  private static final String TABLE =
      "features: [{name: x, mean: 150, deviation: 90}], held-out-share: 0.3, ";
  private static final String CLASSES = TABLE + "label: {name: label, classes: [c, a, b]}";
  private static final String TEXTS = "data: {held-out-share: 0.3, classes: [c, a, b]}";

  enum Kind {
    LANGUAGE_MODEL(
        DataKind.CONVERSATIONS,
        Method.LOCAL_STEPS,
        Objective.LANGUAGE_MODEL,
        STEPS + "model: {from: tiny}, data: {held-out-share: 0.3}"),
    BALANCED_ROUNDS(
        DataKind.CONVERSATIONS,
        Method.BALANCED_ROUNDS,
        Objective.LANGUAGE_MODEL,
        "rounds: 2, schedule: {min-steps: 2}, model: {from: tiny}, data: {held-out-share: 0.3}"),
    SOLVED_HEAD(
        DataKind.TEXTS,
        Method.SOLVED_HEAD,
        Objective.CLASSIFICATION,
        "model: {from: tiny, tuning: {kind: head-only}}, " + TEXTS),
    TRAINED_HEAD(
        DataKind.TEXTS,
        Method.LOCAL_STEPS,
        Objective.CLASSIFICATION,
        "rounds: 2, local: {steps: 3, batch-size: 4, head: trained}, model: {from: tiny}, "
            + TEXTS),
    TAGGER(
        DataKind.TAGGED_TEXTS,
        Method.LOCAL_STEPS,
        Objective.TOKEN_CLASSIFICATION,
        STEPS + "model: {from: tiny}, data: {held-out-share: 0.3, entities: [PER]}"),
    LABEL_SETS(
        DataKind.TEXTS_WITH_LABEL_SETS,
        Method.SOLVED_HEAD,
        Objective.MULTI_LABEL,
        "model: {from: tiny, tuning: {kind: head-only}}, objective: multi-label, data: {held-out-share: 0.3, classes: [a, b, c, d]}"),
    IMAGES(
        DataKind.IMAGES_FROM_SCRATCH,
        Method.LOCAL_STEPS,
        Objective.CLASSIFICATION,
        "rounds: 2, local: {learning-rate: 0.0005, steps: 3, batch-size: 4}, "
            + "model: {preset: logistic-regression}, data: {held-out-share: 0.3, image: {width: 20, height: 24, channels: 1}, label: {classes: [c, a, b]}}"),
    NETWORK(
        DataKind.ROWS_WITH_NUMBERS,
        Method.LOCAL_STEPS,
        Objective.REGRESSION,
        STEPS
            + "keep: best, model: {preset: mlp}, data: {"
            + TABLE
            + "label: {name: label, mean: 100, deviation: 60}}"),
    TABLE_MODEL(
        DataKind.ROWS,
        Method.POOLED_TABLE,
        Objective.CLASSIFICATION,
        "model: {preset: logistic-regression}, data: {" + CLASSES + "}"),
    VALIDATION(
        DataKind.ROWS,
        Method.LOCAL_STEPS,
        Objective.CLASSIFICATION,
        "rounds: 1, model: {preset: mlp}, data: {" + CLASSES + "}"),
    ANALYSIS(
        DataKind.ROWS_WITH_NUMBERS,
        Method.ANALYSIS,
        Objective.ANALYSIS,
        "analysis: {method: linear, outcome: label, covariates: [x]}"),
    TREES(
        DataKind.ROWS,
        Method.ANALYSIS,
        Objective.ANALYSIS,
        "analysis: {method: trees, outcome: {name: label, values: [a, b, c]}, covariates: [x], trees: {count: 1, max-depth: 1}}"),
    COMPARISON(
        DataKind.ROWS,
        Method.LOCAL_STEPS,
        Objective.COMPARISON,
        "rounds: 1, model: {preset: mlp}, data: {" + CLASSES + "}"),
    STATISTICS(
        DataKind.ROWS,
        Method.LOCAL_STEPS,
        Objective.STATISTICS,
        "objective: statistics, data: {columns: [x]}");

    final DataKind data;
    final Method method;
    final Objective objective;
    final String keys;

    Kind(DataKind data, Method method, Objective objective, String keys) {
      this.data = data;
      this.method = method;
      this.objective = objective;
      this.keys = keys;
    }
  }

  /**
   * Fields that hold nothing of a site's records but their number, their loss and the main score.
   */
  private static final Set<String> HARMLESS =
      fields(
          """
          Hello protocol_versions software site_name capabilities home_id evidence
          Evidence entries receipts
          SignedStatement body signature certificate
          Heartbeat sequence answer
          Refusal code reason
          TaskKey run_id round attempt kind
          TaskAnswer key accepted refused
          TaskAccepted lacking_model_chunks site_key conversations
          ConversationFit withheld
          TaskRefused reason
          TaskProgress key stage done total
          UploadOffer key update weight metrics context site_key
          MetricsEntry key value
          ChunkManifest total_bytes chunk_bytes chunk_digests
          UploadCommit key
          EvaluationReport key loss_total example_count whole_answers right_answers whole_calls right_calls main_score masked_scores
          MainScore measure value
          MaskedScores site_key upload
          OpenAnswer key set_digest agreement pads lacking refusal for_good
          LogRequest run_id from_sequence receipt_rounds
          ModelRequest run_id offset
          BaseRequest key lacking_chunks digest
          CheckAnswer id usable_rows missing_columns reason obstacle rough_examples lacking least_cell conversations
          Consent run_id verdict reason goes_on_without
          Catalogue datasets remarks limits reading
          ListedDataset name columns
          JobRemark job_digest verdict reason
          SiteLimits datasets
          DatasetLimits name max_rounds max_bytes jobs models unsolved_methods requires
          """);

  /** A site's scores by class, in a round's record. */
  private static final Pattern SITE_SCORES =
      Pattern.compile(
          "\"exampleCount\":\\d+,\"scores\":\\{[^}]*\"(majority|precision|meanRmse)\"|\"statistics\":\\{");

  /** The files that a coordinator makes of what it has received, beside the uploads themselves. */
  private static final Pattern DERIVED =
      Pattern.compile(
          "admin-token|view-token|page-key|lock|home\\.json|ledger\\.db.*|audit/.*|site-(limits|versions)/.*"
              + "|bases/.*|fallbacks/.*|histories/.*|imported/.*|runs/a/(rounds\\.jsonl|models/.*)");

  private final List<Wiretap> taps = new ArrayList<>();

  private static Set<String> fields(String table) {
    return table
        .lines()
        .map(line -> List.of(line.split(" ", -1)))
        .flatMap(words -> words.stream().skip(1).map(field -> words.getFirst() + "." + field))
        .collect(Collectors.toSet());
  }

  @Test
  void everyKindOfJobIsTried() {
    Set<Method> methods =
        EnumSet.of(Method.JOINT_STEPS, Method.NOISY_HEAD); // with a privacy key only
    // These report as a language model does, or through a trainer that no job file can name.
    Set<Objective> objectives =
        EnumSet.of(Objective.MASKED_LANGUAGE_MODEL, Objective.INFILLING, Objective.CUSTOM);
    for (Kind kind : Kind.values()) {
      methods.add(kind.method);
      objectives.add(kind.objective);
    }
    assertThat(methods).containsExactly(Method.values());
    assertThat(objectives).containsExactly(Objective.values());
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource
  void itLearnsNothingOfOneSiteThatRequiresSecureAggregation(Kind kind) throws Exception {
    federate(kind, "secure-aggregation", RECORDS, RECORDS, RECORDS);
    if (kind == Kind.STATISTICS) { // they have no masked form
      assertThat(submit(3)).contains("only with policy.statistics");
      assertThat(findings()).isEmpty();
      return;
    }
    submit(0);
    if (kind == Kind.COMPARISON) { // it consists of each site's main scores
      assertThat(json("job show a" + CONFIG).at("/modelComparison/rows").findValuesAsText("score"))
          .containsOnly("accuracy");
      assertThat(findings()).containsExactly("EvaluationReport.comparison_json");
      return;
    }
    JobSpec job = resolvedJob();
    assertThat(job.method()).isEqualTo(kind.method);
    assertThat(job.objective()).isEqualTo(kind.objective);
    if (kind.method != Method.ANALYSIS) {
      assertScoresRemain(kind);
    }
    assertThat(findings()).isEmpty();
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource
  void itLearnsMuchOfOneThatRequiresNothing(Kind kind) throws Exception {
    federate(kind, "nothing", RECORDS, RECORDS, RECORDS);
    submit(0);
    Set<String> found = findings();
    if (kind == Kind.STATISTICS) {
      assertThat(found).contains("EvaluationReport.statistics_json", "stored scores of one site");
    } else if (kind == Kind.COMPARISON) {
      assertThat(found).contains("EvaluationReport.comparison_json");
    } else if (kind != Kind.VALIDATION) {
      assertThat(found).contains("unmasked upload", "stored unmasked upload");
    }
    if (kind.objective == Objective.CLASSIFICATION) {
      assertThat(found).contains("EvaluationReport.answer_ranks", "stored scores of one site");
    }
  }

  /** The same weights and records give the same scores, whether or not they are masked. */
  @Tag("slow")
  @Test
  void theMaskedTotalIsThatOfTheClearReports() throws Exception {
    federate(Kind.VALIDATION, "nothing", RECORDS, 60, 80);
    submit(0);
    JsonNode clear = kept();
    change("job.yaml", "name: a,", "name: b, privacy: {masked: true, least-cell: 10},");
    submit(0);
    JsonNode masked =
        Json.MAPPER
            .readTree(directory.resolve("home/runs/b/rounds.jsonl").toFile())
            .path("heldOut");
    assertThat(clear.at("/scores/auc").isNumber()).isTrue();
    assertThat(masked.path("scores")).isEqualTo(clear.path("scores"));
    assertThat(masked.path("sites").findValues("scores")).allMatch(JsonNode::isNull);
  }

  @Tag("slow")
  @Test
  void aSiteWithFewRecordsGivesNoScoreAndTwoSitesNoTotal() throws Exception {
    federate(Kind.NETWORK, "secure-aggregation", RECORDS, RECORDS, 16);
    submit(0);
    assertThat(taps.getLast().messages()).filteredOn(Envelope::hasEvaluationReport).isEmpty();
    assertThat(kept().at("/sites/2/reason").asText()).contains("fewer than 10 validation records");
    assertThat(kept().at("/loss").asDouble()).isPositive();
    assertThat(kept().at("/scores").isObject()).isFalse();
    assertThat(findings()).isEmpty();
  }

  private void assertScoresRemain(Kind kind) throws IOException {
    JsonNode scored = kept();
    assertThat(scored.path("sites")).hasSize(3).allMatch(site -> site.path("loss").asDouble() > 0);
    if (kind.objective == Objective.LANGUAGE_MODEL) {
      assertThat(scored.at("/rightAnswers/total").asInt()).isGreaterThan(30);
      return;
    }
    assertThat(scored.at("/scores/examples")).isEqualTo(scored.path("exampleCount"));
    if (kind.objective == Objective.REGRESSION) {
      assertThat(run(0, "job show a" + CONFIG))
          .containsPattern("(?m)^east +\\d+ +[\\d.]+ +[\\d.]+ +-");
      double squares = 0;
      for (JsonNode site : scored.path("sites")) {
        squares +=
            Math.pow(site.at("/mainScore/rmse").asDouble(), 2) * site.path("exampleCount").asInt();
      }
      assertThat(scored.at("/scores/rmse").asDouble())
          .isCloseTo(Math.sqrt(squares / scored.path("exampleCount").asInt()), within(1e-6));
    } else {
      assertThat(scored.at("/scores/byClass")).isNotEmpty();
    }
  }

  /** Returns the evaluation of the job's model. */
  private JsonNode kept() throws IOException {
    JsonNode shown = json("job show a" + CONFIG);
    JsonNode found = null;
    for (JsonNode round : shown.findPath("history")) {
      found = round.path("modelDigest").equals(shown.findPath("modelDigest")) ? round : found;
    }
    assertThat(found).as(shown::toString).isNotNull();
    return found.path("heldOut");
  }

  private void federate(Kind kind, String requirement, int... records) throws Exception {
    Workspace here = new Workspace(directory);
    DataKind.RUNNING_TEXT.write(here); // for the base model
    here.write("job.yaml", "{name: a, seed: 7, round: {cohort: 3}, " + kind.keys + "}");
    here.write(
        "coordinator.yaml",
        "{listen: {host: 127.0.0.1, port: 0}, admin: {port: 0}, home: home, tls: {directory: pki}, spool: {keep: true}}");
    if (kind == Kind.VALIDATION || kind == Kind.COMPARISON) {
      importFirstModel();
    }
    if (kind == Kind.COMPARISON) {
      here.write("job.yaml", "{name: a, compare: [home/imported/first]}");
    }
    run(0, "certs init --dir ~pki");
    SITES.forEach(site -> run(0, "certs issue --dir ~pki --site " + site));
    serve();
    for (int i = 0; i < SITES.size(); i++) {
      String site = SITES.get(i);
      Path data =
          kind.data.write(here, "data/" + site, i * RECORDS, i * RECORDS + records[i], i * RECORDS);
      // An analysis needs one row for each person.
      String columns = kind.data.name().startsWith("ROWS") ? "" : kind.data.columns();
      Wiretap tap = new Wiretap(directory.resolve("pki"), site, coordinator.port());
      open.push(tap);
      taps.add(tap);
      Path file =
          here.write(
              site + ".yaml",
              """
              coordinator: {host: 127.0.0.1, port: %d}
              home: %s
              tls: {certificate: pki/sites/%2$s/site.pem, key: pki/sites/%2$s/site-key.pem, ca: pki/ca.pem}
              data: {path: '%s', %s}
              training: {threads: 1}
              policy: {require: %s}
              """
                  .formatted(tap.port(), site, data, columns, requirement));
      ClientAgent agent = ClientAgent.open(SiteConfig.read(file), AgentOptions.standard());
      open.push(agent);
      agent.start();
    }
    while (!taps.stream()
        .allMatch(tap -> tap.messages().stream().anyMatch(Envelope::hasCatalogue))) {
      run(0, "site list" + CONFIG); // polling, as a person does
    }
  }

  /** Turns the job into one that only evaluates a model. */
  private void importFirstModel() throws IOException {
    ModelConfig model = JobSpec.read(directory.resolve("job.yaml")).modelConfig();
    Files.createDirectories(directory.resolve("home/imported"));
    String digest =
        NewModelDirectory.write(
            directory.resolve("home/imported/first"),
            "first",
            0,
            model,
            InitialWeights.create(model.layout(), 1),
            Map.of());
    change(
        "job.yaml",
        "rounds: 1, model: \\{",
        "rounds: 0, model: {initial-weights: '" + digest + "', ");
  }

  private JobSpec resolvedJob() {
    return HomeLedger.read(directory.resolve("home"), ledger -> ledger.jobs().getFirst().spec());
  }

  private String submit(int exitCode) {
    return run(exitCode, "job submit --wait --job ~job.yaml" + CONFIG);
  }

  private Set<String> findings() throws IOException {
    Set<String> found = new TreeSet<>();
    Map<TaskKey, Integer> sitesInSum = new HashMap<>();
    Set<ByteString> masked = new HashSet<>();
    for (Wiretap tap : taps) {
      for (Envelope envelope : tap.messages()) {
        envelope.getAllFields().values().forEach(message -> inspect((Message) message, found));
        if (envelope.getEvaluationReport().hasMaskedScores()) {
          found.addAll(
              isMasked(envelope.getEvaluationReport().getMaskedScores().getUpload())
                  ? Set.of()
                  : Set.of("unmasked scores"));
        }
        envelope.getUploadOffer().getMetricsMap().keySet().stream()
            .filter(name -> !name.equals(JobSpec.TRAINING_METRICS.getFirst()))
            .forEach(found::add);
      }
      tap.uploads()
          .forEach((task, upload) -> {
            if (isMasked(upload)) {
              masked.add(upload);
              sitesInSum.merge(task, 1, Integer::sum);
            } else {
              found.add("unmasked upload");
            }
          });
    }
    if (sitesInSum.values().stream().anyMatch(sites -> sites < 3)) {
      found.add("sum of fewer than three sites");
    }
    inspectHome(masked, found);
    return found;
  }

  private static void inspect(Message message, Set<String> found) {
    Descriptor type = message.getDescriptorForType();
    for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
      String name = type.getName() + "." + field.getKey().getName();
      // A language model's only count is its main score: the tokens that it had right.
      boolean rightTokens =
          message instanceof EvaluationReport report
              && name.endsWith(".answer_counts")
              && report.getAnswerCountsCount() == 1;
      if (!HARMLESS.contains(name) && !rightTokens) {
        found.add(name);
      }
      for (Object value :
          field.getValue() instanceof List<?> all ? all : List.of(field.getValue())) {
        if (value instanceof Message inner) {
          inspect(inner, found);
        }
      }
    }
  }

  /**
   * A masked upload ends in the trailer for three members, and its values are not small numbers.
   */
  private static boolean isMasked(ByteString upload) {
    int bytes = upload.size() - MaskedRound.NONCE_BYTES - Ring.PACKED_BYTES;
    int values = bytes / MaskFormat.VALUE_BYTES;
    if (bytes <= 0 || bytes % MaskFormat.VALUE_BYTES != 0) {
      return false;
    }
    // Under a mask, one byte in 256 has each value. Floats repeat their exponents, and sums their
    // zeros.
    return IntStream.range(0, MaskFormat.VALUE_BYTES)
        .allMatch(place -> {
          int[] seen = new int[256];
          IntStream.range(0, values)
              .forEach(i -> seen[upload.byteAt(i * MaskFormat.VALUE_BYTES + place) & 0xff]++);
          return IntStream.of(seen).max().orElseThrow() <= 5 + values / 50;
        });
  }

  private void inspectHome(Set<ByteString> masked, Set<String> found) throws IOException {
    Path home = directory.resolve("home");
    coordinator.close();
    try (Stream<Path> all = Files.walk(home)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        byte[] bytes = Files.readAllBytes(file);
        String name = home.relativize(file).toString().replace('\\', '/');
        if (name.endsWith(".part")) {
          found.addAll(
              masked.contains(ByteString.copyFrom(bytes))
                  ? Set.of()
                  : Set.of("stored unmasked upload"));
        } else if (!DERIVED.matcher(name).matches()) {
          found.add("stored " + name);
        } else if (SITE_SCORES.matcher(new String(bytes, ISO_8859_1)).find()) {
          found.add("stored scores of one site");
        }
      }
    }
  }
}

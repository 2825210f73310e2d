package io.tributary.cli;

import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.data.Records;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.train.data.Dataset;
import io.tributary.client.train.data.Datasets;
import io.tributary.client.train.data.ScoringSet;
import io.tributary.client.train.data.Split;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.DraftedSettings;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.simulation.run.RunListener;
import io.tributary.simulation.run.RunOutcome;
import io.tributary.simulation.run.Scenario;
import io.tributary.simulation.run.ScenarioRun;
import io.tributary.simulation.virtual.ImageRecords;
import io.tributary.simulation.virtual.SimulatedRecords;
import io.tributary.simulation.virtual.SimulationOptions;
import io.tributary.simulation.virtual.TextRecords;
import io.tributary.training.Evaluation;
import io.tributary.training.TrainingEngine;
import io.tributary.training.scoring.Metric;
import io.tributary.training.scoring.ScoredExample;
import io.tributary.training.scoring.ScoredRecords;
import io.tributary.training.scoring.ScoringProgress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.aggregator.ArgumentsAccessor;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What every kind of data must do. A new kind needs only its entry in {@link DataKind}. */
@Tag("slow")
class DatasetContractTest {
  @TempDir Path directory;
  private Workspace here;
  private final List<String> warnings = new ArrayList<>();

  @BeforeEach
  void begin() {
    here = new Workspace(directory);
  }

  private SimulationOptions prepare(DataKind kind, Scenario scenario, String keys)
      throws IOException {
    return DataKind.prepare(
        scenario, kind.job(here, keys), directory.resolve("run"), warnings::add);
  }

  private static float[] firstWeights(JobSpec job) {
    return InitialWeights.create(job.modelConfig().layout(), job.seed());
  }

  /** Running text is dealt by paragraphs, which are its records only in a private job. */
  private static LongStream identities(DataKind kind, JobSpec job, SiteData data) {
    return Datasets.of(
            job,
            kind == DataKind.RUNNING_TEXT
                ? SiteTexts.ofParagraphs(((SiteTexts) data).texts().bytes())
                : data)
        .identities();
  }

  /** Only rows take noise, K must suit the classes, and single images are no sites. */
  private static boolean isRefused(DataKind kind, String partition) {
    boolean tenClasses = kind.name().endsWith("NUMBERS");
    return switch (partition) {
      case "noise:0.1" -> !kind.name().startsWith("ROWS") && kind != DataKind.IMAGES_FROM_SCRATCH;
      case "labels:2" -> tenClasses;
      case "labels:4" -> !tenClasses && kind != DataKind.TEXTS_WITH_LABEL_SETS;
      default -> partition.equals("by-file") && kind == DataKind.IMAGES_FROM_SCRATCH;
    };
  }

  @ParameterizedTest
  @EnumSource
  void everyPartitionGivesEachRecordToOneSiteWhichSplitsAndScoresIt(DataKind kind)
      throws IOException {
    kind.write(here);
    try (TrainingEngine engine = new TrainingEngine()) {
      for (String partition : DataKind.PARTITIONS) {
        if (isRefused(kind, partition)) {
          assertThatThrownBy(
                  () -> DataKind.sites(prepare(kind, kind.scenario(here, partition), "")),
                  partition)
              .isInstanceOf(UserErrorException.class)
              .hasMessageMatching("--(partition|sites) .*");
          continue;
        }
        SimulationOptions options = prepare(kind, kind.scenario(here, partition), "");
        JobSpec job = options.job();
        Collection<SiteData> sites = DataKind.sites(options).values();
        assertThat(sites).hasSize(DataKind.SITES);
        assertThat(sites.stream().flatMapToLong(site -> identities(kind, job, site)))
            .as(partition)
            .hasSize(DataKind.RECORDS)
            .doesNotHaveDuplicates();
        assertThat(sites.stream().flatMapToLong(site -> site.persons().distinct()))
            .as("the persons of each site by %s", partition)
            .doesNotHaveDuplicates();
        for (SiteData site : sites) {
          Dataset dataset = Datasets.atSite(job, site);
          Split split = dataset.split();
          ScoredRecords scored =
              dataset.validationSet().score(engine, firstWeights(job), ScoringProgress.SILENT);
          assertAgree(
              split.evaluate(engine, job, firstWeights(job), (done, total) -> {}, () -> {}),
              scored);
          if (kind != DataKind.RUNNING_TEXT) {
            assertThat(split.trainingCount())
                .isPositive()
                .isEven() // each person has two records
                .isEqualTo(dataset.count() - 2 * scored.records().size());
          }
        }
      }
    }
  }

  private static void assertAgree(Evaluation sums, ScoredRecords scored) {
    assertThat(scored.examples().mapToLong(ScoredExample::targets).sum())
        .isPositive()
        .isEqualTo(sums.targetCount());
    assertThat(scored.examples().mapToDouble(ScoredExample::loss).sum())
        .isCloseTo(sums.totalLoss(), within(1e-3 * sums.totalLoss()));
  }

  @ParameterizedTest
  @EnumSource
  void aPrivateSplitHasEachRecordOnceAndNoPersonOnBothSides(DataKind kind) throws IOException {
    kind.write(here);
    SimulationOptions options =
        prepare(kind, kind.scenario(here, "iid").sites(1), DataKind.PRIVATE);
    JobSpec job = options.job();
    Dataset dataset = Datasets.atSite(job, DataKind.sites(options).values().iterator().next());
    try (TrainingEngine engine = new TrainingEngine()) {
      Records.Split split = dataset.privateData(engine).records().split(new byte[32], job);
      ScoringSet validation = dataset.usable(split.heldOut());
      List<SiteData> sides =
          Stream.of(dataset.usable(split.training()), validation)
              .map(side ->
                  dataset.select(IntStream.of(ScoringSet.flat(side.records())).sorted().toArray()))
              .toList();
      assertThat(sides.stream().flatMapToLong(side -> Datasets.of(job, side).identities()))
          .hasSize(DataKind.RECORDS)
          .doesNotHaveDuplicates();
      assertThat(sides.stream().flatMapToLong(side -> side.persons().distinct()))
          .hasSize(kind == DataKind.RUNNING_TEXT ? 0 : DataKind.RECORDS / 2)
          .doesNotHaveDuplicates();
      assertAgree(
          validation.evaluate(engine, firstWeights(job), ScoringProgress.SILENT),
          validation.score(engine, firstWeights(job), ScoringProgress.SILENT));
    }
  }

  @ParameterizedTest
  @EnumSource
  void aRunIsComparedAndTestedAsEvaluateScoresIt(DataKind kind) throws IOException {
    kind.write(here);
    Path test = kind.write(here, "test/new", 200, 220, 100);
    RunOutcome outcome =
        new ScenarioRun(
                kind.scenario(here, "quantity:0.5").test(test).compare(true),
                kind.job(here, "evaluate: {on: test}"),
                RunListener.SILENT)
            .run(directory.resolve("run"), 1);
    assertThat(outcome.comparison().alone()).hasSize(DataKind.SITES);
    JsonNode scores =
        here.json(
            "evaluate --model ~run --config ~reading.yaml --data ~test/" + test.getFileName());
    assertThat(outcome.result().finalLoss())
        .isCloseTo(scores.get(Metric.LOSS.key()).asDouble(), within(1e-3));
  }

  private List<String> overlap(DataKind kind, int firstRecord, int firstPerson) throws IOException {
    warnings.clear();
    Path test = kind.write(here, "test/new", firstRecord, firstRecord + 20, firstPerson);
    prepare(kind, kind.scenario(here, "iid").test(test), "");
    return warnings.stream().filter(warning -> warning.contains("may be too good")).toList();
  }

  @ParameterizedTest
  @EnumSource
  void aTestSetIsComparedWithTheSitesByRecordsAndByPersons(DataKind kind) throws IOException {
    kind.write(here);
    assertThat(overlap(kind, 200, 100)).isEmpty();
    assertThat(overlap(kind, 108, 100))
        .singleElement()
        .asString()
        .contains("12 of its 20 ", "also in the sites' data");
    if (kind != DataKind.RUNNING_TEXT) {
      assertThat(overlap(kind, 200, 57))
          .singleElement()
          .asString()
          .contains("6 of its 20 ", "of persons whom the sites have too");
      assertThat(overlap(kind, 108, 57))
          .singleElement()
          .asString()
          .contains("12 of its 20 ", "6 of its 20 ");
    }
  }

  @Test
  void aTestTableNeedsNoColumnOfPersons() throws IOException {
    DataKind kind = DataKind.ROWS;
    kind.write(here);
    Path test = here.write("test.csv", "x,label\n0.5,a\n1.5,b\n");
    assertThat(
            prepare(kind, kind.scenario(here, "iid").test(test), "evaluate: {on: test}")
                .test()
                .records()
                .records())
        .hasSize(2);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "RUNNING_TEXT")
  void aSiteIsWarnedOfPersonsWhoAreAlsoInATableUnderAnotherBudget(DataKind kind)
      throws IOException {
    kind.write(here);
    Path own = kind.write(here, "own", 0, 120, 0);
    DataKind.ROWS.write(here, "other", 200, 220, 57);
    kind.job(here, DataKind.PRIVATE + ", dataset: own");
    String site =
        """
        coordinator: {host: localhost, port: 1}
        tls: {certificate: site.pem, key: site-key.pem, ca: ca.pem}
        home: home
        data: {path: other.csv, person: who}
        datasets: {own: {path: %s, %s, %s}}
        """;
    here.write(
        "apart.yaml",
        site.formatted(own.getFileName(), kind.columns(), "privacy: {epsilon: 10, delta: 1.0e-5}"));
    here.write("together.yaml", site.formatted(own.getFileName(), kind.columns(), ""));
    assertThat(here.run(3, "client data --config ~apart.yaml --job ~job.yaml"))
        .contains("3 of 60 persons are also in data, under another privacy budget");
    assertThat(here.run(0, "client data --config ~together.yaml --job ~job.yaml"))
        .doesNotContain("are also in");
  }

  @ParameterizedTest
  @EnumSource(names = {"IMAGES", "IMAGES_FROM_SCRATCH"})
  void copiesOfImagesUnderAnotherBudgetRuleAPrivateJobOut(DataKind kind) throws IOException {
    kind.write(here, "own/all", 0, 20, 0);
    kind.write(here, "other/all", 18, 24, 100);
    kind.job(here, DataKind.PRIVATE);
    here.write(
        "site.yaml",
        """
        coordinator: {host: localhost, port: 1}
        tls: {certificate: site.pem, key: site-key.pem, ca: ca.pem}
        home: home
        data: {path: own/all.csv, image: file, label: label}
        datasets: {other: {path: other/all.csv, image: file, label: label, privacy: {epsilon: 10, delta: 1.0e-5}}}
        """);
    for (String command : List.of("data", "explain")) {
      assertThat(here.run(3, "client " + command + " --config ~site.yaml --job ~job.yaml"))
          .contains("2 of 20 images are also in datasets.other");
    }
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "RUNNING_TEXT")
  void theCaveatOfEpsilonNamesWhatADraftTakesFromTheData(DataKind kind) throws IOException {
    kind.write(here);
    JobSpec job = prepare(kind, kind.scenario(here, "iid"), DataKind.PRIVATE).job();
    assertThat(DraftedSettings.caveat(DraftedSettings.of(job)).orElseThrow())
        .contains(
            switch (kind) {
              case ROWS -> "fill values; the classes";
              case ROWS_WITH_NUMBERS, TEXTS_WITH_NUMBERS, IMAGES_WITH_NUMBERS ->
                  "mean and deviation";
              case CONVERSATIONS -> "from the data: the context length";
              default -> "from the data: the classes";
            });
  }

  private static List<List<String>> labelsBySite(SimulationOptions options) {
    return DataKind.sites(options).values().stream()
        .map(site -> Datasets.of(options.job(), site))
        .map(site -> IntStream.range(0, site.count()).mapToObj(site::label).toList())
        .toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"dirichlet:0.1", "label-dirichlet:0.5", "shards:2", "labels:4"})
  void aTextRegressionGetsTheSitesOfATableWithTheSameLabels(String partition) throws IOException {
    List<List<List<String>>> dealt = new ArrayList<>();
    for (DataKind kind : List.of(DataKind.ROWS_WITH_NUMBERS, DataKind.TEXTS_WITH_NUMBERS)) {
      here = new Workspace(Files.createDirectory(directory.resolve(kind.name())));
      kind.write(here);
      dealt.add(labelsBySite(prepare(kind, kind.scenario(here, partition), "")));
    }
    assertThat(dealt.get(1)).isEqualTo(dealt.get(0));
  }

  /** Each row has three classes or sets of classes, and two ways to write each. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '/',
      quoteCharacter = '~',
      textBlock =
          """
          TEXTS_WITH_LABEL_SETS / 'a'   / 'a'   / 'a;b'      / 'b, A'     / 'c'   / 'c'
          TEXTS_WITH_LABEL_SETS / ['a'] / ['a'] / ['a', 'b'] / ['b', 'a'] / []    / []
          IMAGES                / a     / A     / b          / B          / c     / c
          """)
  void aPartitionDealsByTheJobsClassesHoweverTheyAreWrittenButABegunRunKeepsItsSites(
      ArgumentsAccessor row) throws IOException {
    DataKind kind = row.get(0, DataKind.class);
    kind.write(here);
    boolean images = kind == DataKind.IMAGES;
    String line = images ? "p%d,%1$d.bmp,%s\n" : "{'who': 'p%d', 'text': 'no %1$d', 'label': %s}\n";
    Path parts = Files.createDirectory(directory.resolve("parts"));
    for (int first : List.of(0, 30)) {
      StringBuilder lines = new StringBuilder(images ? "who,file,label\n" : "");
      for (int n = first; n < first + 30; n++) {
        lines.append(line.formatted(n, row.getString(1 + n % 6)).replace('\'', '"'));
        if (images) {
          ImageSites.draw(parts.resolve(n + ".bmp"), 7 * n);
        }
      }
      here.write("parts/" + first + (images ? ".csv" : ".jsonl"), lines.toString());
    }
    Scenario scenario = kind.scenario(here, "labels:1").data(parts);

    SimulationOptions today = prepare(kind, scenario, "");
    Dataset all = Datasets.of(today.job(), ((SimulatedRecords) today.data()).all());
    List<Long> records = all.identities().boxed().toList();
    assertThat(DataKind.sites(today).values())
        .map(site ->
            Datasets.of(today.job(), site)
                .identities()
                .mapToObj(record -> records.indexOf(record) % 6 / 2)
                .toList())
        .containsExactlyInAnyOrder(nCopies(20, 0), nCopies(20, 1), nCopies(20, 2));

    Scenario skewed = kind.scenario(here, "dirichlet:0.1").data(parts);
    SimulationOptions earlier =
        Kinds.with(
            prepare(kind, skewed, ""),
            "data",
            today.data() instanceof TextRecords texts
                ? new TextRecords(texts.parts(), false)
                : new ImageRecords(((ImageRecords) today.data()).parts()));
    assertThat(DataKind.begin(earlier).get("format").asInt()).isEqualTo(1);
    assertThat(labelsBySite(prepare(kind, skewed, ""))).isEqualTo(labelsBySite(earlier));
    assertThat(warnings).anyMatch(warning -> warning.contains("keeps its sites"));
  }

  /** {@link RecordedDataTest} shows that the sites of format 1 are those of the release. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aTextRegressionResumesWithTheSitesThatItBeganWith(int format) throws IOException {
    DataKind kind = DataKind.TEXTS_WITH_NUMBERS;
    kind.write(here);
    Scenario scenario = kind.scenario(here, "dirichlet:0.1");
    SimulationOptions today = prepare(kind, scenario, "");
    SimulationOptions begun =
        format == 2
            ? today
            : Kinds.with(
                today, "data", new TextRecords(((TextRecords) today.data()).parts(), false));
    assertThat(DataKind.begin(begun).get("format").asInt()).isEqualTo(format);

    RunOutcome resumed =
        new ScenarioRun(scenario, kind.job(here, ""), RunListener.SILENT).run(begun.out(), 1);

    assertThat(resumed.result().isCompleted()).isTrue();
    assertThat(labelsBySite(resumed.options())).isEqualTo(labelsBySite(begun));
    assertThat(resumed.warnings())
        .filteredOn(warning -> warning.contains("keeps its sites"))
        .hasSize(format == 1 ? 1 : 0);

    RunOutcome nextOfStudy =
        new ScenarioRun(scenario, kind.job(here, ""), RunListener.SILENT)
            .run(begun.out().resolveSibling("next.out"), 1);
    assertThat(labelsBySite(nextOfStudy.options())).isEqualTo(labelsBySite(begun));
  }
}

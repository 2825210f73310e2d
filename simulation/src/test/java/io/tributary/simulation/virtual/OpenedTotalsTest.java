package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.config.SitePolicy;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.algorithm.FoldInput;
import io.tributary.common.algorithm.UpdateSource;
import io.tributary.common.job.Requirement;
import io.tributary.common.program.PooledTableProgram;
import io.tributary.common.program.Stage;
import io.tributary.common.wire.Digest;
import io.tributary.coordinator.job.JobMasks;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.MaskRow;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Reads every total that a coordinator has opened from its home, and compares those of neighbouring
 * federations. Site d is the small one.
 */
@Tag("slow")
@Timeout(300)
class OpenedTotalsTest extends Consortium {
  private static final int LEAST_CELL = 10;

  /** The words before the rows of sums: three counts, three reals, and two classes. */
  private static final int START = 23;

  /** Age, creatinine, and the constant that counts the patients. */
  private static final int WIDTH = 3;

  private record Patient(int age, int creatinine, boolean died) {}

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Total(Stage.Kind kind, long[] words) {}

  enum Neighbour {
    ONE_PATIENT_FEWER,
    ONE_PATIENT_FEWER_AMONG_NEW_SURVIVORS,
    OTHER_CASES_AT_THE_SMALL_SITE,
    SITE_AWAY,
    SITE_LOST_HALFWAY
  }

  private final Map<String, List<Patient>> patients = new HashMap<>();
  private final Map<String, Stage> stages = new HashMap<>();
  private final Random random = new Random(4);
  private String keys = "round: {quorum: 3}, privacy: {masked: true, least-cell: 10},";
  private boolean strict;
  private boolean onlyDIsStrict;

  @BeforeEach
  void admitPatients() {
    deployed = true;
    Map.of("a", 40, "b", 35, "c", 30, "d", 1).entrySet().stream()
        .sorted(Map.Entry.comparingByKey())
        .forEach(site -> patients.put(site.getKey(), admitted(200, site.getValue())));
    passes =
        (site, message) -> {
          if (message.hasTaskOffer() && message.getTaskOffer().hasStage()) {
            var key = message.getTaskOffer().getKey();
            stages.put(key.getRunId() + key.getRound(), Stage.of(message.getTaskOffer()));
          }
          return true;
        };
  }

  private List<Patient> admitted(int count, int deaths) {
    return IntStream.range(0, count)
        .mapToObj(i -> new Patient(30 + random.nextInt(65), 40 + random.nextInt(120), i < deaths))
        .collect(Collectors.toCollection(ArrayList::new));
  }

  @Override
  SitePolicy policyOf(String site) {
    return SitePolicy.builder()
        .require(
            strict || (onlyDIsStrict && site.equals("d"))
                ? Requirement.SECURE_AGGREGATION
                : Requirement.NOTHING)
        .build();
  }

  @Override
  LocalTrainer trainer(String site) {
    String text =
        patients.get(site).stream()
            .map(each -> each.age + "," + each.creatinine + "," + (each.died ? "yes" : "no"))
            .collect(Collectors.joining("\n", "age,creatinine,died\n", "\n"));
    try {
      Path file = Files.writeString(directory.resolve(site + ".csv"), text);
      return new ModelTrainer(SiteData.read(DataSource.of(file.toString()), null));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void submit(String name, String sites) {
    if (core != null) {
      List.copyOf(clients.keySet()).forEach(this::start);
    }
    submit(
        JobFiles.fromYaml(
            """
            {name: %s, sites: [%s], %s
             model: {preset: logistic-regression}, data: {label: {name: died, classes: ['no', 'yes']},
             features: [{name: age, range: [0, 100]}, {name: creatinine, range: [0, 200]}]}}
            """
                .formatted(name, sites, keys),
            directory,
            "the job"),
        4);
  }

  private List<Total> opened(JobRow job) throws IOException {
    PooledTableProgram program = new PooledTableProgram(job.spec());
    List<Total> totals = new ArrayList<>();
    for (int round = 1; round <= program.maxSequence(); round++) {
      if (ledger.masks(job.runId(), round, MaskRow.Kind.OPENED).isEmpty()) {
        continue;
      }
      Path kept = CoordinatorHome.job(directory, job.name()).kept().resolve("" + round);
      List<FoldInput> uploads =
          ledger.uploads(job.runId(), round).stream()
              .filter(row -> row.state() == UploadRow.State.FOLDED)
              .map(row ->
                  new FoldInput(
                      UpdateSource.file(kept.resolve(row.site() + ".part")),
                      row.weight(),
                      Digest.fromHex(row.digest())))
              .toList();
      Stage stage = stages.get(job.runId() + round);
      Digest base = Digest.fromHex(ledger.models(job.runId()).get(round - 1).digest());
      long[] sums = JobMasks.sum(ledger, job, program.step(round, stage), base, uploads).sums();
      totals.add(new Total(stage.kind(), program.format().join(sums)));
    }
    return totals;
  }

  /** A census and the gradient after it give the sums of the dead, in units of the job's ranges. */
  private List<double[]> sumsOfTheDead() throws IOException {
    List<double[]> found = new ArrayList<>();
    for (JobRow job : ledger.jobs()) {
      List<Total> totals = opened(job);
      for (int i = 1; i < totals.size(); i++) {
        if (totals.get(i - 1).kind == Stage.Kind.CENSUS) {
          long[] census = totals.get(i - 1).words;
          long[] gradient = totals.get(i).words;
          int ofAll = START + (WIDTH - 1) * WIDTH;
          int slope = START + WIDTH;
          double risk = (gradient[slope + 2] + census[START - 1]) / (double) census[ofAll + 2];
          found.add(
              IntStream.range(0, WIDTH)
                  .mapToDouble(at -> (risk * census[ofAll + at] - gradient[slope + at]) / (1 << 20))
                  .toArray());
        }
      }
    }
    return found;
  }

  /** Returns the differences between two solves that are the sums of a few dead patients. */
  private List<double[]> smallDifferencesWith(Neighbour neighbour) throws IOException {
    submit("first", "a, b, c, d");
    if (neighbour == Neighbour.SITE_LOST_HALFWAY) {
      until(() -> ledger.models(row().runId()).size() > 6);
      leave("d");
    } else {
      completes("first");
      switch (neighbour) {
        case ONE_PATIENT_FEWER -> patients.get("a").remove(0);
        case ONE_PATIENT_FEWER_AMONG_NEW_SURVIVORS -> {
          patients.get("a").remove(0);
          patients.get("a").addAll(admitted(60, 0));
        }
        case OTHER_CASES_AT_THE_SMALL_SITE -> patients.put("d", admitted(200, 0));
        default -> {}
      }
      submit("second", neighbour == Neighbour.SITE_AWAY ? "a, b, c" : "a, b, c, d");
    }
    time.advance(900_000);
    List<double[]> sums = sumsOfTheDead();
    assertThat(sums).isNotEmpty();
    return sums.stream()
        .flatMap(one ->
            sums.stream()
                .map(other ->
                    IntStream.range(0, WIDTH).mapToDouble(i -> one[i] - other[i]).toArray()))
        .filter(apart ->
            DoubleStream.of(apart).anyMatch(sum -> Math.abs(sum) > 1e-3)
                && Math.abs(apart[2]) < LEAST_CELL - 0.5)
        .toList();
  }

  @ParameterizedTest
  @EnumSource
  void noTwoTotalsDifferByAFewPatientsIfTheSitesRequireMasks(Neighbour neighbour)
      throws IOException {
    strict = true;
    assertThat(smallDifferencesWith(neighbour)).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void otherwiseAPatientsRowShows(Neighbour neighbour) throws IOException {
    Patient gone = patients.get(neighbour.name().startsWith("ONE") ? "a" : "d").get(0);

    assertThat(smallDifferencesWith(neighbour))
        .map(apart -> List.of(Math.round(50 * (apart[0] + 1)), Math.round(100 * (apart[1] + 1))))
        .contains(List.of((long) gone.age, (long) gone.creatinine));
  }

  @Test
  void aLostSiteThatRequiresMasksIsAwaitedAndThenCounts() {
    onlyDIsStrict = true;
    submit("job", "a, b, c, d");
    until(() -> ledger.models(row().runId()).size() > 6);
    leave("d");
    time.advance(900_000);
    assertThat(shown("job").job().reason()).contains("d: ", "would show its own sums");

    start("d");
    completes("job");
    assertThat(trainedBy("job")).containsExactly("a", "b", "c", "d");
  }

  @Test
  void aDraftThatThePlanMasksCanBeRepeated() {
    strict = true;
    keys = "";
    for (String name : List.of("first", "again")) {
      submit(name, "a, b, c, d");
      completes(name);
      assertThat(row().spec().privacy().leastCell()).isEqualTo(LEAST_CELL);
    }
    assertThat(logged()).doesNotContain("differ");
  }

  private List<Total> totalsOfAFirstJob(String name) throws IOException {
    for (String site : patients.keySet()) {
      for (String memory : List.of("used-rows", "totals")) {
        Path used = directory.resolve(site).resolve(memory);
        if (Files.exists(used)) {
          Files.move(used, used.resolveSibling(memory + "-before-" + name));
        }
      }
    }
    submit(name, "a, b, c, d");
    completes(name);
    return opened(row());
  }

  @Test
  void noTotalFollowsTheSmallSiteAlone() throws IOException {
    strict = true;
    patients.put("d", admitted(200, 8));
    List<Total> first = totalsOfAFirstJob("first");
    Stream.of("a", "b", "c").forEach(site -> patients.put(site, admitted(260, 60)));
    List<Total> otherLargeSites = totalsOfAFirstJob("other-large-sites");
    patients.put("d", admitted(200, 2));
    List<Total> fewerCases = totalsOfAFirstJob("fewer-cases");

    for (int i = 0; i < 6; i++) {
      long[] words = first.get(i).words;
      for (int at = 0; at < words.length; at++) {
        if (words[at] == otherLargeSites.get(i).words[at]) {
          assertThat(fewerCases.get(i).words[at])
              .as("word %d of %s", at, first.get(i).kind)
              .isEqualTo(words[at]);
        }
      }
    }
  }
}

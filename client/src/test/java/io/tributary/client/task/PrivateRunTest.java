package io.tributary.client.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.tributary.client.config.Budgets;
import io.tributary.client.config.DatasetNames;
import io.tributary.client.config.SiteBudget;
import io.tributary.client.config.SiteDatasets;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.home.SiteHome;
import io.tributary.client.home.SpendFile;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.client.terms.PrivateTerms;
import io.tributary.client.train.PrivateData;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.privacy.NoisySum;
import io.tributary.common.program.Stage;
import io.tributary.common.tensor.Layout;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.TaskId;
import io.tributary.training.PrivateSteps;
import io.tributary.training.RecordModel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a site requires of a private run, and what it pays for a sample. */
@NullMarked
class PrivateRunTest {
  private static final String RUN = "visits.00000001";
  private static final SiteBudget BUDGET = new SiteBudget(8.0, 1e-5, false);

  private final Path home;
  private final DataSource rows;
  private SpendAccount account;

  PrivateRunTest(@TempDir Path directory) throws IOException {
    home = directory.resolve("home");
    Path file = directory.resolve("visits.csv");
    Files.writeString(
        file,
        IntStream.range(0, 600)
            .mapToObj(n -> "p%d,%d,%s\n".formatted(n / 2, n % 90, n % 3 == 0 ? "ill" : "well"))
            .collect(Collectors.joining("", "patient_id,age,state\n", "")));
    rows = DataSource.of(file.toString());
    var unused = SiteHome.open(home);
    account = restarted(home);
  }

  private static SpendAccount restarted(Path home) {
    return SpendAccount.open(home, Budgets.single(BUDGET), Clock.systemUTC());
  }

  private static JobSpec job(String classes, boolean patientIds) {
    return JobSpec.fromYaml(
        """
        name: visits
        rounds: 4
        round: {cohort: 1}
        model: {preset: mlp}
        local: {steps: 5, batch-size: 20, learning-rate: 0.1}
        privacy: {protect: record, epsilon: 3, delta: 1.0e-5}
        data: {patient-ids: %s, features: [{name: age, range: [0, 90]}], label: {name: state, classes: [%s]}}
        """
            .formatted(patientIds, classes));
  }

  private PrivateTerms terms(JobSpec job, DataSource source) {
    return account.terms(job, () -> new ModelTrainer(SiteData.read(source, null)).records(job));
  }

  private static TaskId round(int round) {
    return new TaskId(RUN, round, 1, TaskId.Kind.TRAIN);
  }

  private void admit(int round, PrivateTerms terms) throws IOException {
    boolean unused =
        account.admit(round(round), Digest.sha256(terms.job().toJson()), terms, () -> 0);
  }

  private byte[] draw(int round, PrivateTerms terms) throws IOException {
    admit(round, terms);
    return account.draw(round(round), account.noise(round(round), terms), terms.rate(), 5);
  }

  @Test
  void aJobOnPatientsNeedsTheSitesColumnOfPersons() throws IOException {
    JobSpec job = job("well, ill", true);
    PrivateTerms single = terms(job, rows);
    assertThatThrownBy(() -> account.check(null, 0, single))
        .hasMessageContaining("`person: COLUMN`");
    assertThatThrownBy(() -> admit(1, single)).hasMessageContaining("`person: COLUMN`");
    assertThat(account.statement().runs()).isEmpty();
    admit(1, terms(job, Kinds.with(rows, "person", "patient_id")));
  }

  @Test
  void aTrainerThatCannotTellTheSitesPersonsApartIsDeclined() {
    SiteDatasets.Entry named =
        new SiteDatasets.Entry(SitePolicy.DEFAULT, Kinds.with(rows, "person", "patient_id"), null);
    SiteDatasets datasets =
        Kinds.with(
            SiteDatasets.single(SitePolicy.DEFAULT),
            "by-name",
            Map.of(DatasetNames.DEFAULT, named));
    account = SpendAccount.open(home, new Budgets(BUDGET, datasets), Clock.systemUTC());
    PrivateTerms single = terms(job("well, ill", false), rows);
    assertThatThrownBy(() -> admit(1, single)).hasMessageContaining("does not read the column");
  }

  @Test
  void aSampleIsChargedWhenDrawnAndKeptUntilAnUpdateLeaves() throws IOException {
    PrivateTerms terms = terms(job("well, ill", false), rows);
    byte[] first = draw(1, terms);
    double drawn = account.statement().spent();
    assertThat(drawn).isPositive();

    account = restarted(home);
    assertThat(account.statement().spent()).isEqualTo(drawn);
    assertThat(draw(1, terms)).isEqualTo(first);
    double sigma = account.noise(round(1), terms);
    account.charge(SpendFile.Line.train(round(1), sigma, terms.rate(), 5, Digest.sha256(first)));
    assertThat(account.statement().spent()).isCloseTo(drawn, within(1e-9));

    byte[] second = draw(2, terms);
    assertThat(second).isNotEqualTo(first);
    assertThat(draw(3, terms)).as("after a round that was cancelled").isEqualTo(second);
    account.ended(RUN);
    assertThat(restarted(home).statement().spent()).isGreaterThan(drawn).isLessThan(3);
  }

  @Test
  void theSameSampleGetsNewNoiseAndItsProgressCountsNothing() {
    PrivateTerms terms = terms(job("well, ill", false), rows);
    CompletableFuture<Boolean> heard = new CompletableFuture<>();
    List<Long> counts = new CopyOnWriteArrayList<>();
    TaskControl control =
        new TaskControl() {
          @Override
          public void progress(long done, long total) {
            counts.addAll(List.of(done, total));
            heard.complete(true);
          }

          @Override
          public void checkNotCancelled() {
            assertThat(heard.join()).as("the clock reports while the work stands still").isTrue();
          }
        };
    float[] weights = InitialWeights.create(terms.job().modelConfig().layout(), 1);
    byte[] key = PrivateSteps.newKey();
    List<double[]> updates = new ArrayList<>();
    List<List<Integer>> samples = new ArrayList<>();
    for (byte[] each : List.of(key, key, PrivateSteps.newKey())) {
      samples.add(new ArrayList<>());
      updates.add(
          new PrivateWork(1, Stage.training(1), 1, 0)
              .train(noting(terms, samples.getLast()), weights, each, control));
    }
    assertThat(samples.get(1)).isNotEmpty().isEqualTo(samples.get(0)).isNotEqualTo(samples.get(2));
    assertThat(updates.get(1)).isNotEqualTo(updates.get(0));
    assertThat(counts).containsOnly(0L);
  }

  /** Returns terms whose model only notes the rows that are drawn. */
  private static PrivateTerms noting(PrivateTerms terms, List<Integer> drawn) {
    record Noting(Layout layout, List<Integer> drawn) implements RecordModel {
      @Override
      public float[] parameters() {
        return new float[layout.parameterCount()];
      }

      @Override
      public void addGradient(int row, RandomGenerator random, NoisySum sum) {
        drawn.add(row);
      }

      @Override
      public double loss(int row, RandomGenerator random) {
        return 0;
      }
    }
    PrivateData.Model model =
        (weights, work) -> work.accept(new Noting(terms.job().modelConfig().layout(), drawn));
    return new PrivateTerms(
        terms.job(),
        new PrivateData(terms.data().records(), List.of(), List::of, model),
        terms.split());
  }

  @Test
  void theReviewStatesTheEpsilonsWithoutSecretSamples() {
    String line =
        account.explain(terms(job("well, ill", false), rows)).stream()
            .filter(each -> each.contains("without sampling"))
            .findAny()
            .orElseThrow();
    double[] epsilons =
        Pattern.compile("\\d+\\.\\d+")
            .matcher(line)
            .results()
            .mapToDouble(found -> Double.parseDouble(found.group()))
            .toArray();
    assertThat(epsilons).hasSize(2).isSorted();
    assertThat(epsilons[0]).isGreaterThan(3);
  }

  @Test
  void theSiteKnowsOfAMisspeltClassBeforeAnyChargeAndStillTakesTheJob() throws IOException {
    account.check(RUN, 0, terms(job("well, ill", false), rows));
    assertThat(account.lackingClasses().warnings()).isEmpty();
    PrivateTerms misspelt = terms(job("well, il", false), rows);
    account.check(RUN, 0, misspelt);
    assertThat(account.lackingClasses().warnings())
        .singleElement()
        .asString()
        .contains(RUN, "ill=200");
    admit(1, misspelt);
    assertThat(account.statement().spent()).isZero();
    account.ended(RUN);
    assertThat(account.lackingClasses().warnings()).isEmpty();
  }
}

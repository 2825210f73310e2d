package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.images.SiteImages;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.client.task.DataFindings;
import io.tributary.client.train.data.Datasets;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.job.JobSpec;
import io.tributary.simulation.virtual.ImageRecords;
import io.tributary.simulation.virtual.Partition;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** DICOM's Patient ID keeps images together. Every four images in a row are of one patient. */
class PatientIdsTest {
  @TempDir Path directory;

  private static String byFours(int image) {
    return "MRN" + (77000 + image / 4);
  }

  private JobSpec job(long seed, String data, String more) {
    return JobFiles.fromYaml(
        "{name: a, seed: %d, rounds: 1, model: {from: '%s'}, data: {classes: [a, b]%s}%s}"
            .formatted(seed, ImageSites.DINOV2, data, more),
        directory,
        "the job");
  }

  private SiteData site(String name, int from, int to, IntFunction<String> ids) throws IOException {
    for (int n = from; n < to; n++) {
      int number = n;
      ImageSites.dicom(
          directory.resolve("%s/%s/%03d.dcm".formatted(name, n / 4 % 2 == 0 ? "a" : "b", n)),
          ids.apply(n),
          500,
          at -> number + at);
    }
    return SiteData.read(DataSource.of(directory.resolve(name).toString()), null);
  }

  private static Set<Long> heldOut(JobSpec job, SiteData data) {
    return ImageDataTest.identities(job, new ModelTrainer(null, data).examples(job).heldOut());
  }

  private static boolean splitsAPatient(SiteData data, Set<Long> some) {
    SiteImages images = data.images().orElseThrow();
    return IntStream.range(0, images.count())
        .anyMatch(n -> some.contains(images.identity(n)) != some.contains(images.identity(n & ~3)));
  }

  private static String warnings(JobSpec job, SiteData data) {
    return DataFindings.warnings(job, data).toString();
  }

  @Test
  void aNewJobKeepsAPatientOnOneSideAndAJobWithoutTheKeyIsWarned() throws IOException {
    SiteData data = site("all", 0, 80, PatientIdsTest::byFours);
    for (long seed = 0; seed < 5; seed++) {
      Set<Long> held = heldOut(job(seed, "", ""), data);
      assertThat(held).isNotEmpty();
      assertThat(splitsAPatient(data, held)).isFalse();
    }
    assertThat(warnings(job(0, "", ""), data)).doesNotContain("Patient ID");
    JobSpec earlier = job(0, ", patient-ids: false", "");
    assertThat(splitsAPatient(data, heldOut(earlier, data))).isTrue();
    assertThat(warnings(earlier, data))
        .contains("80 images have only 20 different Patient IDs")
        .doesNotContain("MRN");
  }

  @Test
  void oneIdInAllFilesIsNotBelieved() throws IOException {
    SiteData data = site("all", 0, 40, n -> "ANONYMOUS");
    JobSpec job = job(0, "", "");
    assertThat(heldOut(job, data)).isEqualTo(heldOut(job(0, ", patient-ids: false", ""), data));
    assertThat(warnings(job, data)).contains("one and the same Patient ID");
    assertThat(records(data).overlap(job, site("test", 40, 44, n -> "ANONYMOUS"))).isEmpty();
  }

  @Test
  void imagesWithoutAnIdAreCounted() throws IOException {
    assertThat(warnings(job(0, "", ""), site("all", 0, 40, n -> n < 8 ? "" : byFours(n))))
        .contains("8 of 40 images have no Patient ID");
  }

  private static ImageRecords records(SiteData data) {
    return new ImageRecords(new TreeMap<>(Map.of("", data.images().orElseThrow())));
  }

  @Test
  void aSimulationDealsWholePatientsAndFindsThemInATestSet() throws IOException {
    SiteData data = site("all", 0, 38, PatientIdsTest::byFours);
    JobSpec job = job(0, "", "");
    for (var site : records(data).deal(job, Partition.parse("iid"), 3, 1).values()) {
      Set<Long> own = new HashSet<>();
      Datasets.of(job, site.data().get()).identities().forEach(own::add);
      assertThat(own).isNotEmpty();
      assertThat(splitsAPatient(site("whole", 0, 32, PatientIdsTest::byFours), own)).isFalse();
    }
    SiteData test = site("test", 38, 48, PatientIdsTest::byFours);
    assertThat(records(data).overlap(job, test))
        .contains("2 of its 10 images are of persons whom the sites have too");
    assertThat(Datasets.of(job, test).testSet("it", warning -> {}).records()).hasSize(3);
  }

  private static void checkPrivately(JobSpec job, SiteData data) {
    SpendAccount account = SpendAccount.inMemory(new byte[32], null, Clock.systemUTC());
    account.check(null, 0, account.terms(job, () -> new ModelTrainer(null, data).records(job)));
  }

  @Test
  void aPrivateJobIsDeclinedForImagesWithIdsButWithoutAColumnOfPatients() throws IOException {
    JobSpec job = job(0, "", ", " + DataKind.PRIVATE);
    SiteData data = site("all", 0, 40, PatientIdsTest::byFours);
    assertThatThrownBy(() -> checkPrivately(job, data))
        .hasMessageContainingAll("a table with a column of patients", "`person: COLUMN`");
    checkPrivately(job, site("without", 0, 40, n -> ""));
  }

  @Test
  void aPrivateJobIsDeclinedForAFileOfSeveralFramesWithoutAnId() throws IOException {
    ImageSites.dicom(directory.resolve("all/a/series.dcm"), "", 500, 5, at -> at);
    SiteData data = site("all", 0, 40, n -> "");
    JobSpec fromScratch =
        JobSpec.fromYaml(
            "{name: a, %s, rounds: 1, data: {image: {width: 16, height: 16}, label: {classes: [a, b]}}, model: {preset: mlp}, local: {learning-rate: 1, batch-size: 1, steps: 1}, round: {cohort: 1}}"
                .formatted(DataKind.PRIVATE));
    assertThatThrownBy(() -> checkPrivately(fromScratch, data))
        .hasMessageContaining("`person: COLUMN`");
    assertThatThrownBy(() -> checkPrivately(job(0, "", ", " + DataKind.PRIVATE), data))
        .hasMessageContaining("`person: COLUMN`");
    checkPrivately(job(0, ", patient-ids: false", ", " + DataKind.PRIVATE), data);
  }

  @Test
  void aJobWithoutTheKeyProtectsSingleImagesAndSaysSo() throws IOException {
    SiteData data = site("all", 0, 40, PatientIdsTest::byFours);
    JobSpec job = job(0, ", patient-ids: false", ", " + DataKind.PRIVATE);
    checkPrivately(job, data);
    assertThat(new ModelTrainer(null, data).records(job).records().count()).isEqualTo(40);
    assertThat(warnings(job, data)).contains("DP-SGD protects and splits single images");
  }

  @Test
  void aNetworkFromScratchUsesTheIdsUnlessItsJobSaysNo() throws IOException {
    SiteData data = site("all", 0, 80, PatientIdsTest::byFours);
    String yaml =
        "{name: a, seed: %d, rounds: 1, data: {image: {width: 16, height: 16}, label: {classes: [a, b]}%s}, model: {preset: mlp}, local: {learning-rate: 1, batch-size: 1, steps: 1}, round: {cohort: 1}}";
    for (long seed = 0; seed < 5; seed++) {
      JobSpec job = JobSpec.fromYaml(yaml.formatted(seed, ""));
      assertThat(((SiteTable) data).examples(job, problem -> {}).heldOut().count() % 4).isZero();
      assertThat(Datasets.of(job, data).groups()).hasSize(20);
    }
    JobSpec secret =
        JobSpec.fromYaml(
            yaml.formatted(0, "").replace("name: a,", "name: a, " + DataKind.PRIVATE + ","));
    assertThatThrownBy(() -> checkPrivately(secret, data)).hasMessageContaining("`person: COLUMN`");
    checkPrivately(secret, site("without", 0, 40, n -> ""));
    assertThat(warnings(JobSpec.fromYaml(yaml.formatted(0, ", patient-ids: false")), data))
        .contains("set data.patient-ids: true");
  }
}

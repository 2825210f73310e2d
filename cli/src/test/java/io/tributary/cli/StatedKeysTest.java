package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.certs.CertificateAuthority;
import io.tributary.common.algorithm.LocalTraining.Head;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.coordinator.form.Draft;
import io.tributary.coordinator.form.Template;
import io.tributary.coordinator.views.BegunJobs;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Drafts, clones and their methods, through the commands and the page's forms. */
@Tag("slow")
@Timeout(300)
class StatedKeysTest {
  private static final String PRIVATE = "privacy: {protect: record, epsilon: 8, delta: 1.0e-5}\n";
  private static final String SET_PRIVATE =
      " --set privacy.protect=record --set privacy.epsilon=8 --set privacy.delta=1.0e-5";
  private static final String CONFIG = " --config ~coordinator.yaml";
  private static final String WEAKER =
      "trained and not fitted from sums, which is weaker at unequal sites, because the job sets local.head";
  private static final String NOISY =
      "method: a frozen base with a head that is fitted from noisy sums";

  private Workspace here;
  private String draft;

  @BeforeEach
  void draftAClassifier(@TempDir Path directory) throws IOException {
    here = new Workspace(directory);
    FineTuningDefaultsTest.writeEncoder(here);
    here.writeReviews("sites/film.csv", "film");
    here.writeReviews("sites/meal.csv", "meal");
    here.run(0, "job new --from ~sites --model ~m --name first --out ~job.yaml");
    draft = Files.readString(directory.resolve("job.yaml"));
  }

  private CoordinatorServer serve(String home) throws IOException {
    Path certs = here.directory().resolve("certs");
    CertificateAuthority.local(certs);
    here.write(
        "coordinator.yaml",
        "{home: '%s', tls: {directory: '%s'}}".formatted(here.directory().resolve(home), certs));
    return CoordinatorServer.start(CoordinatorConfig.local(certs, here.directory().resolve(home)));
  }

  private JobSpec read(String yaml) {
    return JobFiles.fromYaml(yaml, here.directory(), "the job");
  }

  @Test
  void aCloneAndThePagesCopyAreTheEditedFileThoughTheCheckpointIsGone() throws IOException {
    String edited = draft.replace("name: first", "name: second") + PRIVATE;
    JobSpec wanted = read(edited);
    here.write("private.yaml", edited);
    try (CoordinatorServer server = serve("home")) {
      assertThat(here.run(3, "job check --job ~private.yaml" + CONFIG)).contains(NOISY);
      here.run(0, "job submit --job ~job.yaml" + CONFIG);
      Files.delete(here.directory().resolve("m/config.json"));

      assertThat(here.run(0, "job clone first --name second" + SET_PRIVATE + CONFIG))
          .contains("fits the head on their vectors");
      assertThat(server.jobs().spec("second").join()).isEqualTo(wanted);
      assertThat(here.run(2, "job clone first --name odd --set model.heads=2" + CONFIG))
          .contains("model.heads");
      here.run(0, "job clone second --name third --unset privacy" + CONFIG);
      assertThat(server.jobs().spec("third").join().local())
          .isEqualTo(server.jobs().spec("first").join().local());
    }
    assertThat(here.run(0, "job show second" + CONFIG)).contains(NOISY);
    StatedJob stored =
        BegunJobs.named("first", AdminClient.orHome(here.directory().resolve("home")))
            .stated()
            .orElseThrow();
    String body = Draft.ofCopy(edited, stored, 2, Set.of()).resolved();
    assertThat(Submission.read(body.getBytes(StandardCharsets.UTF_8), "the copy").job())
        .isEqualTo(wanted);
  }

  @Test
  void aCloneFromTheHeadKeepsItsTensorsAndContinuesItsHeadOnOtherDataToo() throws IOException {
    here.run(0, "simulate --job ~job.yaml --data ~sites --rounds 1 --out ~run");
    try (CoordinatorServer server = serve("run/coordinator")) {
      here.run(0, "job clone first --name same --from-head" + CONFIG);
      JobSpec same = server.jobs().spec("same").join();
      assertThat(same.modelConfig()).isEqualTo(read(draft).modelConfig());
      assertThat(same.local()).isEqualTo(Kinds.with(read(draft).local(), "head", Head.CONTINUED));

      assertThat(
              here.run(0, "job clone first --name other --from-head --set dataset=next" + CONFIG))
          .doesNotContain("weaker", "because the job sets model.initial-weights");
      assertThat(server.jobs().spec("other").join().local()).isEqualTo(same.local());
      assertThat(here.run(0, "job clone same --name noisy" + SET_PRIVATE + CONFIG))
          .contains("fits the head")
          .doesNotContain("weaker", "keeps the defaults");
      assertThat(server.jobs().spec("noisy").join().local().batchSize()).isEqualTo(64);
    }
  }

  @Test
  void aSimulationAndItsReportNameAWeakerMethod() throws IOException {
    here.write("job.yaml", draft + PRIVATE + "local: {head: trained}");
    assertThat(here.run(0, "simulate --job ~job.yaml --data ~sites --rounds 1 --out ~run"))
        .contains(WEAKER);
    assertThat(here.directory().resolve("run/report.html")).content().contains(WEAKER);
  }

  @Test
  void thePageAndJobNewGiveTheSameJobWithAndWithoutPrivacy() throws IOException {
    String texts =
        "{name: first, model.from: m, data.classes: '%s'}"
            .formatted(String.join(", ", read(draft).data().classes()));
    assertSameJob(draft, "classifier", texts);

    here.write(
        "rows.csv",
        IntStream.range(0, 60)
            .mapToObj(row -> "abc".charAt(row % 3) + "," + (row % 4 == 0 ? "yes" : "no") + "\n")
            .collect(Collectors.joining("", "ward,ill\n", "")));
    here.run(0, "job new --from ~rows.csv --label ill --name first --sites 2 --out ~table.yaml");
    String table = Files.readString(here.directory().resolve("table.yaml"));
    assertSameJob(
        table,
        "predictor",
        "{name: first, data.label.name: ill, data.label.classes: 'no, yes', data.features: [{name: ward, levels: 'a, b, c, other', missing: other}]}");
    assertThat(read(table).keep()).isEqualTo(JobSpec.Keep.BEST);
    assertThat(read(table.replace("logistic-regression", "mlp")).local().learningRate())
        .isEqualTo(0.005);
  }

  private void assertSameJob(String drafted, String template, String typed) {
    assertThat(drafted).doesNotContain("rounds:", "local:", "keep:", "tuning:");
    ObjectNode values =
        ConfigReader.readYamlText(
            typed.getBytes(StandardCharsets.UTF_8), ObjectNode.class, "the form");
    for (Template each : Template.all(null)) {
      each.fields().stream()
          .filter(field ->
              each.id().equals(template) && field.value() != null && !values.has(field.key()))
          .forEach(field -> values.put(field.key(), field.value()));
    }
    String onPage = Draft.ofForm(template, values, 2, Set.of()).yaml();
    String inFile = drafted.replaceFirst("from: [^}]*", "from: m");
    assertThat(read(onPage)).isEqualTo(read(inFile));
    assertThat(read(onPage + PRIVATE)).isEqualTo(read(inFile + PRIVATE));
  }

  @Test
  void aClonesStatedCohortFollowsItsSites() throws IOException {
    here.write("job.yaml", draft + "sites: [a, b]\nround: {cohort: 2}");
    try (CoordinatorServer server = serve("home")) {
      here.run(0, "job submit --job ~job.yaml" + CONFIG);
      here.run(0, "job clone first --name more --set sites=[a,b,c]" + CONFIG);
      here.run(0, "job clone first --name some --set sites=[a,b,c] --set round.cohort=2" + CONFIG);
      assertThat(server.jobs().spec("more").join().round().cohort()).isEqualTo(3);
      assertThat(server.jobs().spec("some").join().round().cohort()).isEqualTo(2);
    }
  }

  @Test
  void aDraftTakesKeysAndIsNotWrittenWithAWrongOne() throws IOException {
    String command = "job new --from ~sites --model ~m --name first --out ~set.yaml";
    assertThat(here.run(2, command + " --set roundz=7")).contains("unknown key roundz");
    assertThat(here.run(2, command + " --set rounds=-1")).contains("rounds is -1");
    here.run(0, command + " --set rounds=7" + SET_PRIVATE);
    assertThat(JobFiles.read(here.directory().resolve("set.yaml")))
        .isEqualTo(read(draft + PRIVATE + "rounds: 7"));
  }

  @Test
  void onlyAModelWithWindowsIsExportedWithAWarningAboutPipelines() throws IOException {
    String simulate = "simulate --job ~job.yaml --data ~sites --rounds 1 --out ~";
    here.run(0, simulate + "windows");
    here.write(
        "job.yaml",
        "{name: first, model: {from: m, head: {window: 0}}, data: {classes: [bad, good]}}");
    here.run(0, simulate + "none");

    assertThat(here.run(3, simulate + "windows")).contains("window");
    assertThat(here.run(0, "model export --model ~none --format peft --out ~a"))
        .doesNotContain("pipeline");
    assertThat(here.run(0, "model export --model ~windows --format peft --out ~b"))
        .contains("pipeline");
  }

  @Test
  void deletingAContinuedJobDeletesItsBase() throws IOException {
    here.run(0, "simulate --job ~job.yaml --data ~sites --rounds 1 --out ~run");
    here.write("next.yaml", "{name: next, model: {from: run}}");
    Path bases = here.directory().resolve("home/bases");
    try (CoordinatorServer server = serve("home")) {
      here.run(0, "job submit --job ~next.yaml" + CONFIG);
      assertThat(bases.toFile().list()).hasSize(1);
      server.jobs().stop("next").join();
      here.run(0, "job delete next" + CONFIG);
      assertThat(bases).isEmptyDirectory();
    }
  }
}

package io.tributary.lab.archives;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.ClientAgent;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.coordinator.results.JobView;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Today's build ends the jobs and simulations that were killed under each release. */
@Tag("slow")
@Timeout(300)
class ResumedArchivesTest {
  /** The job under 0.4.0's rule for prose, which today's build cannot continue unchanged. */
  static final String PROSE = "half-prose";

  @TempDir Path directory;

  static List<Archive> all() throws IOException {
    return Archive.of("scratch", "tuning", "tables");
  }

  static List<Archive> scratch() throws IOException {
    return Archive.of("scratch");
  }

  static List<Archive> tuning() throws IOException {
    return Archive.of("tuning");
  }

  static List<Archive> tables() throws IOException {
    return Archive.of("tables");
  }

  /** The first two releases have no {@code model.from}. */
  static List<Archive> withBases() throws IOException {
    return tuning().stream().filter(each -> !each.commit().matches("b11c14c|b3dad301")).toList();
  }

  static List<Archive> withProse() {
    return List.of(new Archive("faa16011", "tuning"), new Archive("6c9dd12d1", "tuning"));
  }

  /** Runs the unfinished jobs to their end, and checks that every log only grew and verifies. */
  private static void resume(StoredFiles files) throws Exception {
    List<ClientAgent> sites = new ArrayList<>();
    Map<String, JsonNode> logs = new LinkedHashMap<>();
    try (CoordinatorServer coordinator = files.serve()) {
      List<JobView> jobs =
          coordinator.jobs().list().get().stream()
              .filter(job -> job.job().startsWith("half") && !job.job().equals(PROSE))
              .toList();
      assertThat(jobs).isNotEmpty();
      for (JobView job : jobs) {
        assertThat(job.round()).isLessThan(job.rounds());
        logs.put(job.job(), files.ask("log show " + job.job() + " --config coordinator.yaml"));
      }
      for (String name : files.sites()) {
        ClientAgent site = files.site(name, coordinator.port());
        sites.add(site);
        site.start();
      }
      for (JobView job : jobs) {
        JobSummary end = coordinator.jobs().ended(job.job()).get();
        assertThat(end.outcome()).as(end.reason()).isEqualTo("completed");
        assertThat(end.rounds()).isEqualTo(job.rounds());
      }
    } finally {
      sites.forEach(ClientAgent::close);
    }
    for (Map.Entry<String, JsonNode> log : logs.entrySet()) {
      JsonNode after = files.ask("log show " + log.getKey() + " --config coordinator.yaml");
      assertThat(after.findValuesAsText("jobDigest"))
          .isNotEmpty()
          .isEqualTo(log.getValue().findValuesAsText("jobDigest"));
      assertThat(after.get("entries")).containsAll(log.getValue().get("entries"));
      files.run(0, "log verify " + log.getKey() + " --config coordinator.yaml");
    }
    for (String site : files.sites()) {
      files.run(0, "client receipts verify --config " + site + ".yaml");
      files.run(0, "audit verify --config " + site + ".yaml");
    }
    files.run(0, "audit verify --config coordinator.yaml");
  }

  /** Another learning rate, schedule or aggregation rule would end at another loss. */
  private static void assertSameEnd(StoredFiles files, String run, JsonNode then)
      throws IOException {
    List<JsonNode> rounds = files.rounds(run);
    JsonNode now = rounds.get(rounds.size() - 1);
    assertThat(now.get("round")).as(run).isEqualTo(then.get("round"));
    assertThat(trainingLosses(now))
        .as(run)
        .hasSize(2)
        .containsExactly(trainingLosses(then), within(1e-3));
  }

  /** The validation loss would not do, because a site that is busy with another job gives none. */
  private static double[] trainingLosses(JsonNode round) {
    return round.required("sites").findValues("metrics").stream()
        .map(all ->
            all.has("training-loss")
                ? all.get("training-loss")
                : all.required("training-loss-nats-per-token"))
        .mapToDouble(JsonNode::asDouble)
        .sorted()
        .toArray();
  }

  @ParameterizedTest
  @MethodSource("scratch")
  void aJobGoesOnWithItsFileAndTheSameCertificates(Archive archive) throws Exception {
    StoredFiles files = archive.unpack(directory);
    files.run(0, "certs issue --dir pki --site east");
    try (CoordinatorServer coordinator = files.serve()) {
      coordinator.jobs().submitOrGoOn(JobFiles.read(directory.resolve("half.yaml"))).get();
    }
    resume(files);
  }

  @ParameterizedTest
  @MethodSource("tuning")
  void fineTuningJobsEndAsUnderTheRelease(Archive archive) throws Exception {
    StoredFiles files = archive.unpack(directory);
    resume(files);
    Map<String, JsonNode> endings = files.answers("endings.tsv");
    endings.keySet().removeIf(job -> job.startsWith("simulate") || job.equals(PROSE));
    assertThat(endings).isNotEmpty();
    for (Map.Entry<String, JsonNode> ending : endings.entrySet()) {
      assertSameEnd(files, "home/runs/" + ending.getKey(), ending.getValue());
    }
  }

  /** North's steward approved the job under the release, and nobody approves it here. */
  @ParameterizedTest
  @MethodSource("tables")
  void aPrivateMaskedJobKeepsItsApprovalAndSpendsTheRestOfItsEpsilon(Archive archive)
      throws Exception {
    StoredFiles files = archive.unpack(directory);
    String budget = "client budget --config north.yaml";
    JsonNode before = files.ask(budget);
    resume(files);
    JsonNode after = files.ask(budget);
    assertThat(after.at("/runs/0")).isEqualTo(before.at("/runs/0"));
    assertThat(after.get("spent").asDouble())
        .isGreaterThan(before.get("spent").asDouble())
        .isLessThanOrEqualTo(before.get("withRunsUnderWay").asDouble() + 1e-9);
  }

  @ParameterizedTest
  @MethodSource("scratch")
  void aSimulationGoesOnButNotWithAnotherJob(Archive archive) throws Exception {
    StoredFiles files = archive.unpack(directory);
    JsonNode first = files.rounds("half-simulated").get(0);
    String command = "simulate --job half.yaml --data texts --sites 4 --out half-simulated";
    assertThat(files.ask(command).get("rounds").asInt()).isEqualTo(20);
    assertThat(files.rounds("half-simulated").get(0).get("wallSeconds"))
        .isNotNull()
        .isEqualTo(first.get("wallSeconds"));
    files.change("half.yaml", "rounds: 20", "rounds: 20\naggregation: {max-share: 0.4}");
    assertThat(files.run(3, command)).contains("max-share is 0.4");
  }

  @ParameterizedTest
  @MethodSource("withBases")
  void fineTuningSimulationsEndAsUnderTheRelease(Archive archive) throws Exception {
    StoredFiles files = archive.unpack(directory);
    if (files.has("half-pinned.yaml")) {
      files.change("half-pinned.yaml", "defaults: .*\n", ""); // as the changelog tells users
    }
    Map<String, JsonNode> endings = files.answers("endings.tsv");
    endings.keySet().removeIf(what -> !what.startsWith("simulate") || what.contains(PROSE));
    assertThat(endings).isNotEmpty();
    for (Map.Entry<String, JsonNode> ending : endings.entrySet()) {
      String out = ending.getKey().substring(ending.getKey().lastIndexOf(' ') + 1);
      List<JsonNode> before = files.rounds(out);
      assertThat(before.size()).isLessThanOrEqualTo(ending.getValue().get("round").asInt());
      files.run(0, ending.getKey());
      assertThat(files.rounds(out).get(0).get("startedAt"))
          .isNotNull()
          .isEqualTo(before.get(0).get("startedAt"));
      assertSameEnd(files, out, ending.getValue());
    }
  }

  @ParameterizedTest
  @MethodSource("withProse")
  void aJobUnderTheRuleForProseIsStoppedAndKeepsItsModelsAndLog(Archive archive) throws Exception {
    StoredFiles files = archive.unpack(directory);
    try (CoordinatorServer coordinator = files.serve()) {
      JobView job = coordinator.jobs().show(PROSE).get().job();
      assertThat(job.state()).isEqualTo("stopped");
      assertThat(job.reason()).contains("job clone", "--from-head");
    }
    Map<String, JsonNode> answers = files.answers("answers.tsv");
    String log = "log verify " + PROSE + " --config coordinator.yaml";
    assertThat(Facts.lost(log, requireNonNull(answers.get(log)), files.ask(log))).isEmpty();
    String model = "model show --model home/runs/" + PROSE + "/models";
    assertThat(files.ask(model).requiredAt("/summary/digest"))
        .isEqualTo(requireNonNull(answers.get(model)).at("/summary/digest"));
  }
}

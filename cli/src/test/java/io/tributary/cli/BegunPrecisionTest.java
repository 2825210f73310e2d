package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.common.config.Kinds;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.store.Json;
import io.tributary.training.backend.cpu.Processor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A job that has begun keeps its precision, at a site and in a simulation. */
@Timeout(300)
@Tag("slow")
class BegunPrecisionTest extends ExampleFederation {
  private static final String SUBMIT = "job submit --job ~job.yaml --config ~coordinator.yaml";
  private static final String SIMULATE = "simulate --job ~job.yaml --data ~sites --out ~";

  @BeforeEach
  void writeSiteAndJob() throws IOException {
    federate("pictures");
    ImageSites.folders(directory.resolve("sites/north"), 0, 20);
    ImageSites.folders(directory.resolve("sites/south"), 20, 32);
    change("south.yaml", "data: ", "training: {threads: 1, precision: auto}\ndata: sites/");
    change("north.yaml", "data: ", "training: {threads: 1, precision: auto}\ndata: sites/");
    Files.writeString(
        directory.resolve("job.yaml"),
        """
        {name: a, seed: 1, rounds: 2, round: {cohort: 2, quorum: 2}, local: {steps: 2},
         data: {classes: [dark, bright]}, model: {from: '%s', tuning: {kind: lora}}}
        """
            .formatted(ImageSites.DINOV2));
  }

  /** Stops all before north's first update has a receipt, and starts the coordinator. */
  private void interruptTheFirstRound() throws Exception {
    CompletableFuture<Boolean> trained = new CompletableFuture<>();
    CompletableFuture<Boolean> released = new CompletableFuture<>();
    CrashPoint hold =
        moment -> {
          if (moment == CrashMoment.UPDATE_TRAINED) {
            trained.complete(true);
            released.join();
          }
        };
    change("north.yaml", "port: \\d+", "port: " + coordinator.port());
    ClientAgent agent =
        ClientAgent.open(site(), Kinds.with(AgentOptions.standard(), "crash", hold));
    open.push(agent);
    open.push(() -> released.complete(true));
    agent.start();
    start("south");
    run(0, SUBMIT);
    trained.get();
    coordinator.close();
    closeAll();
    serve();
  }

  private void startSitesIn(String precision) throws IOException {
    for (String site : List.of("north", "south")) {
      change(site + ".yaml", "precision: auto", "precision: " + precision);
      start(site);
    }
  }

  private SiteConfig site() {
    return SiteConfig.read(directory.resolve("north.yaml"));
  }

  private String simulatedIn(String precision) throws IOException {
    return json(SIMULATE + precision + " --precision " + precision).get("modelDigest").asText();
  }

  private String modelOf(String job) throws Exception {
    return coordinator.jobs().ended(job).get().modelDigest();
  }

  private String modelOfANewJob() throws Exception {
    change("job.yaml", "name: a", "name: b");
    run(0, SUBMIT);
    return modelOf("b");
  }

  @Test
  void aChangeOfTheSitesFileHoldsOnlyForNewJobs() throws Exception {
    interruptTheFirstRound();
    startSitesIn("bfloat16");

    assertThat(modelOf("a")).isEqualTo(simulatedIn("auto"));
    assertThat(modelOfANewJob()).isEqualTo(simulatedIn("bfloat16")).isNotEqualTo(modelOf("a"));
  }

  @Test
  void aSiteThatIsUpgradedBeforeItsFirstReceiptTakesInt8OnlyForNewJobs() throws Exception {
    interruptTheFirstRound();
    Path kept = site().homePath().resolve("precision");
    assertThat(kept).hasContent("* auto");
    Files.delete(kept); // older programs wrote none
    startSitesIn("int8");

    assertThat(modelOf("a")).isEqualTo(simulatedIn("float32"));
    assertThat(modelOfANewJob()).isEqualTo(simulatedIn("int8"));
    assertThat(kept).content().matches("\\* int8\na\\.\\S+ auto_without_int8\n");
  }

  @Test
  void aSimulationSaysWhatItComputedIn() throws IOException {
    assertThat(run(0, SIMULATE + "narrow")).contains(", float32).").doesNotContain("int8");
    assertThat(run(0, SIMULATE + "asked --precision int8").contains("int8 and float32"))
        .isEqualTo(Processor.hasOneDnn());
  }

  @Test
  void aSimulationFromBeforeInt8GoesOnWithoutItAndSoDoesItsStudy() throws IOException {
    run(0, SIMULATE + "study/first.out");
    Path first = directory.resolve("study/first.out/simulation.json");
    ObjectNode older = Json.MAPPER.readValue(first.toFile(), ObjectNode.class);
    older.remove("--precision");
    Files.writeString(first, older.toString());

    run(0, SIMULATE + "study/first.out");
    run(0, SIMULATE + "study/second.out");

    assertThat(run(3, SIMULATE + "study/first.out --precision int8"))
        .contains("--precision is int8 but was absent");
    assertThat(directory.resolve("study/second.out/simulation.json")).hasContent(older.toString());
  }
}

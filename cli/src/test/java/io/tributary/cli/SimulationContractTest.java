package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.NormRules;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.SqliteLedger;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A simulation predicts the real run. Each case drafts a job, simulates it on the files of three
 * unequal sites, and runs it at real sites that joined with those files. Everything has its
 * default, except that a real site trains on one thread, as a simulated one does. A job states only
 * what a tiny model or a short test needs.
 */
@NullMarked
@Timeout(120)
class SimulationContractTest extends ExampleFederation {
  private static final String CONFIG = " --config ~coordinator.yaml";
  private static final String PRIVATE =
      " --set privacy.protect=record --set privacy.epsilon=8 --set privacy.delta=0.00001";

  @Test
  void aDraftedTableJobGivesTheSameModelBothWays() throws Exception {
    everyDraftedJobGivesTheSameModelBothWays(SiteFiles.TABLE, "--label sick");
  }

  @ParameterizedTest
  @Tag("slow")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          TABLE         | --label cost
          TABLE         | --label sick --set privacy.masked=true
          TABLE         | --label sick --analysis trees --set analysis.trees.count=1
          TABLE         | --label sick --analysis logistic
          TABLE         | --label cost --analysis linear
          TABLE         | --label visits --analysis poisson
          TABLE         | --label sick --analysis cox
          TABLE         | --label sick --analysis kaplan-meier
          TABLE         | --analysis table-one
          RARE_VALUES   | --label sick
          RARE_CLASS    | --label sick
          RARE_VALUES   | --label sick --from ~sites/east.csv
          RARE_VALUES   | --label sick --from ~sites/east.csv --analysis trees --sites 3 --set analysis.trees.count=1
          DIALECTS      | --label sick
          EXTRA_COLUMN  | --label sick --from ~sites/north.csv
          TABLE_FORMATS | --label sick --from ~sites/north.csv --analysis logistic --sites 3
          TEXT_DIALECTS | --model ~encoder --from ~sites/east.jsonl
          TEXT_FOLDERS  | --model ~encoder
          LABEL_SETS    | --model ~encoder
          ENTITIES      | --model ~encoder
          TEXT_NUMBERS  | --model ~encoder --from ~sites/east.csv --label target
          PAIRS         | --model ~encoder
          IMAGES        | --model src/test/resources/vision/dinov2
          LISTED_IMAGES | --model src/test/resources/vision/dinov2
          CONVERSATIONS | --model ~decoder --set model.context-length=128
          PROSE         | --model ~decoder
          """)
  void everyDraftedJobGivesTheSameModelBothWays(SiteFiles files, String options) throws Exception {
    join(files);
    runBothWays("a", options);
    assertSameModel("a");
  }

  @Test
  @Tag("slow")
  @Tag("heavy")
  @Timeout(600)
  void theDefaultNumberOfTreesGivesTheSameModelBothWays() throws Exception {
    everyDraftedJobGivesTheSameModelBothWays(SiteFiles.TABLE, "--label sick --analysis trees");
  }

  @Test
  @Tag("slow")
  void aTextClassifierAndItsContinuationAreTheSameBothWays() throws Exception {
    everyDraftedJobGivesTheSameModelBothWays(SiteFiles.TEXTS, "--model ~encoder");
    run(0, "job fetch a --out ~first" + CONFIG);
    change("sites/east.csv", "poor,bad", "dull,dull");
    runBothWays("b", "--model ~first");

    assertThat(AdminClient.orHome(real()).spec("b").model().initialWeights()).isNotNull();
    assertThat(model(real(), "b").description().classes()).contains("dull");
    assertSameModel("b");
  }

  @ParameterizedTest
  @Tag("slow")
  @CsvSource({"TABLE, --label sick", "TEXTS, --model ~encoder"})
  void aPrivateJobHasTheSamePlanBothWays(SiteFiles files, String options) throws Exception {
    join(files);
    runBothWays("a", options + PRIVATE);

    assertThat(plan(simulated("a"))).isEqualTo(plan(real()));
  }

  private static String plan(Path home) {
    return ConfigReader.toYaml(AdminClient.orHome(home).spec("a"));
  }

  /** Each case has its own federation, because a site remembers which sums it has released. */
  private void join(SiteFiles files) throws Exception {
    Workspace here = new Workspace(directory);
    run(0, "certs init --dir ~pki");
    here.write(
        "coordinator.yaml",
        "{home: home, admin: {port: 0}, listen: {host: 127.0.0.1, port: 0}, tls: {directory: pki}}");
    serve();
    for (String site : SiteFiles.SITES) {
      String invitation =
          run(
                  0,
                  "certs invite --dir ~pki --site %s --address 127.0.0.1:%d"
                      .formatted(site, coordinator.port()))
              .lines()
              .filter(line -> line.startsWith("tributary://"))
              .findFirst()
              .orElseThrow();
      run(
          0,
          "client join %s --data %s --dir ~%s --threads 1 --proxy none --no-start"
              .formatted(invitation, files.write(here, site), site));
      ClientAgent agent =
          ClientAgent.open(
              SiteConfig.read(directory.resolve(site + "/client.yaml")), AgentOptions.standard());
      open.push(agent);
      agent.start();
    }
  }

  private void runBothWays(String job, String options) throws Exception {
    if (options.contains("~encoder")) {
      writeEncoder(directory.resolve("encoder"));
    } else if (options.contains("~decoder")) {
      TinyChatModel.write(directory.resolve("decoder"), TinyChatModel.TEMPLATE);
    }
    String from = options.contains("--from") ? "" : " --from ~sites";
    run(0, "job new --name %1$s --out ~%1$s.yaml ".formatted(job) + options + from);
    assertThat(run(0, "simulate --job ~%1$s.yaml --data ~sites --out ~%1$s".formatted(job)))
        .doesNotContain("would not read");
    while (coordinator.presence().get().sites().size() < SiteFiles.SITES.size()) {
      Thread.onSpinWait(); // the sites have usually connected during the simulation
    }
    run(0, "job submit --job ~" + job + ".yaml" + CONFIG);
    JobSummary summary = coordinator.jobs().ended(job).get();
    assertThat(summary.isCompleted()).as(summary.reason()).isTrue();

    assertThat(sites(simulated(job), job)).isNotEmpty().isEqualTo(sites(real(), job));
  }

  private void assertSameModel(String job) {
    assertThat(model(simulated(job), job).description().digest())
        .isEqualTo(model(real(), job).description().digest());
  }

  private Path simulated(String job) {
    return directory.resolve(job + "/coordinator");
  }

  private Path real() {
    return directory.resolve("home");
  }

  private static ModelDirectory model(Path home, String job) {
    return CoordinatorHome.job(home, job).modelDirectory();
  }

  private static Set<SiteName> sites(Path home, String job) {
    try (Ledger ledger = SqliteLedger.readOnly(CoordinatorHome.ledger(home))) {
      return Set.copyOf(ledger.contributors(ledger.jobNamed(job).orElseThrow().runId()));
    }
  }

  private static void writeEncoder(Path into) throws IOException {
    TransformerConfig config =
        new TransformerConfig(256, 8, 1, 2, 8, 512)
            .edit()
            .stack(Stack.ENCODER)
            .norm(NormRules.Kind.LAYER_NORM, NormRules.Place.AFTER)
            .feedForward(FeedForwardRules.of(FeedForwardRules.Kind.GELU_ERF))
            .head(HeadRules.languageModel(HeadRules.Kind.MASKED_LM, true))
            .build();
    ModelExport.plan("tiny", config, ModelExport.Format.SAFETENSORS, WeightType.F32, into)
        .write(InitialWeights.create(config.layout(), 1), into);
  }
}

package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.predict.AskedModel;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.history.Histories;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.model.ModelDirectory;
import io.tributary.simulation.run.RunListener;
import io.tributary.simulation.run.ScenarioRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(300)
class DeployedFolderTest extends ExampleFederation {
  private void train(DataKind kind) throws IOException {
    Workspace here = new Workspace(directory);
    kind.write(here);
    new ScenarioRun(kind.scenario(here, "iid"), kind.job(here, ""), RunListener.SILENT)
        .run(directory.resolve("run"), 1);
  }

  private Path newData(DataKind kind) throws IOException {
    return kind.write(new Workspace(directory), "new", 200, 204, 100);
  }

  /** Checks the folder of a model, and returns what the export has printed. */
  private String deploy(String model, String data) throws IOException {
    Path folder = Files.createTempDirectory(directory, "deployed");
    String said = run(0, "model export --format tributary --model ~" + model + " --out " + folder);
    assertThat(run(0, "predict --model " + folder + " --data " + data))
        .isEqualTo(run(0, "predict --model ~" + model + " --data " + data));

    AskedModel original = AskedModel.at(ModelDirectory.at(directory.resolve(model)).path());
    assertThat(AskedModel.at(folder).history())
        .isEqualTo(original.history().map(ModelHistory::withoutSiteNames));
    boolean hasBase = original.description().config().base() != null;
    Path usual = Files.createDirectory(folder.resolveSibling(folder.getFileName() + "-usual"));
    assertThat(Files.getPosixFilePermissions(folder))
        .isEqualTo(Files.getPosixFilePermissions(usual));
    var byUmask = Files.getPosixFilePermissions(Files.createFile(usual.resolve("file")));
    try (Stream<Path> files = Files.list(folder)) {
      assertThat(files)
          .hasSize(hasBase ? 4 : 3)
          .allSatisfy(file -> {
            assertThat(file.getFileName().toString())
                .matches("(model|tributary_history).json|[0-9a-f]{64}.(f32|base)");
            assertThat(Files.isSymbolicLink(file)).isFalse();
            assertThat(Files.getAttribute(file, "unix:nlink")).isEqualTo(1);
            assertThat(Files.getPosixFilePermissions(file)).isEqualTo(byUmask);
          });
    }
    return said;
  }

  @Test
  void aRegressionNamesItsSitesOnlyIfAsked() throws IOException {
    Workspace here = new Workspace(directory);
    here.write(
        "t.csv",
        IntStream.range(0, 60)
            .mapToObj(i -> "%s,%d,%d".formatted(i % 2 == 0 ? "aachen" : "bonn", i, i % 7))
            .collect(Collectors.joining("\n", "site,x,y\n", "\n")));
    for (boolean effects : new boolean[] {false, true}) {
      here.write(
          "job.yaml",
          "{name: a, round: {cohort: 2}, analysis: {method: linear, outcome: y, covariates: [x], sites: [aachen, bonn], site-effects: %s}}"
              .formatted(effects));
      run(0, "simulate --job ~job.yaml --data ~t.csv --site-column site --out ~" + effects);
    }
    deploy("false", "~t.csv");
    String export = "model export --format tributary --model ";
    run(0, export + "~false --out ~plain");
    float[] state = AskedModel.at(directory.resolve("plain")).weights().get();
    assertThat(AnalysisState.of(state).header().toString()).doesNotContain("aachen");
    assertThat(run(0, "model show --model ~plain")).contains("site-2").doesNotContain("bonn");

    assertThat(run(2, export + "~true --out ~named")).contains("add --name-sites");
    run(0, export + "~true --out ~named --name-sites");
    assertThat(run(0, "model show --model ~named")).contains("site=bonn");
  }

  @ParameterizedTest
  @Tag("slow")
  @Tag("heavy")
  @EnumSource(
      names = {"ROWS", "TEXTS", "TAGGED_TEXTS", "CONVERSATIONS", "IMAGES", "IMAGES_FROM_SCRATCH"})
  void everyKindOfModelAnswersAsItsOriginal(DataKind kind) throws IOException {
    train(kind);
    deploy("run", newData(kind) + " --config ~reading.yaml");
  }

  @Test
  @Tag("slow")
  void theThresholdStaysAlsoThroughAnExportForHuggingFace() throws IOException {
    train(DataKind.TEXTS_WITH_LABEL_SETS);
    String data = newData(DataKind.TEXTS_WITH_LABEL_SETS).toString();
    ModelDirectory model = ModelDirectory.at(directory.resolve("run"));
    new HistoryFile(
            model.description().digest(),
            Histories.of(model).withEachJob(job -> job.withThreshold(0.125)))
        .writeInto(model.path());
    deploy("run", data);
    run(0, "model export --model ~run --format safetensors --out ~whole");
    assertThat(AskedModel.at(directory.resolve("whole")).threshold()).hasValue(0.125);
    deploy("whole", data);
  }

  @Test
  @Tag("slow")
  void treesAnswerAsTheirOriginalAndTellOfTheNamesInThem() throws Exception {
    DataKind.ROWS.write(new Workspace(directory), "all", 0, 300, 0);
    Files.writeString(
        directory.resolve("job.yaml"),
        "{name: a, analysis: {method: trees, outcome: {name: label, values: [a, b, c]}, covariates: [x], trees: {count: 2}}, round: {cohort: 1}}");
    run(0, "simulate --job ~job.yaml --data ~all.csv --sites 1 --out ~run");
    deploy("run", "~all.csv");

    Process export =
        new ProcessBuilder(
                "sh",
                "-c",
                "umask 077; exec \"$@\" model export --format tributary --model run --out closed",
                "sh",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName())
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    String said = export.inputReader().readAllAsString();
    assertThat(export.waitFor()).as(said).isZero();
    try (Stream<Path> files = Files.walk(directory.resolve("closed"))) {
      assertThat(files)
          .as("they follow the umask")
          .allSatisfy(file ->
              assertThat(Files.getPosixFilePermissions(file))
                  .doesNotContain(PosixFilePermission.GROUP_READ, PosixFilePermission.OTHERS_READ));
    }
  }

  @Test
  @Tag("slow")
  @Tag("heavy")
  void onlyASiteDeploysAPersonalModel() throws Exception {
    federate("patients");
    start("north", "south");
    change("job.yaml", "rounds: 15", "rounds: 2");
    change(
        "job.yaml",
        "preset: logistic-regression",
        "preset: logistic-regression, personal: ['*.bias']");
    String shared = train().modelDirectory();
    deploy(
        directory.relativize(finished.get("north").take()).toString(),
        "~north.csv --config ~north.yaml");
    assertThat(run(2, "model export --format tributary --out ~out --model " + shared))
        .contains("finished/");
    assertThat(run(0, "model export --format onnx --out ~out --model " + shared))
        .contains("untrained");
  }
}

package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.NormRules;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerConfig;
import io.tributary.simulation.LoopbackPort;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Each release, built from git history, in one federation with today's build. */
@Tag("slow")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class UpgradeIT {
  @TempDir Path directory;

  static Stream<Release> first() throws IOException {
    return Release.all().stream().limit(1);
  }

  static Stream<Release> latest() throws IOException {
    List<Release> all = Release.all();
    return Stream.of(all.get(all.size() - 1));
  }

  static List<Release> between() throws IOException {
    List<Release> all = Release.all();
    return all.subList(1, all.size() - 1);
  }

  @ParameterizedTest
  @MethodSource("latest")
  void bothVersionsTrainTogetherAndTodaysTakesOverInTheMiddleOfAJob(Release release)
      throws Exception {
    succeeds("mixed", release, directory);
  }

  /** It has neither stewards nor tables. */
  @ParameterizedTest
  @MethodSource("first")
  @Tag("heavy")
  void soDoesTheFirstRelease(Release release) throws Exception {
    succeeds("mixed", release, directory);
  }

  @ParameterizedTest
  @MethodSource("latest")
  void aStewardIsAskedByEitherVersionAndTablesGiveTheSameModel(Release release) throws Exception {
    succeeds("steward", release, directory);
  }

  @ParameterizedTest
  @MethodSource("between")
  @Tag("heavy")
  void soDoTheReleasesBetweenTheFirstAndTheLatest(Release release) throws Exception {
    succeeds("mixed", release, Files.createDirectory(directory.resolve("mixed")));
    succeeds("steward", release, Files.createDirectory(directory.resolve("steward")));
  }

  /** The first two releases do not fine-tune. */
  static Stream<Release> earlierReleasesThatFineTune() throws IOException {
    return between().stream().skip(1);
  }

  @ParameterizedTest
  @MethodSource("earlierReleasesThatFineTune")
  @Tag("heavy")
  void soDoesAFineTuningJobWithEarlierReleases(Release release) throws Exception {
    anUnchangedFineTuningJobRunsAtAnOlderSiteAndKeepsItsSimulation(release);
  }

  @ParameterizedTest
  @MethodSource("latest")
  void anUnchangedFineTuningJobRunsAtAnOlderSiteAndKeepsItsSimulation(Release release)
      throws Exception {
    TransformerConfig model =
        new TransformerConfig(256, 16, 1, 2, 24, 64)
            .edit()
            .stack(Stack.ENCODER)
            .norm(NormRules.Kind.LAYER_NORM, NormRules.Place.AFTER)
            .feedForward(FeedForwardRules.of(FeedForwardRules.Kind.GELU_ERF))
            .head(HeadRules.languageModel(HeadRules.Kind.MASKED_LM, true))
            .build();
    Path encoder = directory.resolve("encoder");
    ModelExport.plan("tiny", model, ModelExport.Format.SAFETENSORS, WeightType.F32, encoder)
        .write(InitialWeights.create(model.layout(), 1), encoder);
    Files.writeString(
        Files.createDirectory(encoder.resolve("1_Pooling")).resolve("config.json"),
        "{\"pooling_mode_mean_tokens\": true}");
    succeeds("defaults", release, directory);
  }

  private static void succeeds(String script, Release release, Path directory) throws Exception {
    assumeTrue(
        new ProcessBuilder("git", "cat-file", "-e", release.commit()).start().waitFor() == 0,
        "this checkout has no history");
    Path said = directory.resolve("said");
    Process process =
        new ProcessBuilder(
                "bash",
                "-ec",
                "old=$(\"$0/build\" $2); \"$0/$1\" \"$old\" \"$3/bin/tributary\" $4",
                Path.of("releases").toRealPath().toString(),
                script,
                release.commit(),
                System.getProperty("tributary.dist"),
                "" + LoopbackPort.free())
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(said.toFile())
            .start();
    try {
      assertThat(process.waitFor()).as("%s", Files.readString(said)).isZero();
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
    }
  }
}

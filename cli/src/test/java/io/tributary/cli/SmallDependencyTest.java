package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.AgentOptions;
import io.tributary.simulation.run.RunListener;
import io.tributary.simulation.run.ScenarioRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.BiFunction;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("slow")
@Timeout(300)
class SmallDependencyTest {
  private static BiFunction<Path, Object, String> small;
  @TempDir Path directory;

  @BeforeAll
  static void load() throws Exception {
    small = SmallClassPath.load();
  }

  private void assertSameAnswer(Object input) {
    String expected = new SmallClassPath().apply(directory.resolve("run"), input);
    assertThat(small.apply(directory.resolve("run"), input))
        .isEqualTo(expected)
        .doesNotContain("Unanswered");
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.MATCH_NONE, names = ".*_WITH_.*")
  void aSecondClassLoaderWithoutNd4jOrNettyGivesTheSameAnswer(DataKind kind) throws IOException {
    Workspace here = new Workspace(directory);
    kind.write(here);
    new ScenarioRun(kind.scenario(here, "iid"), kind.job(here, ""), RunListener.SILENT)
        .run(directory.resolve("run"), 1);
    assertSameAnswer(
        switch (kind) {
          case ROWS -> 7;
          case IMAGES, IMAGES_FROM_SCRATCH -> Files.readAllBytes(directory.resolve("sites/1.bmp"));
          default -> "Bob is 7";
        });
  }

  @Test
  void soDoesAHuggingFaceModelWithItsNativeTokenizer() throws IOException {
    TinyChatModel.write(directory.resolve("run"), null);
    assertSameAnswer("Hello");
  }

  @Test
  void soDoTrees() throws IOException {
    Workspace here = new Workspace(directory);
    here.write(
        "job.yaml",
        "{name: a, analysis: {method: trees, outcome: {name: label, values: [a, b, c]}, covariates: [x], trees: {count: 2}}, round: {cohort: 1}}");
    DataKind.ROWS.write(here, "all", 0, 300, 0);
    here.run(0, "simulate --job ~job.yaml --data ~all.csv --sites 1 --out ~run");
    assertSameAnswer(7);
  }

  @Test
  void aModelThatNeedsNd4jNamesTheDependency() throws IOException {
    DataKind.TEXTS.write(new Workspace(directory));
    assertThatThrownBy(() -> small.apply(directory.resolve("tiny"), "Hello"))
        .hasMessageEndingWith("depend on tributary-client");
  }

  @Test
  void aSiteNamesTheDependencyToo() throws ReflectiveOperationException {
    var standard =
        small
            .getClass()
            .getClassLoader()
            .loadClass(AgentOptions.class.getName())
            .getMethod("standard");
    assertThatThrownBy(() -> standard.invoke(null))
        .cause()
        .hasMessageStartingWith("a site needs the dependency tributary-client");
  }
}

package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.results.RunResult;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * A round's stored evaluation has numbers that would mislead: a loss that is mostly noise, a 0 in
 * place of a loss, a share that lacks some sites. {@link RunResult} and its package withhold them,
 * so whatever shows a score asks there.
 */
class RawScoresTest {
  private static final List<Class<?>> RAW =
      List.of(RoundRecord.HeldOut.class, RoundRecord.SiteLoss.class, RoundRecord.Privacy.class);

  /** The other classes that may read it, by their reason. */
  private static final Map<String, Set<String>> READERS =
      Map.of(
          "write it",
          Set.of("RoundRecord", "RoundHistory"),
          "decide by it how a job goes on, and which model it keeps",
          Set.of(
              "JobRunner",
              "RoundZero",
              "FrozenSites",
              "BestRound",
              "SiteBySite",
              "Divergence",
              "LossChange"),
          "put a part of it into words for RunResult",
          Set.of("AnswerShares", "PrivateResults"),
          "ask only which sites have answered, and for how many examples",
          Set.of("JobSites", "DataCoverage", "LateSites", "ReleaseReminders"),
          "copy it unchanged into JSON and CSV for programs, or average it over a study's seeds",
          Set.of("JobReporter", "Simulation", "RoundLine", "ScenarioRun", "Trials", "Score"));

  @Test
  void onlyRunResultReadsRawScoresForDisplay() {
    Stream<String> readers =
        new ClassFileImporter()
                .withImportOption(location ->
                    !location.contains("/test-classes/") && !location.contains("/test/"))
                .importPackages("io.tributary")
                .stream()
                .filter(type -> !type.getPackageName().equals(RunResult.class.getPackageName()))
                .filter(
                    type -> type.getAccessesFromSelf().stream().anyMatch(RawScoresTest::readsRaw))
                .map(RawScoresTest::outermost)
                .distinct();

    assertThat(readers)
        .as("the readers of raw scores: use RunResult, or add a reason to READERS")
        .containsExactlyInAnyOrderElementsOf(
            READERS.values().stream().flatMap(Set::stream).toList());
  }

  private static boolean readsRaw(JavaAccess<?> access) {
    JavaClass owner = access.getTargetOwner();
    return owner.isEquivalentTo(RoundRecord.class)
        ? access.getName().equals("heldOut")
        : RAW.stream().anyMatch(owner::isEquivalentTo) && !access.getName().equals("<init>");
  }

  private static String outermost(JavaClass type) {
    return type.getEnclosingClass().map(RawScoresTest::outermost).orElseGet(type::getSimpleName);
  }
}

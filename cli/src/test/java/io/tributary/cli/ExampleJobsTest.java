package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.SiteConfig;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ModelPresets;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.UnresolvedJob;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The jobs that come along are read as they are, with every check. */
class ExampleJobsTest {
  private static final Path JOBS = Path.of("..", "examples", "jobs");

  @Test
  void everyJobIsValid() throws IOException {
    List<Path> files;
    try (Stream<Path> listed = Files.list(JOBS)) {
      files = listed.sorted().toList();
    }
    assertThat(files).hasSizeGreaterThanOrEqualTo(3);
    for (Path file : files) {
      // A preset stands in for a model of the hub.
      JobSpec job =
          UnresolvedJob.of(Files.readAllBytes(file), file.toString())
              .map(named ->
                  named.resolved(
                      TransformerConfig.preset("llama-tiny")
                          .edit()
                          .base(new BaseModel("a", null, "0".repeat(64), 1, false, false))
                          .build(),
                      null,
                      () -> 2))
              .orElseGet(() -> JobSpec.read(file));
      assertThat(job.rounds()).as(file.toString()).isPositive();
    }
  }

  @Test
  void theIrisesAreLearnedByANetworkThatTheCoordinatorDoesNotKnow() {
    JobSpec job = JobSpec.read(JOBS.resolveSibling("iris").resolve("job.yaml"));
    assertThat(job.objective()).isEqualTo(Objective.CUSTOM);
    assertThat(job.model().config().layout().parameterCount()).isEqualTo(4 * 8 + 8 + 8 * 3 + 3);
  }

  @Test
  void theSitesOfTheIrisesRunSideBySideWithTheFilesThatCertsIssueWrites() {
    Path iris = JOBS.resolveSibling("iris").toAbsolutePath().normalize();
    for (String name : List.of("north", "south")) {
      SiteConfig site = SiteConfig.read(iris.resolve(name + ".yaml"));
      assertThat(site.tls()).isEqualTo(SiteConfig.Tls.in(iris.resolve("pki/sites/" + name)));
      assertThat(site.homePath()).isEqualTo(iris.resolve(name + "-home"));
    }
  }

  @Test
  void theSpelledOutLlamaIsThePreset() {
    assertThat(JobSpec.read(JOBS.resolve("llama-tiny.yaml")).model().config())
        .isEqualTo(ModelPresets.config("llama-tiny"));
  }

  @Test
  void theClassifierTrainsAdaptersAndHeadAlone() {
    JobSpec job = JobSpec.read(JOBS.resolve("classify.yaml"));
    assertThat(job.objective()).isEqualTo(Objective.CLASSIFICATION);
    assertThat(job.model().config().layout().trainableCount())
        .isEqualTo(6 * 4 * (384 + 1152) + 384 * 2 + 2);
  }
}

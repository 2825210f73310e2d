package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.config.SitePolicy;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.job.JobSpec;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.planning.PlanView;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A table's default job, of which the site d gives no exact sums. Only b has the ward eye. */
@Tag("slow")
class RefusedSumsTest extends Consortium {
  @BeforeEach
  void startSites() {
    deployed = true;
    enrolled = SITES.stream().limit(4).map(SiteName::new).collect(Collectors.toSet());
    policyOfD = SitePolicy.builder().statistics(false).build();
    startCoordinator();
    SITES.subList(0, 4).forEach(this::start);
    time.advance(1_000);
  }

  @Override
  LocalTrainer trainer(String site) {
    StringBuilder text = new StringBuilder("x,ward,y\n");
    for (int i = 0; i < 200; i++) {
      String ward = site.equals("b") && i < 60 ? "eye" : "main";
      text.append(
          "%d.%d,%s,%s\n"
              .formatted(i * 37 % 100, site.charAt(0) + i, ward, i % 3 == 0 ? "y" : "n"));
    }
    try {
      Path file = Files.writeString(directory.resolve(site + ".csv"), text);
      return new ModelTrainer(SiteData.read(DataSource.of(file.toString()), null));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private JobSpec job() {
    return JobFiles.fromYaml(
        """
        {name: job, model: {preset: logistic-regression}, data: {label: {name: y, classes: [n, y]},
         features: [{name: x, knots: [0, 100]}, {name: ward, values: [main, other], unseen: other}]}}
        """,
        directory,
        "the job");
  }

  private void assertRuns(JobSpec job, boolean solved, String... sites) {
    submit(job, 4);
    completes("job");
    assertThat(row().spec().method().solvesHead()).isEqualTo(solved);
    assertThat(row().spec().data().features().get(1).values()).contains("eye");
    assertThat(trainedBy("job")).containsExactly(sites);
  }

  @Test
  void aConnectedSiteMakesTheModelTrainedWithTheValuesThatSitesAdded() {
    assertRuns(job(), false, "a", "b", "c", "d");
    assertThat(notes("job"))
        .contains("in place of fitting it from sums, because of the policy of d");
  }

  @Test
  void soDoesOneThatHasNotToldItsNewLimitsYet() {
    SitePolicy refusing = policyOfD;
    policyOfD = SitePolicy.DEFAULT;
    start("d");
    time.advance(1_000);
    policyOfD = refusing;
    passes = (site, message) -> !message.hasCatalogue();
    start("d");

    assertRuns(job(), false, "a", "b", "c", "d");
  }

  @Test
  void thePlanOffersToSolveWithoutIt() throws Exception {
    PlanView plan = planOf(job());

    assertThat(plan.costs()).singleElement().asString().contains("the policy of d");
    assertThat(plan.alternatives())
        .map(PlanView.Alternative::action)
        .containsExactly("Go on without d");
    assertRuns(jobOf(plan.alternatives().get(0)), true, "a", "b", "c");
  }

  @Test
  void anAbsentSiteIsNamedAndChangesNothing() throws Exception {
    leave("d");
    startCoordinator();
    time.advance(1_000);

    assertThat(planOf(job()).away().get("d"))
        .contains("allows no exact sums of a table: set local.head: trained");
    assertRuns(job(), true, "a", "b", "c");
  }
}

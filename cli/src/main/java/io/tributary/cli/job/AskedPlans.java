package io.tributary.cli.job;

import com.fasterxml.jackson.databind.DeserializationFeature;
import io.tributary.common.stated.Submission;
import io.tributary.common.store.Json;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.planning.PlanView;
import org.jspecify.annotations.NullMarked;

/** Gets a job's plan from a coordinator. */
@NullMarked
final class AskedPlans {
  private AskedPlans() {}

  static PlanView of(Submission job, AdminClient coordinator, boolean asksStewards) {
    return Json.MAPPER
        .copy()
        .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES) // of a newer coordinator
        .convertValue(coordinator.plan(job.toJson(), asksStewards), PlanView.class);
  }
}

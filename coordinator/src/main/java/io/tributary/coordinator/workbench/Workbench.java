package io.tributary.coordinator.workbench;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.access.Role;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.http.Exchange;
import io.tributary.common.page.PageServer.Answer;
import io.tributary.common.page.Route;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.store.Json;
import io.tributary.coordinator.form.Draft;
import io.tributary.coordinator.form.Template;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The routes behind the page's forms. Whatever needs a hub, an engine or much memory is a task of a
 * worker process, so the coordinator stays small and outlives its failure.
 *
 * <pre>
 * browser ──POST──► route ──{@link Order}──► {@link Tasks} ──► {@link WorkerProcess}
 *    └──────GET /v1/tasks/ID: progress, then the result or a file
 * </pre>
 */
public final class Workbench implements AutoCloseable {
  private static final int USUAL_SITES = 2;

  private final Federation federation;
  private final Path home;
  private final Path root;
  private final Audit audit;
  private final Enrolments enrolments;
  private final Tasks tasks;
  private volatile boolean readsTexts;

  /** Of a coordinator with this home, this directory of certificates, and this root certificate. */
  public Workbench(
      Federation federation, Path home, Path authority, Path root, Audit audit, Clock clock)
      throws IOException {
    this.federation = federation;
    this.home = home;
    this.root = root;
    this.audit = audit;
    this.enrolments = new Enrolments(authority, federation::port, clock);
    this.tasks = new Tasks(home.resolve("page-tasks"));
  }

  /** Names how a worker is started, and whether it has the engines for texts. */
  public void delegateTo(Supplier<ProcessBuilder> worker, boolean withTextEngines) {
    readsTexts = withTextEngines;
    tasks.workBy(new WorkerProcess(worker));
  }

  /** Makes the URL of an ingress the usual address in invitations. */
  public void inviteTo(String url) {
    enrolments.inviteTo(url);
  }

  /** All that it answers. */
  public List<Route> routes() {
    List<Route> routes = new ArrayList<>(enrolments.routes());
    routes.addAll(tasks.routes());
    routes.add(
        Route.look(
            "/v1/templates",
            call -> Answer.of(200, Template.all(call.visitor().studies())),
            Role.OPERATOR));
    routes.add(
        Route.look("/v1/catalogue", call -> Answer.of(200, federation.columns()), Role.OPERATOR));
    routes.add(Route.query("/v1/drafts", this::check, Role.OPERATOR));
    routes.add(Route.action("/v1/drafts/resolve", this::resolve, Role.OPERATOR));
    routes.add(
        Route.look(
            "/v1/jobs/NAME/outputs",
            call -> Answer.of(200, outputs(federation.job(call.name()))),
            Role.OPERATOR,
            Role.AUDITOR));
    routes.add(
        Route.action("/v1/jobs/NAME/try", this::tryModel, Role.OPERATOR)
            .withPrivateReasons()
            .withBodyOf(Trial.MAX_IMAGE_BYTES / 3 * 4 + Exchange.MAX_BODY_BYTES));
    for (Product product : Product.values()) {
      routes.add(
          Route.action(
              "/v1/jobs/NAME/export/" + product, call -> export(call, product), product.roles()));
    }
    return routes;
  }

  /** Counts the sites that are away too, or a job would have no room for them when they return. */
  private int sites() {
    int known = Math.max(federation.connectedSites(), enrolments.expected());
    return known == 0 ? USUAL_SITES : known;
  }

  private Outputs outputs(Federation.Job job) {
    return tasks.hasWorker()
        ? Outputs.of(job, readsTexts)
        : new Outputs(List.of(), null, "Nothing here: " + Tasks.NO_WORKER + ".");
  }

  private Answer check(Route.Call call) throws IOException {
    JsonNode asked = json(call);
    Set<String> taken = federation.jobNames();
    if (asked.hasNonNull("stated")) {
      StatedJob original = StatedJob.fromJson(asked.get("stated").asText(), "the request");
      return Answer.of(200, Draft.ofCopy(asked.path("yaml").asText(), original, sites(), taken));
    }
    return Answer.of(
        200,
        asked.has("yaml")
            ? Draft.ofYaml(asked.path("yaml").asText(), taken)
            : Draft.ofForm(asked.path("template").asText(), asked.path("values"), sites(), taken));
  }

  private Answer resolve(Route.Call call) throws IOException {
    Draft draft =
        Draft.ofYaml(
            new String(call.body().readAllBytes(), StandardCharsets.UTF_8), federation.jobNames());
    if (!draft.problems().isEmpty()) {
      throw UserErrorException.usage(draft.problems().get(0).message());
    }
    audit.require(call.visitor().who(), "fetches", "model", draft.fetches());
    return tasks.start(
        call.visitor(), "resolve", new Order.Resolve(draft.yaml(), sites(), home.toString()));
  }

  private Answer export(Route.Call call, Product product) {
    Federation.Job job = federation.job(call.name());
    Outputs.Offer offer =
        Outputs.of(job, readsTexts).downloads().stream()
            .filter(each -> each.id() == product)
            .findFirst()
            .orElseThrow(() ->
                UserErrorException.refused(
                    "job %s is %s and has no %s to download"
                        .formatted(call.name(), job.state(), product)));
    return tasks.start(
        call.visitor(),
        call.name() + "-" + product,
        product.isReport()
            ? new Order.Report(
                call.name(), home.toString(), root.toString(), product == Product.TABLES)
            : new Order.Export(
                call.name() + "-" + product, Objects.requireNonNull(job.models()), offer.format()));
  }

  /** Deletes the exports of a job. Refuses while its model is being exported or tried. */
  public void releaseModel(String job) {
    Set<String> purposes = new HashSet<>(Set.of(job + "-try"));
    for (Product product : Product.values()) {
      purposes.add(job + "-" + product);
    }
    if (!tasks.discardAll(purposes)) {
      throw UserErrorException.refused(
          "somebody exports or tries job %s on the page, so nothing was deleted: try again when that has ended"
              .formatted(job));
    }
  }

  private Answer tryModel(Route.Call call) throws IOException {
    Federation.Job job = federation.job(call.name());
    Trial trial = Outputs.of(job, readsTexts).trial();
    if (trial == null) {
      throw UserErrorException.refused(
          "job %s is %s and has no model to try now".formatted(call.name(), job.state()));
    }
    return tasks.start(
        call.visitor(),
        call.name() + "-try",
        trial.order(
            Objects.requireNonNull(job.models()),
            trial.kind() == Trial.Kind.IMAGE ? upload(call) : json(call)));
  }

  /** The reader of configurations takes nothing so large. */
  private static JsonNode upload(Route.Call call) throws IOException {
    try {
      return Json.MAPPER.readTree(call.body());
    } catch (JsonProcessingException e) {
      throw UserErrorException.usage("the request is no JSON, or its image is too large", e);
    }
  }

  private static JsonNode json(Route.Call call) throws IOException {
    return ConfigReader.readJson(call.body().readAllBytes(), JsonNode.class, "the request");
  }

  @Override
  public void close() {
    tasks.close();
  }
}

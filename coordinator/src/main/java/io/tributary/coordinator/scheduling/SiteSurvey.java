package io.tributary.coordinator.scheduling;

import com.google.protobuf.ByteString;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.JobStudy;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.stated.Submission;
import io.tributary.common.time.Durations;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.SiteCheck;
import io.tributary.common.wire.v1.Catalogue;
import io.tributary.common.wire.v1.CheckAnswer;
import io.tributary.common.wire.v1.CheckRequest;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.SiteLimits;
import io.tributary.coordinator.job.Timer;
import io.tributary.coordinator.planning.Answers;
import io.tributary.coordinator.planning.Facts;
import io.tributary.coordinator.planning.Plan;
import io.tributary.coordinator.planning.Planner;
import io.tributary.coordinator.planning.SiteAnswer;
import io.tributary.coordinator.planning.Willingness;
import io.tributary.coordinator.sites.ConnectedSites;
import io.tributary.coordinator.sites.KeptBySite;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Gathers the {@link Facts} of a plan from the real sites. Confined to the owner's thread. */
final class SiteSurvey {
  /** How long sites have to say whether they could take part in a job. */
  static final long ANSWER_MILLIS = 7_000;

  private static final SiteAnswer SILENCE =
      new SiteAnswer(
          Willingness.SILENT,
          new SiteCheck(
              null,
              "no answer within "
                  + Durations.ofMillis(ANSWER_MILLIS)
                  + ": it may still be reading its data, ask again"));

  private record Poll(
      JobSpec job, Set<String> awaited, Answers answers, CompletableFuture<Answers> done) {}

  private final Membership membership;
  private final ConnectedSites connected;
  private final Timer timer;
  private final KeptBySite<SiteLimits> limits;
  private final Map<Long, Poll> polls = new HashMap<>();
  private final Map<SiteName, CompletableFuture<Void>> untold = new HashMap<>();
  private final Runnable limitsChanged;
  private long lastPoll;

  SiteSurvey(
      Path home,
      ConnectedSites connected,
      Membership membership,
      Timer timer,
      Runnable limitsChanged) {
    this.limitsChanged = limitsChanged;
    this.membership = membership;
    this.connected = connected;
    this.timer = timer;
    this.limits = KeptBySite.limits(home);
  }

  /** A site that has connected may have another policy, so plans wait a moment for its limits. */
  void expectLimits(SiteName site) {
    CompletableFuture<Void> told = new CompletableFuture<>();
    if (membership.isDeployed() && untold.putIfAbsent(site, told) == null) {
      Runnable cancel =
          timer.schedule(
              timer.nowMillis() + ANSWER_MILLIS, () -> told(site, Catalogue.getDefaultInstance()));
      var unused = told.thenRun(cancel);
    }
  }

  boolean awaitsLimits() {
    return !untold.isEmpty();
  }

  private void stopExpecting(SiteName site) {
    CompletableFuture<Void> told = untold.remove(site);
    if (told != null) {
      told.complete(null);
      limitsChanged.run();
    }
  }

  void told(SiteName site, Catalogue catalogue) {
    if (membership.isDeployed()) {
      limits.keep(site, Optional.of(catalogue.getLimits()).filter(any -> catalogue.hasLimits()));
      stopExpecting(site);
    }
  }

  /** Returns the sites that could train a job. */
  List<Facts.Site> sites(Submission submission) {
    membership.refresh();
    JobSpec job = submission.job();
    return (job.namedSites().isEmpty()
            ? membership.all().stream()
            : job.namedSites().stream().map(SiteName::new))
        .filter(site -> !ValidationJob.sites(job).contains(site.value()))
        .filter(site -> !membership.isEjected(site) && !membership.isStranger(site))
        .sorted()
        .map(this::describe)
        .toList();
  }

  private Facts.Site describe(SiteName site) {
    Facts.Presence presence =
        membership.wasSeen(site) ? Facts.Presence.AWAY : Facts.Presence.NEVER_SEEN;

    return new Facts.Site(
        site.value(),
        membership.isConnected(site) ? Facts.Presence.CONNECTED : presence,
        membership.whyAway(site),
        membership.lastVersion(site),
        limits.of(site));
  }

  /** Returns the facts of a job that would start now. */
  private Facts factsNow(Submission job) {
    return new Facts(Facts.Purpose.PREVIEW, sites(job), new HashMap<>(), Optional.empty());
  }

  /**
   * Plans a job that is not submitted. Somebody waits for it, so it ends within two polls' time.
   */
  CompletableFuture<Plan.Decided> preview(Submission job, boolean asksStewards) {
    long end = timer.nowMillis() + 2 * ANSWER_MILLIS;
    return CompletableFuture.allOf(untold.values().toArray(CompletableFuture<?>[]::new))
        .thenCompose(told -> preview(job, factsNow(job), end))
        .thenCompose(plan -> {
          Set<String> unapproved =
              Set.copyOf(plan.outline().answers().sites(Willingness.UNAPPROVED::equals));
          return asksStewards && !unapproved.isEmpty()
              ? ask(
                      new Plan.Ask(plan.outline().job(), unapproved, false),
                      /* tentative= */ false,
                      Set.of(),
                      end)
                  .thenApply(any -> plan)
              : CompletableFuture.completedFuture(plan);
        });
  }

  private CompletableFuture<Plan.Decided> preview(Submission job, Facts facts, long end) {
    Plan plan = Planner.plan(job, facts);
    if (!(plan instanceof Plan.Ask question)) {
      return CompletableFuture.completedFuture((Plan.Decided) plan);
    }
    Set<String> silent =
        facts.answers().values().stream()
            .flatMap(answers -> answers.sites(Willingness.SILENT::equals).stream())
            .collect(Collectors.toSet());
    return ask(question, /* tentative= */ true, silent, end)
        .thenCompose(answers -> {
          facts.answers().put(question, answers);
          return preview(job, facts, end);
        });
  }

  /** Asks about a job that may still change, so that no steward sees it. */
  CompletableFuture<Answers> ask(Plan.Ask question) {
    return ask(question, /* tentative= */ true, Set.of(), timer.nowMillis() + ANSWER_MILLIS);
  }

  private CompletableFuture<Answers> ask(
      Plan.Ask question, boolean tentative, Set<String> silent, long end) {
    JobSpec job = question.job();
    long id = ++lastPoll;
    SortedMap<String, SiteAnswer> answers = new TreeMap<>();
    Poll poll = new Poll(job, new HashSet<>(), new Answers(answers), new CompletableFuture<>());
    polls.put(id, poll);
    for (String site : job.namedSites()) {
      answers.put(
          site,
          SiteAnswer.assumed(
              membership.isStranger(new SiteName(site)) ? Membership.STRANGER : "not connected"));
    }
    Envelope request =
        Envelope.newBuilder()
            .setCheckRequest(
                CheckRequest.newBuilder()
                    .setId(id)
                    .setTentative(tentative)
                    .setWantsValues(question.wantsValues())
                    .setJobJson(ByteString.copyFrom(JobStudy.without(job).toJson())))
            .build();
    for (SiteName site : connected.names()) {
      String name = site.value();
      if (!ValidationJob.trainsAt(job, name)
          || !(question.only().isEmpty() || question.only().contains(name))) {
        continue;
      }
      Optional<String> objection = membership.version(site).objection(job);
      boolean canAnswer = objection.isEmpty();
      answers.put(name, canAnswer ? SILENCE : SiteAnswer.assumed(objection.orElse(null)));
      if (canAnswer && !silent.contains(name)) {
        poll.awaited().add(name);
        boolean unusedSent = connected.send(site, request);
      }
    }
    long millis =
        poll.awaited().isEmpty()
            ? 0
            : Math.max(0, Math.min(ANSWER_MILLIS, end - timer.nowMillis()));
    Runnable unusedCancel =
        timer.schedule(
            timer.nowMillis() + millis,
            () -> {
              polls.remove(id);
              poll.done().complete(poll.answers());
            });
    return poll.done();
  }

  void answered(SiteName site, CheckAnswer answer) {
    Poll poll = polls.get(answer.getId());
    if (poll != null && poll.awaited().remove(site.value())) {
      poll.answers().bySite().put(site.value(), SiteAnswer.of(answer, poll.job()));
      if (poll.awaited().isEmpty()) {
        poll.done().complete(poll.answers());
      }
    }
  }
}

package io.tributary.coordinator.scheduling;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tributary.certs.CertificateAuthority;
import io.tributary.common.audit.Audit;
import io.tributary.common.audit.EventCommand;
import io.tributary.common.config.Kinds;
import io.tributary.common.history.PlanNote;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.receipts.Ed25519ReceiptSigner;
import io.tributary.common.receipts.ReceiptSigner;
import io.tributary.common.stated.Pretrained;
import io.tributary.common.stated.ReadJobs;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.common.stated.UnresolvedJob;
import io.tributary.common.store.Sha256;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.wire.Caller;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.SiteCheck;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireConnection;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.WireListener;
import io.tributary.common.wire.v1.Catalogue;
import io.tributary.common.wire.v1.CheckAnswer;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Obstacle;
import io.tributary.common.wire.v1.Permission;
import io.tributary.common.wire.v1.Verdict;
import io.tributary.coordinator.FakeTimer;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.coordinator.job.Pace;
import io.tributary.coordinator.ledger.MemoryLedger;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.store.StoredPlans;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a serving coordinator does about absent and declining sites, in virtual time. */
class LostSitesTest {
  private static final long DAY_MILLIS = 86_400_000;
  private static final String UNDECIDED = "its steward has not decided yet";
  private static ReceiptSigner signer;

  @TempDir Path home;
  private final FakeTimer timer = new FakeTimer();
  private final MemoryLedger ledger = new MemoryLedger();
  private final Set<SiteName> enrolled = new HashSet<>();
  private final Map<SiteName, Instant> expired = new HashMap<>();
  private CoordinatorCore core;

  /** It evaluates at once, and never finishes its training. */
  private final class Site {
    final List<TaskId> offers = new ArrayList<>();
    final List<Envelope> heard = new ArrayList<>();
    final WireListener listener;
    final WireConnection connection;
    String decline;
    boolean undecided;
    TaskId.Kind restsAt;
    int minQuorum;

    Site(String name, List<String> capabilities, String decline) {
      this.decline = decline;
      listener =
          now(core.admit(new Caller(new SiteName(name), ByteString.EMPTY, "here", capabilities)));
      connection =
          (WireConnection)
              Proxy.newProxyInstance(
                  getClass().getClassLoader(),
                  new Class<?>[] {WireConnection.class},
                  (proxy, method, arguments) ->
                      switch (method.getName()) {
                        case "send" -> {
                          hear((Envelope) arguments[0]);
                          yield null;
                        }
                        case "isOpen" -> true;
                        case "hashCode" -> System.identityHashCode(proxy);
                        case "bytesReceived", "bytesSent" -> 0L;
                        case "remoteAddress" ->
                            new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
                        default ->
                            method.isDefault()
                                ? InvocationHandler.invokeDefault(proxy, method, arguments)
                                : null;
                      });
      listener.opened(connection);
      timer.advance(1);
    }

    private void hear(Envelope message) {
      heard.add(message);
      if (!message.getJobNews().getJobJson().isEmpty()) {
        answer(message.getJobNews().getRunId());
      } else if (message.hasCatalogueRequest()) {
        listener.control(
            connection, Envelope.newBuilder().setCatalogue(Catalogue.getDefaultInstance()).build());
      } else if (message.hasCheckRequest()) {
        JobSpec job = JobSpec.fromJson(message.getCheckRequest().getJobJson().toByteArray());
        String why =
            undecided ? UNDECIDED : job.round().quorum() < minQuorum ? "least-cohort" : decline;
        CheckAnswer.Builder answer =
            ClientMessages.checked(
                message.getCheckRequest().getId(),
                new SiteCheck(null, why),
                Obstacle.OBSTACLE_OTHER)
                .getCheckAnswer()
                .toBuilder();
        if (undecided) {
          answer.setLacking(Permission.PERMISSION_OF_STEWARD);
        }
        listener.control(connection, Envelope.newBuilder().setCheckAnswer(answer).build());
      } else if (message.hasTaskOffer()) {
        TaskId task = TaskId.fromProto(message.getTaskOffer().getKey());
        offers.add(task);
        if (decline != null) {
          listener.control(connection, ClientMessages.refused(task, decline));
        } else if (task.kind() == restsAt) {
          listener.control(
              connection,
              ClientMessages.consent(task.runId(), Verdict.VERDICT_RESTS, "quiet hours"));
        } else if (task.kind() == TaskId.Kind.EVALUATE) {
          listener.control(
              connection, ClientMessages.report(task, 10, 10, List.of(), List.of(), List.of()));
        }
      }
    }

    void answer(String run) {
      if (undecided) {
        listener.control(connection, ClientMessages.consent(run, Verdict.VERDICT_WAITS, UNDECIDED));
        return;
      }
      listener.control(
          connection,
          ClientMessages.consent(
              run,
              decline == null ? Verdict.VERDICT_AGREES : Verdict.VERDICT_REFUSES,
              Objects.toString(decline, "")));
    }

    long trainings() {
      return offers.stream().filter(task -> task.kind() == TaskId.Kind.TRAIN).count();
    }

    void failTask() {
      listener.control(
          connection, ClientMessages.refused(offers.get(offers.size() - 1), "out of memory"));
    }

    void leave() {
      listener.closed(connection, "gone");
    }
  }

  @BeforeAll
  static void makeSigner(@TempDir Path pki) {
    CertificateAuthority.local(pki);
    signer = new Ed25519ReceiptSigner(TlsMaterial.loadReceipts(pki, Clock.systemUTC()));
  }

  private void start(Membership.Mode mode, String... sites) {
    Stream.of(sites).map(SiteName::new).forEach(enrolled::add);
    Executor thread = task -> timer.after(0, task);
    core =
        new CoordinatorCore(
            home,
            ledger,
            WireLimits.DEFAULT,
            Pace.DEFAULT,
            CoordinatorCore.Options.DEFAULT,
            new CoordinatorCore.Ports(
                thread,
                timer,
                thread,
                Clock.systemUTC(),
                signer,
                moment -> {},
                new Random(7),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty()));
    core.readExpiriesFrom(() -> expired);
    core.start(mode, () -> Set.copyOf(enrolled));
  }

  private void serve(String... sites) {
    start(Membership.Mode.SERVING, sites);
  }

  private Site connect(String name) {
    return new Site(name, Caller.KNOWN, null);
  }

  private <T> T now(CompletableFuture<T> answer) {
    timer.advance(1);
    assertThat(answer).isDone();
    return answer.join();
  }

  private void submit(String name, String keys) {
    String yaml =
        "{name: %s, rounds: 2, model: {preset: gpt-tiny, layers: 1, width: 8, heads: 1}, local: {learning-rate: 1, steps: 1}, %s}"
            .formatted(name, keys);
    now(
        core.servedJobs()
            .submit(
                Submission.read(yaml.getBytes(StandardCharsets.UTF_8), "the job"),
                "operator lead"));
  }

  private JobView view(String name) {
    return now(core.jobs().show(name)).job();
  }

  @Test
  void aJobWaitsForFortyDaysNamesTheSiteAndGoesOnByItself() {
    serve("north");
    Site north = connect("north");
    submit("study", "round: {cohort: 1}");
    for (int absence = 0; absence < 5; absence++) { // more than round.max-attempts
      north.leave();
      assertThat(view("study").reason()).isEqualTo("waits for north: not connected");
      timer.advance(40 * DAY_MILLIS);
      assertThat(view("study").state()).isEqualTo("running");
      assertThat(now(core.jobs().status()).reason()).isEqualTo("waits for north: not connected");
      north = connect("north");
      assertThat(north.trainings()).isOne();
      assertThat(view("study").reason()).isNull();
    }
  }

  @Test
  @Tag("slow")
  void moreThanEightWaitingJobsDoNotHoldTheQueue() {
    serve("north", "south");
    Site north = connect("north");
    for (int i = 0; i < 12; i++) {
      submit("both-" + i, "round: {cohort: 2}");
    }
    submit("alone", "sites: [north]");
    timer.advance(30_000);
    assertThat(north.offers).isNotEmpty().allMatch(task -> task.runId().startsWith("alone."));
  }

  @Test
  void theQueueKeepsItsOrderWhenTheSitesComeBack() {
    serve("north", "south");
    Site north = connect("north");
    submit("first", "round: {cohort: 2}");
    submit("second", "round: {cohort: 2}");
    timer.advance(60_000);
    connect("south");
    timer.advance(10_000);
    assertThat(north.offers).isNotEmpty().allMatch(task -> task.runId().startsWith("first."));
    assertThat(view("second").reason()).startsWith("waits for an older job");
  }

  @Test
  void aProcessForOneJobGivesUpAfterTenMinutesAndItsNextStartGoesOn() {
    start(Membership.Mode.ONE_JOB, "north", "south");
    Site north = connect("north");
    submit("study", "round: {cohort: 2}");
    CompletableFuture<JobSummary> ended = core.jobs().ended("study");
    CompletableFuture<Void> idle = core.idle();
    timer.advance(599_000);
    assertThat(ended).isNotDone();
    timer.advance(1_000);
    assertThat(now(ended).outcome()).isEqualTo("failed");
    assertThat(now(ended).reason()).contains("south: not connected");
    assertThat(idle).isDone();
    assertThat(north.heard).anyMatch(message -> message.getFarewell().getMayResume());

    start(Membership.Mode.ONE_JOB);
    assertThat(view("study").state()).isEqualTo("failed");
    now(core.jobs().submitOrGoOn(now(core.jobs().spec("study"))));
    connect("north");
    assertThat(connect("south").trainings()).isOne();
  }

  @Test
  void aStatedWaitIsKeptWhenItEqualsTheDefault() {
    serve("north", "south");
    connect("north");
    submit("study", "round: {cohort: 2, start-wait-millis: 600000}");

    timer.advance(599_000);
    assertThat(view("study").state()).isEqualTo("running");
    timer.advance(1_000);
    assertThat(view("study").state()).isEqualTo("failed");
    assertThat(view("study").reason()).contains("within 10 min");
  }

  @Test
  @Tag("slow")
  void aSlowSiteIsAnnouncedAndOutlastsAWeekOnlyWhileItCountsItsSteps() throws IOException {
    serve("north");
    Path events = home.resolve("events.txt");
    Site north = connect("north");
    try (Audit audit =
        new Audit(
            home,
            new EventCommand("cat >> '" + events + "'", home.toString()),
            null,
            Clock.systemUTC())) {
      core.servedJobs().audit = audit;
      submit("study", "round: {cohort: 1}");
      TaskId task = north.offers.get(north.offers.size() - 1);
      for (int minute = 0; minute < 7 * 24 * 60 - 1; minute++) {
        north.listener.control(north.connection, ClientMessages.progress(task, minute, 12_009));
        timer.advance(60_000);
      }
      assertThat(view("study").reason()).startsWith("waits for north: training, 83% done");
      timer.advance(60_000);
      assertThat(view("study").state()).isEqualTo("running");
      north.listener.control(north.connection, ClientMessages.progress(task, 0, 0));
      timer.advance(1_000);
      assertThat(view("study").state()).isEqualTo("failed");
      assertThat(view("study").reason()).contains("the limit of 7 days");
      now(core.jobs().resume("study"));
      timer.advance(2_000);
    }

    assertThat(north.trainings()).isEqualTo(2);
    assertThat(Files.readAllLines(events))
        .filteredOn(line -> line.contains("waits for north"))
        .singleElement()
        .asString()
        .contains("about 200 h left");
  }

  @Test
  void aDeclinedJobFailsAtOnceWithEachReasonAndResumeAsksAgain() {
    serve("north", "south");
    Site north = new Site("north", Caller.KNOWN, "no such column");
    Site south = new Site("south", Caller.KNOWN, "no such data set");
    submit("study", "round: {cohort: 2}");
    assertThat(view("study").state()).isEqualTo("failed");
    assertThat(view("study").reason()).contains("north: no such column; south: no such data set");
    assertThat(north.offers).isEmpty();
    assertThat(north.heard.toString()).contains("operator lead").doesNotContain("no such data set");

    north.decline = null;
    south.decline = null;
    now(core.jobs().resume("study"));
    assertThat(south.trainings()).isOne();
  }

  @Test
  void aDeclineOutlivesARestartUntilItsSiteChangesItsMind() {
    serve("north", "south", "west");
    connect("north");
    var unused = new Site("south", Caller.KNOWN, "no such column");
    submit("study", "round: {cohort: 2}");
    core.suspend("restart");
    timer.advance(1);
    serve();
    connect("north");
    assertThat(view("study").reason())
        .isEqualTo("waits for west: not connected. Declined by south: no such column");
    assertThat(view("study").missingSites()).containsEntry("south", "no such column");
    assertThat(connect("south").trainings()).isOne();
  }

  @Test
  void sitesThatAnswerNoJobDeclineOneRoundEachAndUseUpNoAttempt() {
    serve("a", "b", "c", "d", "north");
    List<Site> older =
        Stream.of("a", "b", "c", "d")
            .map(name -> new Site(name, Caller.CAPABILITIES, "texts only"))
            .toList();
    submit("study", "round: {cohort: 1, max-attempts: 1}");
    timer.advance(10_000);
    assertThat(older).allMatch(site -> site.trainings() == 1);
    assertThat(view("study").reason())
        .isEqualTo("waits for north: not connected. Declined by a, b, c, d: texts only");
    assertThat(new Site("north", Caller.CAPABILITIES, null).trainings()).isOne();
  }

  @Test
  void aSiteThatWithdrawsInMidRoundIsReplacedWithoutAWait() {
    serve("north", "south");
    Site north = connect("north");
    submit("study", "round: {cohort: 1, max-attempts: 1}");
    Site south = connect("south");
    north.decline = "its steward refuses";
    north.answer(view("study").runId());
    timer.advance(1_100);
    assertThat(south.trainings()).isOne();
  }

  @ParameterizedTest
  @ValueSource(strings = {"rejoin-grace-millis: 1000", "deadline-millis: 1000"})
  void aTaskThatIsOfferedAsQuietHoursBeginUsesUpNoAttempt(String firstToExpire) {
    serve("north");
    Site north = connect("north");
    north.restsAt = TaskId.Kind.TRAIN;
    submit("study", "round: {cohort: 1, max-attempts: 1, " + firstToExpire + "}");

    for (int day = 1; day <= 3; day++) {
      timer.advance(DAY_MILLIS / 2);
      assertThat(view("study").reason()).isEqualTo("waits for north: quiet hours");
      assertThat(north.trainings()).isEqualTo(day);
      north.answer(view("study").runId());
    }
  }

  @Test
  void afterQuietHoursAJobHasExactlyItsStatedAttempts() {
    serve("north");
    Site north = connect("north");
    north.restsAt = TaskId.Kind.TRAIN;
    submit("study", "round: {cohort: 1, max-attempts: 2, deadline-millis: 1000}");
    timer.advance(DAY_MILLIS / 2);

    north.restsAt = null;
    north.answer(view("study").runId());
    timer.advance(60_000);

    assertThat(view("study").state()).isEqualTo("failed");
    assertThat(north.trainings()).isEqualTo(1 + 2);
  }

  @Test
  void statisticsThatAreAskedAsQuietHoursBeginAreAskedAgainAfterThem() {
    serve("north");
    Site north = connect("north");
    north.restsAt = TaskId.Kind.EVALUATE;
    now(
        core.jobs()
            .submit(
                JobSpec.fromYaml(
                    "{name: study, objective: statistics, data: {columns: [age]}, round: {cohort: 1, max-attempts: 1}}")));
    timer.advance(DAY_MILLIS / 2);
    assertThat(view("study").reason()).isEqualTo("waits for north: quiet hours");

    north.answer(view("study").runId());
    timer.advance(1_000);

    assertThat(north.offers).hasSize(2);
  }

  @Test
  void aSiteThatIsNotNamedGetsNeitherTheJobNorATask() {
    serve("north", "south");
    Site south = connect("south");
    submit("study", "sites: [north]");
    assertThat(connect("north").trainings()).isOne();
    assertThat(south.heard).noneMatch(message -> message.hasJobNews() || message.hasTaskOffer());
  }

  @Test
  void aMistypedSiteEndsTheJobByName() {
    serve("north", "south");
    connect("north");
    submit("study", "sites: [north, suoth]");
    assertThat(view("study").state()).isEqualTo("failed");
    assertThat(view("study").reason())
        .contains("suoth: no site of this name")
        .doesNotContain("Declined by suoth");
    now(core.jobs().stop("study"));
    assertThat(view("study").reason()).endsWith("after it had failed with too few sites");
    assertThat(view("study").sites()).containsExactly("north");
    assertThat(view("study").missingSites()).containsOnlyKeys("suoth");
    assertThat(view("study").missingSites().get("suoth")).startsWith("no site of this name");
  }

  @Test
  void aJobWithAQuorumWaitsOnlyTheGraceForASiteThatWasLostBefore() {
    serve("north", "south");
    Site north = connect("north");
    connect("south").leave();
    submit("study", "round: {cohort: 2, quorum: 1}");
    assertThat(view("study").reason()).isEqualTo("waits for south: not connected");
    timer.advance(31_000);
    assertThat(north.trainings()).isOne();
  }

  @Test
  void absencesUseUpNoAttemptThatALaterFailureWouldNeed() {
    serve("north");
    Site north = connect("north");
    submit("study", "round: {cohort: 1}");
    for (int absence = 0; absence < 4; absence++) {
      north.leave();
      timer.advance(DAY_MILLIS);
      north = connect("north");
    }
    north.failTask();
    timer.advance(10_000);
    north.leave();
    north = connect("north");
    for (int seconds = 0; seconds < 700 && north.trainings() < 2; seconds++) {
      timer.advance(1_000); // until its task has stalled once
    }
    assertThat(view("study").state()).isEqualTo("running");
    assertThat(north.trainings()).isEqualTo(2);
    timer.advance(DAY_MILLIS);
    assertThat(view("study").state()).as("after three stalls").isEqualTo("failed");
  }

  @Test
  void aJobWhoseTaskFailsEverywhereDoesNotWaitForASiteThatCouldNotSaveIt() {
    serve("north", "south", "away");
    List<Site> sites = List.of(connect("north"), connect("south"));
    submit("study", "round: {cohort: 2}");
    sites.forEach(Site::failTask);
    timer.advance(700_000);
    assertThat(view("study").state()).isEqualTo("failed");
    assertThat(view("study").reason()).contains("north, south", "out of memory");
  }

  @Test
  void statisticsThatAllConnectedSitesDeclineFailAtOnce() {
    serve("north", "south", "away");
    for (String name : List.of("north", "south")) {
      var unused = new Site(name, Caller.KNOWN, "no such column");
    }
    now(
        core.jobs()
            .submit(
                JobSpec.fromYaml(
                    "{name: study, objective: statistics, data: {columns: [aeg]}, round: {cohort: 2}}")));
    timer.advance(3_000);
    assertThat(view("study").state()).isEqualTo("failed");
    assertThat(view("study").reason()).contains("north, south: no such column");
  }

  @Test
  void anOlderSiteThatHasHadNoTaskHearsThatItsJobHasFailed() {
    start(Membership.Mode.ONE_JOB, "north", "south");
    Site north = new Site("north", Caller.CAPABILITIES, null);
    submit("study", "round: {cohort: 2}");
    timer.advance(601_000);
    assertThat(north.heard).anyMatch(Envelope::hasFarewell);
  }

  @Test
  void stoppingAFailedJobTellsEverySiteThatHadAcceptedIt() {
    serve("north", "south");
    Site north = connect("north");
    submit("study", "round: {cohort: 2, start-wait-millis: 5000}");
    timer.advance(10_000);
    now(core.jobs().stop("study"));
    assertThat(north.heard)
        .anyMatch(message -> message.hasFarewell() && !message.getFarewell().getMayResume());
  }

  @Test
  void aRevokedSiteThatHadAcceptedIsNamed() {
    serve("north", "south");
    connect("north");
    Site south = connect("south");
    submit("study", "round: {cohort: 2}");
    south.leave();
    enrolled.remove(new SiteName("south"));
    submit("next", "sites: [north]");
    timer.advance(60_000);
    assertThat(view("study").reason()).contains("south: no site of this name has a certificate");
  }

  @Test
  void aSiteThatIsLostAgainSoonIsReportedAgainAfterTenMinutes() throws IOException {
    serve("north");
    Path events = home.resolve("events.txt");
    try (Audit audit =
        new Audit(
            home,
            new EventCommand("cat >> '" + events + "'", home.toString()),
            null,
            Clock.systemUTC())) {
      core.servedJobs().audit = audit;
      Site north = connect("north");
      submit("study", "round: {cohort: 1}");
      for (int loss = 0; loss < 3; loss++) {
        north.leave();
        timer.advance(60_000);
        north = connect("north");
      }
      north.leave();
      timer.advance(DAY_MILLIS);
    }
    assertThat(Files.readAllLines(events))
        .filteredOn(line -> line.contains("waits for north"))
        .hasSize(2);
  }

  private Site connectOlder(String name) {
    return new Site(
        name, Caller.KNOWN.stream().filter(each -> !each.equals(Caller.FLOOR)).toList(), null);
  }

  /** Submits a language model's job. */
  private Submission fineTune(String keys) throws IOException {
    BaseModel base = new BaseModel("a", null, Sha256.hex(new byte[1]), 1, false, false);
    Files.write(base.in(Files.createDirectories(home.resolve("bases"))), new byte[1]);
    TransformerConfig model =
        new TransformerConfig(256, 16, 1, 2, 24, 16).edit().base(base).build();
    String yaml = "{name: tuned, rounds: 2, model: {from: a}, %s}".formatted(keys);
    StatedJob stated =
        StatedJob.parse(yaml.getBytes(StandardCharsets.UTF_8), "the job")
            .on(new Pretrained(model, null, null, false, Pretrained.Tokens.NONE));
    Submission job = Submission.of(stated, stated.resolve(enrolled::size).job());
    now(core.servedJobs().submit(job, "operator lead"));
    return job;
  }

  @Test
  void anOldSiteChangesNothingGetsNoTaskAndIsToldToUpgrade() throws IOException {
    serve("north", "south", "west");
    List<Site> sites = List.of(connect("north"), connect("south"), connectOlder("west"));
    Submission job = fineTune("");
    timer.advance(1_000);
    assertThat(now(core.jobs().spec("tuned"))).isEqualTo(job.job());
    assertThat(sites).extracting(Site::trainings).containsExactly(1L, 1L, 0L);
    assertThat(view("tuned").missingSites().get("west")).endsWith("this site must upgrade");
  }

  @Test
  void anAbsentOlderSiteIsRememberedThroughARestart() throws IOException {
    serve("north", "south", "west");
    connectOlder("west").leave();
    serve();
    connect("north");
    connect("south");
    Submission job = fineTune("");
    timer.advance(job.job().round().startWaitMillis());
    assertThat(now(core.jobs().spec("tuned"))).isEqualTo(job.job());
    assertThat(new StoredPlans(home).notes(ledger.jobNamed("tuned").orElseThrow()))
        .map(PlanNote::text)
        .anyMatch(note -> note.contains("without west") && note.contains("must upgrade"));
  }

  @Test
  void aSiteThatWasUpgradedWhileItWasAwayTakesPart() throws IOException {
    serve("north", "west");
    connectOlder("west").leave();
    connect("north");
    Submission job = fineTune("");
    timer.advance(DAY_MILLIS);
    assertThat(connect("west").trainings()).isOne();
    assertThat(now(core.jobs().spec("tuned"))).isEqualTo(job.job());
  }

  @Test
  void aSiteThatNeverComesDelaysAFineTuningJobOnlyOnce() throws IOException {
    serve("north", "south", "west");
    Site north = connect("north");
    connect("south");
    timer.advance(fineTune("").job().round().startWaitMillis() + 60_000);
    assertThat(north.trainings()).isOne();
  }

  /** Submits a classifier with a solved head, from a machine that has counted two sites. */
  private Submission submitOpen(String keys) throws IOException {
    BaseModel base = new BaseModel("a", null, Sha256.hex(new byte[1]), 1, false, false);
    Files.write(base.in(Files.createDirectories(home.resolve("bases"))), new byte[1]);
    String yaml =
        "{name: open, rounds: 1, model: {from: a, tuning: {kind: head-only}}, data: {classes: [a, b]}, %s}"
            .formatted(keys);
    UnresolvedJob job =
        UnresolvedJob.of(yaml.getBytes(StandardCharsets.UTF_8), "the job").orElseThrow();
    TransformerConfig model =
        new TransformerConfig(256, 16, 1, 2, 24, 16)
            .edit()
            .head(
                Kinds.create(
                    HeadRules.class,
                    Map.of(
                        "kind",
                        HeadRules.Kind.CLASSIFICATION,
                        "classes",
                        2,
                        "pooling",
                        HeadRules.Pooling.FAMILY)))
            .base(base)
            .build();
    Submission open =
        new Submission(
            job.resolved(model, null, () -> 2),
            StatedJob.parse(yaml.getBytes(StandardCharsets.UTF_8), "the job").openKeys(),
            Optional.empty());
    now(core.servedJobs().submit(open, "operator lead"));
    timer.advance(1_000);
    return open;
  }

  private List<Site> connectAll(String... names) {
    return Stream.of(names).map(this::connect).toList();
  }

  private int quorum() {
    return now(core.jobs().spec("open")).round().quorum();
  }

  @Test
  void anOpenCohortRunsAtTheMinorityThatHasTheDataAndGoesOnFromItsFile() throws IOException {
    serve("a", "b", "c", "d", "e");
    List<Site> sites = connectAll("a", "b", "c", "d", "e");
    sites.subList(2, 5).forEach(site -> site.decline = "no such data set");
    Submission file = submitOpen("");
    assertThat(sites).extracting(Site::trainings).containsExactly(1L, 1L, 0L, 0L, 0L);
    assertThat(quorum()).isEqualTo(2);
    assertThat(now(core.servedJobs().submitOrGoOn(file)).state()).isEqualTo("running");
  }

  @Test
  void anOpenCohortTakesASiteThatConnectsAfterTheSubmission() throws IOException {
    serve("a", "b", "late", "never");
    List<Site> sites = new ArrayList<>(connectAll("a", "b"));
    submitOpen("");
    timer.advance(20_000);
    sites.add(connect("late"));
    timer.advance(11_000);
    assertThat(sites).extracting(Site::trainings).containsOnly(1L);
    assertThat(now(core.jobs().spec("open")).round().cohort()).isEqualTo(4);
  }

  @Test
  void anOpenCohortGrowsWithASiteThatIsEnrolledLater() throws IOException {
    serve("a", "b");
    List<Site> sites = new ArrayList<>(connectAll("a", "b"));
    sites.forEach(site -> site.undecided = true);
    submitOpen("local: {head: trained}");
    now(core.jobs().pause("open"));
    enrolled.add(new SiteName("new"));
    sites.add(connect("new"));
    sites.forEach(site -> site.undecided = false);
    now(core.jobs().resume("open"));
    timer.advance(1_000);
    assertThat(sites).extracting(Site::trainings).containsOnly(1L);
  }

  @Test
  void theQuorumIsNotLoweredBelowASitesPolicy() throws IOException {
    serve("a", "b", "c", "d");
    List<Site> sites = connectAll("a", "b", "c", "d");
    sites.get(0).minQuorum = 3;
    sites.get(3).decline = "no such data set";
    submitOpen("");
    assertThat(quorum()).isEqualTo(3);
  }

  @Test
  void aStatedQuorumIsKeptWhenSitesDecline() throws IOException {
    serve("a", "b", "c");
    connectAll("a", "b", "c").get(2).decline = "no such data set";
    submitOpen("round: {quorum: 3}");
    timer.advance(3_000);
    assertThat(view("open").state()).isEqualTo("failed");
  }

  /** Two of three stewards approve after a day. */
  private List<Site> awaitLastSteward() throws IOException {
    serve("a", "b", "c");
    List<Site> sites = connectAll("a", "b", "c");
    sites.forEach(site -> site.undecided = true);
    submitOpen("");
    timer.advance(DAY_MILLIS);
    sites.subList(0, 2).forEach(this::approve);
    timer.advance(590_000);
    assertThat(view("open").reason()).startsWith("waits for c: its steward");
    assertThat(sites).extracting(Site::trainings).containsOnly(0L);
    return sites;
  }

  private void approve(Site site) {
    site.undecided = false;
    site.answer(view("open").runId());
    timer.advance(1_000);
  }

  @Test
  void theFirstSolveIncludesASiteWhoseStewardApprovesLast() throws IOException {
    List<Site> sites = awaitLastSteward();
    approve(sites.get(2));
    assertThat(sites).extracting(Site::trainings).containsOnly(1L);
  }

  @Test
  void theWaitForTheLastStewardEnds() throws IOException {
    List<Site> sites = awaitLastSteward();
    timer.advance(11_000);
    assertThat(sites).extracting(Site::trainings).containsExactly(1L, 1L, 0L);
  }

  @Test
  void resumingStartsWithoutTheLastSteward() throws IOException {
    List<Site> sites = awaitLastSteward();
    now(core.jobs().resume("open"));
    timer.advance(1_000);
    assertThat(sites).extracting(Site::trainings).containsExactly(1L, 1L, 0L);
  }

  @Test
  void statisticsOutlastTheDeclineOfTheFirstSiteToConnect() {
    serve("north", "south", "west");
    now(
        core.jobs()
            .submit(
                JobSpec.fromYaml(
                    "{name: study, objective: statistics, data: {columns: [age]}, round: {cohort: 3}}")));
    var unused = new Site("north", Caller.KNOWN, "no such column");
    timer.advance(60_000);
    assertThat(view("study").state()).isEqualTo("running");
    assertThat(connectAll("south", "west")).allMatch(site -> site.offers.size() == 1);
  }

  @Test
  void theAnswerToAQueuedSubmissionNamesAnUnknownSite() {
    serve("north");
    connect("north");
    submit("first", "sites: [north]");
    JobSpec second =
        Kinds.with(
            Kinds.with(now(core.jobs().spec("first")), "name", "second"),
            "sites",
            List.of("north", "suoth"));
    JobView answer = now(core.jobs().submit(second));
    assertThat(answer.state()).isEqualTo("queued");
    assertThat(Membership.strangersOf(answer)).containsOnlyKeys("suoth");
  }

  @Test
  void anEventNamesALostSiteAndItsExpiredCertificateWhileTheQuorumHolds() throws IOException {
    serve("north", "south", "west");
    Path events = home.resolve("events.txt");
    try (Audit audit =
        new Audit(
            home,
            new EventCommand("cat >> '" + events + "'", home.toString()),
            null,
            Clock.systemUTC())) {
      core.servedJobs().audit = audit;
      List<Site> sites = connectAll("north", "south", "west");
      submit("study", "round: {cohort: 3, quorum: 1}");
      sites.subList(1, 3).forEach(Site::leave);
      expired.put(new SiteName("west"), Instant.EPOCH);
      timer.advance(10_000);
      connect("south");
      timer.advance(45_000);
    }
    assertThat(Files.readAllLines(events))
        .singleElement()
        .asString()
        .startsWith(
            "Job study goes on without west: not connected, and its certificate expired at 1970")
        .doesNotContain("south");
  }

  @Test
  void aJobThatAProgramSubmitsRightAtTheStartKeepsItsOpenCohort() {
    serve("north", "south", "west");
    String yaml = "{name: table, " + ScriptedSites.TABLE + "}";
    StatedJob file = StatedJob.parse(yaml.getBytes(StandardCharsets.UTF_8), "the job");
    JobSpec job = file.resolve(() -> 2).job();
    ReadJobs.keep(job, file);
    now(core.jobs().submit(job));
    connectAll("north", "south", "west");
    timer.advance(1_000);
    assertThat(now(core.jobs().spec("table")).round().cohort()).isEqualTo(3);
  }

  @Test
  void aJobThatIsStoppedInTheQueueEnds() throws IOException {
    start(Membership.Mode.ONE_JOB, "north");
    fineTune("");
    var end = core.jobs().ended("tuned");
    now(core.jobs().stop("tuned"));
    assertThat(now(end).outcome()).isEqualTo("stopped");
  }

  @Test
  void sitesGetStatedTimesAsTheFileHasThemAndTheDeadlineIsFirm() {
    serve("north");
    Site north = connect("north");
    submit(
        "study",
        "round: {cohort: 1, max-attempts: 1, deadline-millis: 600000, evaluation-deadline-millis: 14400000, stall-millis: 900000}");
    timer.advance(599_000);
    assertThat(
            north.heard.stream()
                .map(each -> each.getJobNews().getJobJson().toStringUtf8())
                .filter(json -> !json.isEmpty()))
        .isNotEmpty()
        .allSatisfy(json ->
            assertThat(json)
                .contains(
                    "\"deadline-millis\":600000,", "\"evaluation-deadline-millis\":14400000,"));
    assertThat(view("study").state()).isEqualTo("running");
    timer.advance(2_000);
    assertThat(view("study").state()).isEqualTo("failed");
  }

  @Test
  void aLongStatedWaitIsNotSpentOnARetiredSite() throws IOException {
    serve("a", "b", "c", "retired");
    List<Site> sites = connectAll("a", "b", "c");
    submitOpen("round: {start-wait-millis: 86400000}");
    timer.advance(31_000);
    assertThat(sites).extracting(Site::trainings).containsOnly(1L);
  }

  @Test
  void aNamedStewardIsAwaitedForAWeek() {
    serve("a", "b", "c");
    List<Site> sites = connectAll("a", "b", "c");
    sites.get(2).undecided = true;
    String yaml =
        "{name: named, rounds: 1, sites: [a, b, c], model: {width: 8, layers: 1, heads: 1, feed-forward-width: 8, context-length: 8}, local: {steps: 1, batch-size: 1, learning-rate: 0.1}, round: {cohort: 2}}";
    now(
        ((ServedJobs) core.jobs())
            .submit(
                Submission.read(yaml.getBytes(StandardCharsets.UTF_8), "the job"),
                "operator lead"));
    timer.advance(7 * DAY_MILLIS - 60_000);
    assertThat(view("named").reason()).startsWith("waits for c: its steward");
    assertThat(sites).extracting(Site::trainings).containsOnly(0L);

    timer.advance(70_000);
    assertThat(sites).extracting(Site::trainings).containsExactly(1L, 1L, 0L);
  }
}

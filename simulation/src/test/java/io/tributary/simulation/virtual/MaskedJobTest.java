package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import com.google.protobuf.ByteString;
import io.tributary.certs.CertificateAuthority;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.MaskFormat;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Requirement;
import io.tributary.common.masks.MaskKey;
import io.tributary.common.masks.MaskedRound;
import io.tributary.common.masks.Members;
import io.tributary.common.masks.Ring;
import io.tributary.common.masks.SiteCertificates;
import io.tributary.common.masks.SiteVerifier;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.receipts.Pseudonyms;
import io.tributary.common.receipts.StatementBodies;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.wire.Caller;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.v1.Committee;
import io.tributary.common.wire.v1.CommitteeBody;
import io.tributary.common.wire.v1.Contribution;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.OpenAnswer;
import io.tributary.common.wire.v1.OpenRequest;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.common.wire.v1.SiteKeys;
import io.tributary.coordinator.job.JobMasks;
import io.tributary.coordinator.ledger.AttemptRow;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.LogReplay;
import io.tributary.coordinator.store.SpoolEncryption;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Secure aggregation between real cores. A liar changes the real messages on their way. */
@Tag("slow")
class MaskedJobTest extends VirtualFederation {
  private static final String FOUR = "members: [a, b, c, d]";

  private static JobSpec job(int cohort, String members) {
    return JobSpec.fromYaml(
        """
        name: job
        rounds: 2
        model: {width: 8, layers: 1, heads: 1, feed-forward-width: 8, context-length: 8}
        local: {learning-rate: 0.1, batch-size: 1, steps: 1}
        round: {cohort: %d, quorum: 3, max-attempts: 1, opening-millis: 15000}
        privacy: {masked: true, %s}
        """
            .formatted(cohort, members));
  }

  private static JobSpec plain() {
    JobSpec job = job(4, "");
    return Kinds.with(
        Kinds.with(
            Kinds.with(job, "round", Kinds.with(job.round(), "opening-millis", null)),
            "privacy",
            null),
        "name",
        "plain");
  }

  /** Site number i changes every value by i / 16, with weight i. */
  private record Trainer(int number) implements LocalTrainer {
    @Override
    public LocalPlan plan(JobSpec job) {
      return new LocalPlan(number, 1, 1);
    }

    @Override
    public LocalUpdate train(TrainingTask task, TaskControl control) {
      float[] delta = new float[task.weights().length];
      Arrays.fill(delta, number / 16f);
      return new LocalUpdate(delta, number, Map.of());
    }

    @Override
    public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
      return new LocalEvaluation(1, 1);
    }
  }

  @Override
  LocalTrainer trainer(String site) {
    return new Trainer(SITES.indexOf(site) + 1);
  }

  private Path keyOf(String site) {
    return directory.resolve(site).resolve("masks").resolve(row().runId());
  }

  /** Plays until round 1 is set aside, because no member has heard of its opening. */
  private OpenRequest closedRound(JobSpec job, int sites) {
    passes = (site, message) -> !message.hasOpenRequest();
    assertThat(play(job, sites)).startsWith("PAUSED");
    passes = (site, message) -> true;
    return requests.get(0);
  }

  /** Asks as a coordinator would that has all key statements. */
  private OpenAnswer ask(String member, OpenRequest.Builder request) {
    for (int times = 0; times < 2; times++) {
      toSite.get(member).send(Envelope.newBuilder().setOpenRequest(request).build());
      time.advance(0);
      OpenAnswer answer = said.get(said.size() - 1).getOpenAnswer();
      if (answer.getLacking().isEmpty()) {
        return answer;
      }
      toSite
          .get(member)
          .send(
              Envelope.newBuilder()
                  .setSiteKeys(
                      SiteKeys.newBuilder()
                          .setRunId(row().runId())
                          .addAllStatements(statements(SITES)))
                  .build());
    }
    return said.get(said.size() - 1).getOpenAnswer();
  }

  private List<SignedStatement> statements(List<String> sites) {
    return said.stream()
        .map(message -> message.getTaskAnswer().getAccepted().getSiteKey())
        .filter(key -> sites.contains(Members.claim(key).getSite()))
        .distinct()
        .toList();
  }

  private void assertNothingLeft(String because) {
    assertThat(said)
        .noneMatch(Envelope::hasUploadOffer)
        .anyMatch(message -> message.getTaskAnswer().getRefused().getReason().contains(because));
  }

  private void assertEachRoundAdded(double mean) {
    ModelDirectory models = CoordinatorHome.job(directory, "job").modelDirectory();
    float[] expected = InitialWeights.create(row().spec().modelConfig().layout(), 0);
    for (int i = 0; i < expected.length; i++) {
      expected[i] += (float) (2 * mean);
    }
    assertThat(models.weights(models.description())).containsExactly(expected, within(1e-6f));
  }

  private void changeCommittee(UnaryOperator<CommitteeBody.Builder> change) {
    passes =
        (site, message) -> {
          if (message.getTaskOffer().hasCommittee()) {
            Committee.Builder committee = message.getTaskOfferBuilder().getCommitteeBuilder();
            try {
              committee.setBody(
                  change
                      .apply(CommitteeBody.parseFrom(committee.getBody()).toBuilder())
                      .build()
                      .toByteString());
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          }
          return true;
        };
  }

  private void trust(String... sites) throws IOException {
    policy =
        Kinds.with(
            policy,
            "trusted-sites",
            Files.write(
                    directory.resolve("trusted"),
                    Stream.of(sites)
                        .map(site ->
                            site
                                + " "
                                + Certificates.fingerprint(
                                    material(site).chain().get(0).getPublicKey()))
                        .toList())
                .toString());
  }

  @Test
  void theMeanIsPublishedLoggedAndReplayedThoughAMemberLies() throws Exception {
    passes =
        (site, message) -> {
          if (site.equals("a") && !message.getOpenAnswer().getPads().isEmpty()) {
            message
                .getOpenAnswerBuilder()
                .setPads(ByteString.copyFrom(new byte[Ring.PACKED_BYTES]));
          }
          return true;
        };
    assertThat(play(job(5, FOUR), 5)).startsWith("COMPLETED");
    assertEachRoundAdded(55.0 / 15 / 16);
    assertThat(logged())
        .contains("member a's answer, or the correction for a")
        .doesNotContain("OTHER UPDATES");
    assertThat(
            StatementBodies.entry(ledger.log(row().runId(), 1, 1).get(0).getBody())
                .opened()
                .orElseThrow()
                .by())
        .containsExactlyInAnyOrderElementsOf(
            Stream.of("b", "c", "d")
                .map(SiteName::new)
                .map(new Pseudonyms(row().pseudonymKey())::of)
                .toList());
    assertThat(
            LogReplay.replay(
                CoordinatorHome.job(directory, "job"),
                ledger,
                row(),
                SpoolEncryption.NONE,
                directory.resolve("scratch")))
        .hasSize(3)
        .allMatch(round -> round.outcome() == LogReplay.Round.Outcome.REPRODUCED);
    SITES.forEach(site -> assertThat(keyOf(site).getParent()).isEmptyDirectory());
  }

  @Test
  void aSmallerThresholdIsRefused() {
    changeCommittee(body -> body.setThreshold(2));
    play(job(4, ""), 4);
    assertNothingLeft("threshold is 2 but must be 3");
  }

  @Test
  void rowsOverTheCertificatesOfOthersAreRefused() {
    changeCommittee(body ->
        body.setMembers(
            0, body.getMembers(0).toBuilder().setPublicKey(body.getMembers(1).getPublicKey())));
    play(job(4, ""), 4);
    assertNothingLeft("not what its members have announced");
  }

  @Test
  void aStatementHoldsOnlyForItsSiteRunRootAndTime() throws Exception {
    MaskKey key = new MaskKey(new byte[32]);
    SiteVerifier verifier = new SiteCertificates(material("a").root());
    BiFunction<String, Instant, SignedStatement> byA =
        (name, at) ->
            Members.state(
                "r",
                new SiteName(name),
                key,
                at,
                text -> SiteCertificates.sign(material("a"), text));
    SignedStatement good = byA.apply("a", clock.instant());
    assertThat(Members.verified(good, "r", verifier).getX25519()).isEqualTo(key.publicKey());
    for (SignedStatement bad :
        List.of(
            byA.apply("b", clock.instant()),
            byA.apply("a", Instant.EPOCH),
            good.toBuilder().clearCertificate().build(),
            good.toBuilder()
                .setSignature(byA.apply("b", clock.instant()).getSignature())
                .build())) {
      assertThatThrownBy(() -> Members.verified(bad, "r", verifier))
          .isInstanceOf(StatementException.class);
    }
    assertThatThrownBy(() -> Members.verified(good, "other", verifier))
        .hasMessageContaining("none of run other");
    var unused = CertificateAuthority.local(directory);
    assertThatThrownBy(() ->
            Members.verified(
                good, "r", new SiteCertificates(TlsMaterial.loadRoot(directory.resolve("ca.pem")))))
        .hasMessageContaining("no site certificate of this federation");
  }

  @Test
  void aSecondCommitteeIsRefused() throws Exception {
    OpenRequest first = closedRound(job(4, ""), 4);
    start("a");
    Members other =
        Members.found(
            row().runId(),
            row().spec(),
            row().jobDigest(),
            first.getCommittee().getMembersList().subList(0, 3),
            new SiteCertificates(material("a").root()));
    assertThat(ask("a", first.toBuilder().setCommittee(other.committee())).getRefusal())
        .contains("another committee");
  }

  @Test
  void aCoordinatorThatLeavesTheMasksOutGetsNothing() {
    masks = false;
    play(job(4, ""), 4);
    assertNothingLeft("has no committee");
  }

  @Test
  void whereTwoMembersOpenNoFourthSiteTakesPart() {
    List<Envelope> offers = new ArrayList<>();
    passes =
        (site, message) -> {
          if (message.getTaskOffer().hasCommittee()) {
            offers.add(message.build());
          }
          return !message.hasOpenRequest();
        };
    play(
        job(3, "members: [a, b, c]")
            .withAggregation(AggregationRules.of("unweighted-mean", Map.of())),
        4);
    passes = (site, message) -> true;
    toSite.get("d").send(offers.get(0));
    time.advance(9);
    assertThat(logged()).contains("only its three members take part");
    List<Contribution> set = new ArrayList<>(requests.get(0).getContributionsList());
    set.set(
        0,
        set.get(0).toBuilder()
            .setSiteKey(Members.claim(statements(List.of("d")).get(0)).getX25519())
            .build());
    set.sort(
        Comparator.comparing(
            Contribution::getSiteKey, ByteString.unsignedLexicographicalComparator()));
    assertThat(
            ask("a", requests.get(0).toBuilder().clearContributions().addAllContributions(set))
                .getRefusal())
        .contains("must be the three members");
    assertThat(resume()).startsWith("COMPLETED");
    assertEachRoundAdded(2.0 / 16);
  }

  @Test
  void ofTwoSetsShownToDifferentMembersNoneIsAnswered() {
    OpenRequest all = closedRound(job(4, ""), 4);
    OpenRequest fewer = all.toBuilder().removeContributions(0).build();
    List<OpenRequest> shown = List.of(all, all, fewer, fewer);
    List<SignedStatement> signed =
        IntStream.range(0, 4)
            .mapToObj(i -> ask(SITES.get(i), shown.get(i).toBuilder()).getAgreement())
            .toList();
    for (int i = 0; i < 4; i++) {
      String member = SITES.get(i);
      start(member);
      assertThat(ask(member, shown.get(i).toBuilder().addAllAgreed(signed)).getRefusal())
          .isEqualTo("2 members have signed this set, but 3 must");
      assertThat(
              ask(
                      member,
                      shown.get(i).toBuilder().addAllAgreed(Collections.nCopies(4, signed.get(i))))
                  .getRefusal())
          .startsWith("1 members");
      assertThat(ask(member, shown.get(3 - i).toBuilder()).getForGood()).isTrue();
    }
    assertThat(resume()).startsWith("FAILED").contains("c refuses: it has recorded another set");
    assertThat(said).allMatch(message -> message.getOpenAnswer().getPads().isEmpty());
  }

  @Test
  void aMemberSignsNoSmallSetNoOtherJobAndNoOtherModel() {
    OpenRequest good = closedRound(job(4, ""), 4);
    assertThat(
            ask("a", good.toBuilder().removeContributions(0).removeContributions(0)).getRefusal())
        .contains("the set has 2 updates");
    assertThat(
            ask("a", good.toBuilder().setContributions(1, good.getContributions(0))).getRefusal())
        .contains("out of order");
    assertThat(
            ask(
                    "a",
                    good.toBuilder()
                        .setJobJson(good.getJobJson().concat(ByteString.copyFromUtf8(" "))))
                .getRefusal())
        .contains("not that of this site's log");
    assertThat(ask("a", good.toBuilder().setBaseDigest(LogEntry.NOTHING.toProto())).getRefusal())
        .contains("not that of this site's log");
    assertThat(
            ask(
                    "a",
                    good.toBuilder()
                        .setContributions(
                            0,
                            good.getContributions(0).toBuilder()
                                .setSiteKey(LogEntry.NOTHING.toProto())))
                .getLacking())
        .isNotEmpty();
    assertThat(ask("a", good.toBuilder().removeContributions(0)).hasAgreement()).isTrue();
    assertThat(resume()).startsWith("COMPLETED");
    assertThat(logged()).contains("THE LOG NAMES OTHER UPDATES IN ROUND 1");
  }

  @Test
  void sitesWithAnotherJobOrContextAreRefusedByNameAndTheRestGoOn() {
    passes =
        (site, message) -> {
          if (site.equals("d") && message.hasTaskOffer()) {
            message
                .getTaskOfferBuilder()
                .setJobJson(
                    message.getTaskOffer().getJobJson().concat(ByteString.copyFromUtf8(" ")));
          } else if (site.equals("e") && message.hasUploadOffer()) {
            message.getUploadOfferBuilder().setContext(LogEntry.NOTHING.toProto());
          }
          return true;
        };
    assertThat(play(job(5, FOUR), 5)).startsWith("COMPLETED");
    assertEachRoundAdded(14.0 / 6 / 16);
    assertThat(logged()).contains("other bytes of the job", "site e has masked for another model");
  }

  @Test
  void aContributorWithAWrongKeySpoilsItsRoundAndNoModel() {
    passes =
        (site, message) -> {
          if (site.equals("e") && message.hasUploadOffer()) {
            MaskKey other = new MaskKey(new byte[32]);
            JobRow job = row();
            message
                .getUploadOfferBuilder()
                .setSiteKey(
                    Members.state(
                        job.runId(),
                        new SiteName("e"),
                        other,
                        clock.instant(),
                        text -> SiteCertificates.sign(material("e"), text)))
                .setContext(
                    new MaskedRound(
                            job.runId(),
                            1,
                            Digest.fromHex(ledger.head(job.runId()).orElseThrow().digest()),
                            job.jobDigest(),
                            JobMasks.members(ledger, job).orElseThrow())
                        .context(other.publicKey())
                        .toProto());
          }
          return true;
        };
    assertThat(play(job(5, FOUR), 5))
        .startsWith("FAILED")
        .contains("no 3 answers of 4 members fit");
    assertThat(ledger.models(row().runId())).hasSize(1);
    passes = (site, message) -> true;
    assertThat(play(plain(), 5))
        .as("a round that was not published is no repeat")
        .startsWith("COMPLETED");
  }

  @Test
  void withTooFewMembersTheJobPausesInTimeDespiteARestart() {
    passes = (site, message) -> !message.hasOpenRequest() || site.compareTo("c") < 0;
    submit(job(4, ""), 4);
    time.advance(10_000);
    startCoordinator();
    assertThat(play())
        .startsWith("PAUSED")
        .contains("missing: [c, d]", "destroy their keys from 2");
    assertThat(time.nowMillis()).isBetween(15_000L, 16_000L);
    var unused = core.jobs().resume("job");
    play();
    assertThat(time.nowMillis()).isBetween(30_000L, 31_000L);
    assertThat(resume()).startsWith("COMPLETED");
  }

  @Test
  void aMemberAnswersWhileItWorksForAnotherJob() {
    closedRound(job(4, ""), 4);
    String run = row().runId();
    passes = (site, message) -> !message.hasUploadOffer();
    submit(plain(), 4);
    time.advance(100);
    var unused = core.jobs().resume("job");
    time.advance(100);
    assertThat(ledger.models(run)).hasSize(2);
    assertThat(ledger.models(row().runId())).hasSize(1);
  }

  @Test
  void aMemberThatLostItsHomeOnlyContributesAndOneWithoutLogFetchesIt() throws IOException {
    closedRound(job(4, ""), 4);
    ScratchDirectory.deleteTree(directory.resolve("a"));
    start("a");
    ScratchDirectory.deleteTree(directory.resolve("b/log"));
    start("b");
    assertThat(ask("b", requests.get(0).toBuilder()).hasAgreement()).isTrue();
    assertThat(resume()).startsWith("COMPLETED");
    assertEachRoundAdded(30.0 / 10 / 16);
    assertThat(logged()).contains("member a has lost its key");
  }

  @Test
  void oneMemberRestoredFromABackupOpensNoSecondSet() throws IOException {
    OpenRequest all = closedRound(job(4, ""), 4);
    byte[] backup = Files.readAllBytes(keyOf("a"));
    List.of("a", "b", "c")
        .forEach(member -> assertThat(ask(member, all.toBuilder()).hasAgreement()).isTrue());
    Files.write(keyOf("a"), backup);
    start("a");
    assertThat(
            Stream.of("a", "b", "c", "d")
                .filter(
                    member -> ask(member, all.toBuilder().removeContributions(0)).hasAgreement()))
        .containsExactly("a", "d");
  }

  @Test
  void halfAnEntryIsCutOffAndAFlippedBitFailsClosed() throws IOException {
    OpenRequest all = closedRound(job(4, ""), 4);
    Files.write(keyOf("a"), new byte[] {0, 0, 0, 1, 7}, StandardOpenOption.APPEND);
    start("a");
    assertThat(ask("a", all.toBuilder()).hasAgreement()).isTrue();
    assertThat(keyOf("a")).hasSize(19 + 32 + 2 * 104);
    byte[] sound = Files.readAllBytes(keyOf("a"));
    for (int at : new int[] {0, 30, 158, 200, 258}) {
      byte[] bytes = sound.clone();
      bytes[at] ^= 1;
      Files.write(keyOf("a"), bytes);
      start("a");
      assertThat(ask("a", all.toBuilder().removeContributions(0)).getRefusal())
          .as("byte %d", at)
          .isNotEmpty();
    }
  }

  @Test
  void aKeyIsDestroyedAfterNinetySilentDays() {
    closedRound(job(4, ""), 4);
    clock = Clock.offset(clock, Duration.ofDays(89));
    start("a");
    assertThat(keyOf("a")).exists();
    clock = Clock.offset(clock, Duration.ofDays(2));
    start("a");
    assertThat(keyOf("a")).doesNotExist();
  }

  @Test
  void aClosedRoundFailsWhenAnUpdateIsDiscarded() throws IOException {
    closedRound(job(4, ""), 4);
    Files.write(directory.resolve("runs/job/spool/1.1/a.part"), new byte[1]);
    requests.clear();
    assertThat(resume()).startsWith("FAILED").contains("damaged updates were discarded");
    assertThat(requests).isEmpty();
  }

  @Test
  void aJobIsStoppedWhileItOpens() {
    passes = (site, message) -> !message.hasOpenRequest();
    submit(job(4, ""), 4);
    time.advance(2_000);
    var unused = core.jobs().stop("job");
    assertThat(play()).startsWith("STOPPED");
    assertThat(ledger.attempt(row().runId(), 1).orElseThrow().phase())
        .isEqualTo(AttemptRow.Phase.FAILED);
    assertThat(keyOf("a")).doesNotExist();
  }

  @Test
  void aSiteThatMissedTheEndDestroysItsKeyThoughAnotherJobRuns() {
    closedRound(job(4, ""), 4);
    Path key = keyOf("a");
    clients.get("a").stop();
    time.advance(0);
    var unused = core.jobs().stop("job");
    submit(plain(), 4);
    assertThat(key).exists();
    start("a");
    assertThat(key).doesNotExist();
  }

  @Test
  void aBitThatTurnsWhileMembersAreAwaitedIsNotFolded() throws IOException {
    passes = (site, message) -> !message.hasOpenRequest();
    submit(job(4, ""), 4);
    time.advance(2_000);
    Path spool = directory.resolve("runs/job/spool/1.1/a.part");
    byte[] bytes = Files.readAllBytes(spool);
    bytes[1] ^= 1;
    Files.write(spool, bytes);
    passes = (site, message) -> true;
    assertThatThrownBy(this::play)
        .hasMessageContainingAll("a.part has digest", "discarding fails the job");
    bytes[1] ^= 1;
    Files.write(spool, bytes);
    startCoordinator();
    assertThat(play()).startsWith("COMPLETED");
    assertEachRoundAdded(30.0 / 10 / 16);
  }

  @Test
  void membersAreNotShownADamagedNonceSoTheRestoredFileStillOpens() throws IOException {
    Path spool = directory.resolve("runs/job/spool/1.1/a.part");
    passes = (site, message) -> !(site.equals("d") && message.hasUploadCommit());
    JobSpec job = job(4, "");
    submit(job, 4);
    time.advance(2_000);
    byte[] sound = Files.readAllBytes(spool);
    byte[] damaged = sound.clone();
    damaged[job.updateLayout().trainableCount() * MaskFormat.VALUE_BYTES] ^= 1;
    Files.write(spool, damaged);
    passes = (site, message) -> true;
    toSite.get("d").close("cut"); // it comes back, and commits its update
    assertThatThrownBy(this::play).hasMessageContaining("a.part has digest");
    Files.write(spool, sound);
    startCoordinator();
    assertThat(play()).startsWith("COMPLETED");
    assertEachRoundAdded(30.0 / 10 / 16);
  }

  @Test
  void aRoundWaitsForItsMembers() {
    passes =
        (site, message) -> {
          if (site.compareTo("c") < 0 && message.hasEvaluationReport()) {
            toSite.get(site).close("gone");
            clients.get(site).stop();
            return false;
          }
          return true;
        };
    assertThat(play(job(3, FOUR), 5))
        .startsWith("FAILED")
        .contains("3 members with their keys are needed", "[c, d]");
  }

  @Test
  void anOldSiteIsNotAskedAndAsAMemberFailsTheJob() {
    capabilitiesOfE = List.of(Caller.SOLVED_HEADS);
    assertThat(play(job(4, "members: [a, b, e]"), 5))
        .startsWith("FAILED")
        .contains("members [e] did not connect");
    assertThat(logged()).contains("site=e is not asked: its Tributary is older than 0.5.0");
  }

  @Test
  void aMemberThatGivesNoKeyIsNamed() {
    passes = (site, message) -> !(site.equals("b") && message.hasTaskOffer());
    assertThat(play(job(4, FOUR), 4)).startsWith("FAILED").contains("members [b] gave no key");
  }

  @Test
  void aSiteThatDemandsMasksRefusesJobsWithoutThemAndSmallSums() {
    policy = SitePolicy.builder().require(Requirement.SECURE_AGGREGATION).leastCohort(4).build();
    assertThat(PolicyChecks.objectionToModel(policy, plain()).orElseThrow())
        .contains("requires secure aggregation");
    assertThat(PolicyChecks.objectionToModel(policy, job(4, "")).orElseThrow())
        .contains("least-cohort is 4");
    play(plain(), 4);
    play(job(4, ""), 4);
    assertThat(said).noneMatch(Envelope::hasUploadOffer);
  }

  @Test
  void inventedMembersAreRefused() throws IOException {
    trust("a");
    play(job(4, ""), 4);
    assertNothingLeft("of the members are in this site's policy.trusted-sites, but 3 must be");
  }

  @Test
  void inventedContributorsAreRefused() throws IOException {
    trust("a", "b", "c");
    OpenRequest all = closedRound(job(5, FOUR), 5);
    int b =
        all.getContributionsList().stream()
            .map(Contribution::getSiteKey)
            .toList()
            .indexOf(Members.claim(statements(List.of("b")).get(0)).getX25519());
    assertThat(ask("a", all.toBuilder().removeContributions(b)).getRefusal())
        .startsWith("2 of the contributors");
    assertThat(resume()).startsWith("COMPLETED");
  }

  @Test
  void whatNeedsSingleUpdatesIsRefusedOrOff() {
    JobSpec job = job(4, "");
    assertThat(job.aggregation()).isEqualTo(AggregationRules.UNBOUNDED);
    assertThat(job.update().maxWeight()).isEqualTo(65_536);
    assertThatThrownBy(() -> job.withAggregation(AggregationRules.of("median", Map.of())))
        .hasMessageContaining("needs single updates");
    assertThatThrownBy(() -> job.with(0, 1, job.round().withCohort(4, 2)))
        .hasMessageContaining("at least 3");
    assertThatThrownBy(() -> job(4, "members: [a, b, b]")).hasMessageContaining("each once");
  }
}

package io.tributary.coordinator.job;

import com.google.protobuf.ByteString;
import io.tributary.common.config.OneLine;
import io.tributary.common.masks.MaskedRound;
import io.tributary.common.masks.MaskedSum;
import io.tributary.common.masks.Members;
import io.tributary.common.masks.Ring;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Contribution;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.OpenAnswer;
import io.tributary.common.wire.v1.OpenRequest;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.common.wire.v1.SiteKeys;
import io.tributary.coordinator.ledger.MaskRow;
import io.tributary.coordinator.round.RoundEffect;
import io.tributary.coordinator.round.RoundEvent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The conversation with the members of one closed round: first t of them sign its set, then they
 * answer for it. Only the result is durable; after a restart the same set is asked for again.
 * Confined to the owner's thread.
 */
final class Opening {
  /** A member that is silent, or has refused for a reason that may pass, is asked this often. */
  static final long ASK_AGAIN_MILLIS = 10_000;

  private static final int STATEMENTS_A_MESSAGE = 500;
  private static final Logger LOG = LoggerFactory.getLogger(Opening.class);

  private final JobContext context;
  private final JobMasks masks;
  private final TaskId task;
  private final MaskedSum sum;
  private final Members members;
  private final OpenRequest request;
  private final ByteString set;
  private final ByteString setDigest;
  private final Map<SiteName, SignedStatement> agreed = new HashMap<>();
  private final SortedSet<SiteName> awaited;
  private final SortedSet<SiteName> answered = new TreeSet<>();
  private final SortedMap<SiteName, String> refusals = new TreeMap<>();
  private final Set<SiteName> supplied =
      new HashSet<>(); // with key statements, since they were last reminded
  private long remindedMillis;

  /**
   * Asks nobody yet.
   *
   * @param sum prepared
   * @param nonces of the updates, in their order
   */
  Opening(
      JobContext context,
      TaskId task,
      MaskedRound round,
      List<RoundEffect.Contribution> updates,
      MaskedSum sum,
      List<ByteString> nonces) {
    this(
        context,
        task,
        round,
        sum,
        contributions(context.masks().orElseThrow().uploadKeys(task.round()), updates, nonces));
  }

  private static Stream<Contribution> contributions(
      Map<SiteName, ByteString> keys,
      List<RoundEffect.Contribution> updates,
      List<ByteString> nonces) {
    return IntStream.range(0, updates.size())
        .mapToObj(i ->
            Contribution.newBuilder()
                .setSiteKey(keys.get(updates.get(i).site()))
                .setNonce(nonces.get(i))
                .setUpdateDigest(ByteString.fromHex(updates.get(i).receipt().updateDigest()))
                .build());
  }

  /** The same for any parts. The sum of an evaluation is opened in memory only. */
  Opening(
      JobContext context,
      TaskId task,
      MaskedRound round,
      MaskedSum sum,
      Stream<Contribution> parts) {
    this.context = context;
    this.masks = context.masks().orElseThrow();
    this.task = task;
    this.sum = sum;
    this.members = round.members();
    this.awaited = new TreeSet<>(members.names());
    List<Contribution> contributions =
        parts
            .sorted(
                Comparator.comparing(
                    Contribution::getSiteKey, ByteString.unsignedLexicographicalComparator()))
            .toList();
    this.request =
        OpenRequest.newBuilder()
            .setKey(task.toProto())
            .setBaseDigest(round.base().toProto())
            .addAllContributions(contributions)
            .setCommittee(members.committee())
            .setJobJson(context.job().jobJson())
            .build();
    this.set = round.set(contributions);
    this.setDigest = Digest.sha256(set.toByteArray()).toProto();
    this.remindedMillis = context.now() - ASK_AGAIN_MILLIS;
  }

  /** Asks all members for what they owe, if it is time. */
  void remind() {
    if (context.now() - remindedMillis >= ASK_AGAIN_MILLIS) {
      remindedMillis = context.now();
      awaited.forEach(this::connected);
    }
  }

  /** A site is there; what it was sent before may be lost. */
  void connected(SiteName site) {
    supplied.remove(site);
    ask(site);
  }

  private boolean isAgreed() {
    return agreed.size() >= members.threshold();
  }

  private boolean owes(SiteName site) {
    return awaited.contains(site) && (isAgreed() || !agreed.containsKey(site));
  }

  private void ask(SiteName site) {
    if (owes(site)) {
      OpenRequest.Builder asked = request.toBuilder();
      if (isAgreed()) {
        members
            .names()
            .forEach(member ->
                asked.addAgreed(agreed.getOrDefault(member, SignedStatement.getDefaultInstance())));
      }
      boolean unusedSent =
          context.gateway().send(site, Envelope.newBuilder().setOpenRequest(asked).build());
    }
  }

  /** Takes a member's answer; returns how the opening ends with it, if it does. */
  Optional<RoundEvent> received(SiteName site, OpenAnswer answer) {
    if (!owes(site) || !answer.getKey().equals(request.getKey())) {
      return Optional.empty();
    }
    if (!answer.getRefusal().isEmpty()) {
      refused(site, OneLine.of(answer.getRefusal()));
      if (answer.getForGood()) {
        context.gateway().needChanged();
        awaited.remove(site);
      }
    } else if (!answer.getSetDigest().equals(setDigest)) {
      refused(site, "it answers for another set");
    } else if (!answer.getLacking().isEmpty()) {
      supply(
          site,
          ChunkSet.fromBytes(request.getContributionsCount(), answer.getLacking().toByteArray()));
    } else if (answer.hasAgreement()) {
      signed(site, answer.getAgreement().getSignature());
    } else if (answer.getPads().size() != Ring.PACKED_BYTES) {
      refused(
          site,
          "its answer has %d bytes, not %d".formatted(answer.getPads().size(), Ring.PACKED_BYTES));
    } else {
      awaited.remove(site);
      refusals.remove(site);
      answered.add(site);
      context.gateway().needChanged();
      Optional<MaskedSum.Opened> opened =
          sum.answered(members.names().indexOf(site) + 1, answer.getPads());
      if (opened.isPresent()) {
        keep(opened.get());
        return Optional.of(new RoundEvent.Opened(context.now()));
      }
    }
    return awaited.isEmpty() || awaited.size() + answered.size() < members.threshold()
        ? Optional.of(
            new RoundEvent.AggregationFailed(
                context.now(),
                task.attempt(),
                "its sum cannot be opened, go on with `tributary job clone --from-head`: "
                    + obstacles(false)))
        : Optional.empty();
  }

  private void refused(SiteName site, String why) {
    if (!why.equals(refusals.put(site, why))) {
      LOG.warn("task={} member {} does not open the sum: {}", task, site, why);
    }
  }

  private void signed(SiteName site, ByteString signature) {
    if (isAgreed()) {
      return;
    }
    if (!masks.verifier.holds(members.row(site).orElseThrow().getPublicKey(), set, signature)) {
      refused(site, "its signature is not by the key that the committee names");
      return;
    }
    refusals.remove(site);
    agreed.put(site, SignedStatement.newBuilder().setSignature(signature).build());
    if (isAgreed()) {
      awaited.forEach(this::ask);
    }
  }

  private void supply(SiteName site, ChunkSet lacking) {
    if (!supplied.add(site)) {
      return;
    }
    for (int i = lacking.next(0); i >= 0; ) {
      SiteKeys.Builder keys = SiteKeys.newBuilder().setRunId(task.runId());
      for (int bytes = 0;
          i >= 0
              && keys.getStatementsCount() < STATEMENTS_A_MESSAGE
              && bytes < context.limits().maxControlFrameBytes() / 2;
          i = lacking.next(i + 1)) {
        SignedStatement statement = masks.statement(request.getContributions(i).getSiteKey());
        bytes += statement.getSerializedSize();
        keys.addStatements(statement);
      }
      boolean unusedSent =
          context.gateway().send(site, Envelope.newBuilder().setSiteKeys(keys).build());
    }
    ask(site);
  }

  private void keep(MaskedSum.Opened opened) {
    List<String> by = opened.by().stream().map(x -> members.rows().get(x - 1).getSite()).toList();
    answered.stream()
        .filter(site -> !by.contains(site.value()))
        .forEach(site ->
            LOG.warn(
                "task={} member {}'s answer, or the correction for {} in one of the updates,"
                    + " does not fit",
                task,
                site,
                site));
    if (task.kind() == TaskId.Kind.EVALUATE) {
      var unusedSame = sum.with(opened.key());
      return;
    }
    context
        .ledger()
        .keepMask(
            task.runId(),
            new MaskRow(task.round(), MaskRow.Kind.OPENED, String.join(" ", by), opened.key()));
    context.crash().reached(CrashMoment.KEY_OPENED);
  }

  /** Returns the members whose answers could still open the sum. */
  SiteNeed need() {
    return new SiteNeed(
        0,
        site -> true,
        Map.of(),
        Set.copyOf(awaited),
        Math.max(1, members.threshold() - answered.size()));
  }

  /** Why the sum is not open, for people. */
  String obstacles(boolean withSilent) {
    List<String> parts = new ArrayList<>();
    parts.add(
        (answered.size() >= members.threshold()
                ? "no %d answers of %d members fit, so an update or an answer is wrong"
                : "%d of %d members must answer to open the secure sum")
            .formatted(members.threshold(), members.rows().size()));
    List<SiteName> silent =
        awaited.stream().filter(site -> owes(site) && !refusals.containsKey(site)).toList();
    if (withSilent && !silent.isEmpty()) {
      parts.add("missing: " + silent);
    }
    refusals.forEach((site, why) -> parts.add(site + " refuses: " + why));
    return String.join("; ", parts);
  }
}

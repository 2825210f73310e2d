package io.tributary.coordinator.job;

import com.google.protobuf.ByteString;
import io.tributary.common.algorithm.AggregationRefusedException;
import io.tributary.common.algorithm.FoldInput;
import io.tributary.common.algorithm.UpdateReader;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.masks.MaskedRound;
import io.tributary.common.masks.MaskedSum;
import io.tributary.common.masks.Members;
import io.tributary.common.program.ClosingTotal;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Contribution;
import io.tributary.common.wire.v1.MaskedScores;
import io.tributary.common.wire.v1.OpenAnswer;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.coordinator.round.EvaluationState;
import io.tributary.coordinator.round.RoundEvent;
import io.tributary.coordinator.round.SiteState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the sites' parts of a {@link ClosingTotal}, and has the members open it. The model does
 * not depend on it, so any trouble only withholds the total. Confined to the owner's thread.
 */
@NullMarked
final class ScoreOpening {
  private static final Logger LOG = LoggerFactory.getLogger(ScoreOpening.class);

  /** The members have just evaluated, so they are there or will not come soon. */
  private static final long WAIT_MILLIS = 30_000;

  private final JobContext context;
  private final ClosingTotal total;
  private final JobMasks masks;
  private final MaskedRound round;
  private final Map<SiteName, MaskedScores> parts = new HashMap<>();

  private record Asking(
      Opening opening, MaskedSum sum, Runnable cancelWait, Consumer<Optional<AnswerSums>> then) {}

  private Optional<Asking> asking = Optional.empty();

  ScoreOpening(JobContext context, ClosingTotal total, ModelReference model) {
    this.context = context;
    this.total = total;
    this.masks = context.masks().orElseThrow();
    this.round =
        new MaskedRound(
            context.runId(),
            ClosingTotal.ROUND,
            Digest.fromHex(model.digest()),
            context.job().jobDigest(),
            masks.members());
  }

  /** Keeps a site's part, if it has the right length and one of that site's keys. */
  void reported(SiteName site, MaskedScores part) {
    SignedStatement key = masks.statement(part.getSiteKey());
    if (key != null
        && Members.claim(key).getSite().equals(site.value())
        && part.getUpload().size() == total.values().bytes() + round.members().trailerBytes()) {
      parts.putIfAbsent(site, part);
    }
  }

  /** Opens the sum over the sites that have reported, and hands it over exactly once. */
  void open(EvaluationState.Finished evaluation, Consumer<Optional<AnswerSums>> then) {
    List<MaskedScores> counted =
        evaluation.tasks().entrySet().stream()
            .filter(task -> task.getValue().state() instanceof SiteState.Reported)
            .map(task -> parts.getOrDefault(task.getKey(), MaskedScores.getDefaultInstance()))
            .toList();
    if (counted.size() < context.spec().round().quorum()
        || counted.size() > context.program().maxSites()
        || counted.contains(MaskedScores.getDefaultInstance())) {
      then.accept(withheld("it needs a quorum of sites, and a part from each that gives a loss"));
      return;
    }
    List<FoldInput> inputs = counted.stream().map(part -> input(part.getUpload())).toList();
    MaskedSum sum = total.values().sum(round, inputs);
    List<ByteString> nonces;
    try {
      nonces = sum.prepare();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Opening opening =
        new Opening(
            context,
            new TaskId(context.runId(), 0, 1, TaskId.Kind.EVALUATE),
            round,
            sum,
            IntStream.range(0, counted.size())
                .mapToObj(i ->
                    Contribution.newBuilder()
                        .setSiteKey(counted.get(i).getSiteKey())
                        .setNonce(nonces.get(i))
                        .setUpdateDigest(inputs.get(i).digest().toProto())
                        .build()));
    Runnable cancelWait =
        context
            .timer()
            .schedule(context.now() + WAIT_MILLIS, () -> end(withheld(opening.obstacles(true))));
    asking = Optional.of(new Asking(opening, sum, cancelWait, then));
    opening.remind();
  }

  private static FoldInput input(ByteString upload) {
    UpdateReader reader =
        new UpdateReader() {
          @Override
          public void read(long offsetBytes, ByteBuffer into) {
            upload.substring((int) offsetBytes, (int) offsetBytes + into.remaining()).copyTo(into);
          }

          @Override
          public void close() {}
        };
    return new FoldInput(() -> reader, 1, Digest.sha256(upload.toByteArray()));
  }

  void memberConnected(SiteName site) {
    asking.ifPresent(asked -> asked.opening().connected(site));
  }

  void memberAnswered(SiteName site, OpenAnswer answer) {
    asking.ifPresent(asked ->
        asked
            .opening()
            .received(site, answer)
            .ifPresent(event ->
                end(
                    event instanceof RoundEvent.Opened
                        ? read(asked.sum())
                        : withheld(asked.opening().obstacles(false)))));
  }

  private Optional<AnswerSums> read(MaskedSum sum) {
    try {
      return Optional.of(total.read(sum.sums()));
    } catch (IOException | AggregationRefusedException e) {
      return withheld("a site has sent wrong numbers");
    }
  }

  private Optional<AnswerSums> withheld(String why) {
    LOG.warn("job={} has no total of its scores: {}", context.runId(), why);
    return Optional.empty();
  }

  private void end(Optional<AnswerSums> found) {
    asking.ifPresent(asked -> {
      asking = Optional.empty();
      asked.cancelWait().run();
      asked.then().accept(found);
    });
  }
}

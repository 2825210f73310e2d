package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tributary.client.train.LocalTrainer;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.KebabCase;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.receipts.Pseudonyms;
import io.tributary.common.receipts.StatementBodies;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.Json;
import io.tributary.common.store.Sha256;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.v1.JobStage;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.common.wire.v1.TaskOffer;
import io.tributary.common.wire.v1.UploadOffer;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.LogReplay;
import io.tributary.coordinator.store.SpoolEncryption;
import io.tributary.coordinator.views.JobViews;
import io.tributary.training.TrainingEngine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * What every kind of round must do. The files in {@code recorded-rounds} hold what release f0be87fc
 * sends and signs, or for a later kind the version that first recorded it. Never change one: stored
 * jobs and older sites rely on those bytes.
 */
@Tag("slow")
@Timeout(300)
class RoundProgramContractTest extends VirtualFederation {
  private static final String KINDS = "io.tributary.simulation.virtual.RoundKind#all";

  private final TrainingEngine engine = new TrainingEngine();
  private JobStage.Kind offeredStage = JobStage.Kind.KIND_UNSPECIFIED;

  @Override
  LocalTrainer trainer(String site) {
    return new ScriptedTrainer(SITES.indexOf(site) + 1, directory.resolve(site), engine);
  }

  /** Fixes each site's split, since one in a hundred random secrets draws no validation record. */
  @Override
  void start(String site) {
    Path privacy = directory.resolve(site).resolve("privacy");
    if (!Files.exists(privacy)) {
      super.start(site);
      try {
        byte[] drawn = Files.readAllBytes(privacy.resolve("split"));
        byte[] fixed = new byte[drawn.length];
        Files.write(privacy.resolve("split"), fixed);
        Path head = privacy.resolve("head");
        Files.writeString(
            head, Files.readString(head).replace(Sha256.hex(drawn), Sha256.hex(fixed)));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    super.start(site);
  }

  @AfterEach
  void closeEngine() {
    engine.close();
  }

  @ParameterizedTest
  @MethodSource(KINDS)
  void offersUploadsAndLogAreTheRecordedOnes(RoundKind kind, boolean masked) throws Exception {
    List<String> lines = new ArrayList<>();
    passes =
        (site, message) -> {
          if (site.equals("a") && message.hasTaskOffer()) {
            TaskOffer offer = message.getTaskOffer();
            lines.add(
                "offer %s %s stage=%s bytes=%s"
                    .formatted(
                        offer.getKey().getKind(),
                        offer.getKey().getRound(),
                        HexFormat.of()
                            .formatHex(withoutNoise(kind, offer.getStage()).toByteArray()),
                        offer.getModel().getTotalBytes()));
          }
          return true;
        };
    submit(kind.job(directory, masked), 4);
    assertCompletesAndReplays();
    lines.addAll(log());
    for (RoundRecord record : JobViews.records(ledger, row())) {
      lines.add(
          "record %s %s loss=%s statistics=%s: %s"
              .formatted(
                  record.round(),
                  record.outcome(),
                  row().spec().protectsRecords() ? "random" : record.heldOut().loss(),
                  Json.of(record.heldOut().statistics()),
                  record.reason()));
    }
    assertThat(lines).containsExactlyElementsOf(Files.readAllLines(recorded(kind, masked)));
  }

  @ParameterizedTest
  @MethodSource("programs")
  void killsOfTheCoordinatorAndOfASiteChangeNoBit(RoundKind kind, boolean masked) throws Exception {
    Set<List<Object>> killed = new HashSet<>();
    kills =
        (who, moment) ->
            Set.of(COORDINATOR, "d").contains(who)
                && moment != CrashMoment.JOB_SUBMITTED
                && killed.add(List.of(who, moment, offeredStage));
    Map<String, Set<ByteString>> uploads = new HashMap<>();
    passes =
        (site, message) -> {
          if (message.hasTaskOffer()) {
            offeredStage = withoutNoise(kind, message.getTaskOffer().getStage()).getKind();
          } else if (message.hasUploadOffer()) {
            UploadOffer offer = message.getUploadOffer();
            uploads
                .computeIfAbsent(site + offer.getKey().getRound(), any -> new HashSet<>())
                .add(offer.getUpdate().toByteString());
            if (kind == RoundKind.NOISY_HEAD || kind == RoundKind.JOINT_STEPS) {
              assertThat(account(site).statement().runs().get(0).updates())
                  .as("charged before it leaves")
                  .isEqualTo(offer.getKey().getRound());
            }
          }
          return true;
        };
    submit(kind.job(directory, masked), 4);

    assertCompletesAndReplays();
    assertThat(killed).hasSizeGreaterThan(kind == RoundKind.STATISTICS ? 2 : 10);
    assertThat(uploads.values()).as("a task has one answer").allMatch(sent -> sent.size() == 1);
    if (kind == RoundKind.NOISY_HEAD) {
      assertThat(account("d").statement().spent()).isBetween(7.95, 8.0);
    }
    assertThat(Files.readAllLines(recorded(kind, masked))).containsSequence(log());
  }

  @ParameterizedTest
  @MethodSource("programs")
  @CsvSource("SOLVED_HEAD, true")
  void aLostSiteIsLeftOutOrAwaited(RoundKind kind, boolean masked) throws Exception {
    int lostIn = kind == RoundKind.STATISTICS ? 0 : 2;
    passes =
        (site, message) -> {
          boolean lost =
              site.equals("d")
                  && message.hasTaskOffer()
                  && message.getTaskOffer().getKey().getRound() >= lostIn;
          if (lost) {
            time.execute(clients.remove(site)::stop);
          }
          return !lost;
        };
    submit(kind.job(directory, masked), 4);
    assertThat(time.runUntil(() -> !clients.containsKey("d"))).isTrue();

    if (kind == RoundKind.ANALYSIS
        || (masked
            && Set.of(RoundKind.SOLVED_HEAD, RoundKind.CONTINUED_HEAD, RoundKind.TABLE_HEAD)
                .contains(kind))) {
      time.advance(120_000);
      assertThat(log()).hasSize(lostIn);
      passes = (site, message) -> true;
      start("d");
      assertCompletesAndReplays();
      assertThat(Files.readAllLines(recorded(kind, masked))).containsSequence(log());
    } else {
      assertCompletesAndReplays();
      assertThat(log().stream().skip(lostIn + 1L)).noneMatch(line -> line.contains("d:"));
      List<RoundRecord> records = JobViews.records(ledger, row());
      assertThat(records.get(records.size() - 1).heldOut().sites())
          .filteredOn(site -> site.state().equals("reported"))
          .extracting(RoundRecord.SiteLoss::site)
          .containsExactly("a", "b", "c");
    }
  }

  /** Each program, and each way in which a site answers. */
  static Stream<Arguments> programs() {
    Set<Object> variants =
        Set.of(
            RoundKind.TRAINING,
            RoundKind.SITE_STATE,
            RoundKind.LATE_WORK,
            RoundKind.BEST_MODEL,
            RoundKind.SOLVED_HEAD);
    return RoundKind.all().filter(each -> !variants.contains(each.get()[0]));
  }

  /** After a noisy census, the sums so far choose what is asked, and how vectors are scaled. */
  private static JobStage withoutNoise(RoundKind kind, JobStage stage) {
    return kind == RoundKind.NOISY_HEAD && stage.getExchange() > 1
        ? stage.toBuilder().clearKind().clearStandardization().build()
        : stage;
  }

  private static Path recorded(RoundKind kind, boolean masked) {
    return Path.of(
        "src/test/resources/recorded-rounds",
        KebabCase.of(kind) + (masked ? "-masked.txt" : ".txt"));
  }

  private void assertCompletesAndReplays() {

    assertThat(play()).startsWith("COMPLETED");
    assertThat(
            LogReplay.replay(
                CoordinatorHome.job(directory, "job"),
                ledger,
                row(),
                SpoolEncryption.NONE,
                directory.resolve("scratch")))
        .hasSameSizeAs(ledger.models(row().runId()))
        .allMatch(round -> round.outcome() == LogReplay.Round.Outcome.REPRODUCED);
  }

  /** Returns the signed entries with their uploads, without what noise and masks make random. */
  private List<String> log() throws StatementException {
    JobSpec job = row().spec();
    Pseudonyms pseudonyms = new Pseudonyms(row().pseudonymKey());
    List<String> lines = new ArrayList<>();
    for (SignedStatement signed : ledger.log(row().runId(), 0, Integer.MAX_VALUE)) {
      LogEntry entry = StatementBodies.entry(signed.getBody());
      SortedSet<String> uploads = new TreeSet<>();
      for (UploadRow upload : ledger.uploads(row().runId(), entry.sequence())) {
        for (LogEntry.Folded folded : entry.folded()) {
          if (folded.pseudonym().equals(pseudonyms.of(upload.site()))) {
            uploads.add(
                "%s: %s bytes %s weight %s"
                    .formatted(
                        upload.site(),
                        upload.totalBytes(),
                        job.privacy() == null ? brief(folded.updateDigest()) : "random",
                        job.protectsRecords()
                            ? "random"
                            : folded.weight()
                                + " "
                                + folded.counted().map(Object::toString).orElse("-")));
          }
        }
      }
      lines.add(
          "entry %s model=%s state=%s opened=%s %s"
              .formatted(
                  entry.sequence(),
                  job.protectsRecords() ? "random" : brief(entry.resultDigest()),
                  entry
                      .optimizerState()
                      .map(state -> job.protectsRecords() ? "random" : brief(state))
                      .orElse("none"),
                  entry.opened().isPresent(),
                  uploads));
    }
    return lines;
  }

  private static String brief(Digest digest) {
    return digest.hex().substring(0, 12);
  }
}

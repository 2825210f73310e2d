package io.tributary.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.certs.CertificateAuthority;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.receipts.Ed25519ReceiptSigner;
import io.tributary.common.receipts.ReceiptSigner;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.scheduling.Membership;
import io.tributary.coordinator.scheduling.ScriptedSites;
import io.tributary.coordinator.scheduling.ScriptedSites.Manner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * When a queued job starts and as which job, in seeded federations. A changed line changes what
 * some site is asked to run. The file target/recorded-plans.txt has the lines of the last run.
 */
@Tag("slow")
class RecordedPlansTest {
  private static final String TEXTS = "model: {from: a}, data: {classes: [x, y]}";
  private static final SortedMap<String, String> JOBS =
      new TreeMap<>(
          Map.of(
              "table",
              ScriptedSites.TABLE,
              "private-table",
              ScriptedSites.TABLE + ScriptedSites.PRIVATE,
              "masked-table",
              ScriptedSites.TABLE + ", privacy: {masked: true}",
              "classifier",
              TEXTS,
              "private-classifier",
              TEXTS + ScriptedSites.PRIVATE,
              "writer",
              "model: {from: a}"));
  private static final List<String> KEYS =
      List.of(
          "",
          "",
          "",
          "round: {cohort: 3}",
          "round: {quorum: 3}",
          "sites: [a, b, c]",
          "validation-sites: [a]");

  /** Further ones would draw other federations. StrictestSiteTest has those with requirements. */
  private static final List<Manner> MANNERS =
      List.copyOf(EnumSet.range(Manner.WILLING, Manner.LARGE));

  @TempDir Path directory;

  @Test
  void everyJobStartsWhenAndAsItWasRecorded() throws IOException {
    Path pki = directory.resolve("pki");
    CertificateAuthority.local(pki);
    ReceiptSigner signer =
        new Ed25519ReceiptSigner(TlsMaterial.loadReceipts(pki, Clock.systemUTC()));
    List<String> lines = new ArrayList<>();
    Random random = new Random(118);
    while (lines.size() < Integer.getInteger("tributary.plans", 240)) {
      for (var kind : JOBS.entrySet()) {
        String keys = KEYS.get(random.nextInt(KEYS.size()));
        Membership.Mode mode =
            random.nextInt(4) == 0 ? Membership.Mode.ONE_JOB : Membership.Mode.SERVING;
        List<Manner> manners =
            Stream.generate(() ->
                    random.nextInt(3) == 0
                        ? Manner.WILLING
                        : MANNERS.get(random.nextInt(MANNERS.size())))
                .limit(random.nextInt(2, 6))
                .toList();
        ScriptedSites sites =
            new ScriptedSites(
                directory.resolve("home-" + lines.size()),
                signer,
                mode,
                kind.getValue() + ", " + keys,
                manners);
        lines.add(
            "%s {%s} %s %s: %s".formatted(kind.getKey(), keys, mode, manners, decision(sites)));
      }
    }
    Files.write(Path.of("target/recorded-plans.txt"), lines);
    assertThat(lines)
        .as("only a site's size, or its lack of exact sums, changes how a job trains")
        .filteredOn(line -> line.matches(".*changed .*(local|rounds).*"))
        .allMatch(line -> line.matches(".*LARGE.*|(masked-)?table .*(SMALL|NO_SUMS).*"));
    assertThat(lines)
        .containsExactlyElementsOf(
            Files.readAllLines(Path.of("src/test/resources/recorded-plans.txt")));
  }

  private static String decision(ScriptedSites sites) {
    JobRow row = sites.submit();
    String wait = row.state() == JobState.QUEUED ? row.reason() + "; " : "";
    for (int second = 0; second < 4_000; second++) {
      if (row.state() != JobState.QUEUED) {
        JobSpec job = row.spec();
        return "%safter %d s, %d of %d sites, %d rounds, head %s, changed %s"
            .formatted(
                wait,
                second,
                job.round().quorum(),
                job.round().cohort(),
                job.rounds(),
                job.local().head(),
                JobKeys.differences(JobKeys.of(sites.job.job()), JobKeys.of(job)).stream()
                    .map(key -> key.replaceFirst("\\..*", ""))
                    .distinct()
                    .sorted()
                    .toList());
      }
      sites.timer.advance(1_000);
      row = sites.ledger.job(row.runId()).orElseThrow();
    }
    return wait + "stays queued";
  }
}

package io.tributary.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tributary.certs.CertificateAuthority;
import io.tributary.common.audit.Audit;
import io.tributary.common.job.JobSpec;
import io.tributary.common.receipts.CertifiedVerifier;
import io.tributary.common.receipts.Ed25519ReceiptSigner;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.wire.Caller;
import io.tributary.common.wire.v1.Evidence;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.SqliteLedger;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RestoreGuardTest {
  @TempDir Path home;

  private TlsMaterial keys(String federation) {
    var unused = CertificateAuthority.local(home.resolve(federation));
    return TlsMaterial.loadReceipts(home.resolve(federation), Clock.systemUTC());
  }

  private static Caller showing(SignedStatement entry) {
    return new Caller(
        new SiteName("north"),
        ByteString.EMPTY,
        "",
        List.of(),
        Evidence.newBuilder().addEntries(entry).addReceipts(entry).build());
  }

  @Test
  void onlyWhatThisFederationHasSignedStopsItsCoordinator() throws IOException {
    TlsMaterial own = keys("own");
    TlsMaterial other = keys("other");
    JobSpec spec =
        JobSpec.fromYaml(
            "{name: a, rounds: 1, model: {preset: gpt-tiny}, round: {cohort: 1}, local: {learning-rate: 1, steps: 1}}");
    JobRow job =
        new JobRow(
            "a.00000000",
            "a",
            spec,
            JobState.QUEUED,
            "",
            ByteString.copyFrom(new byte[32]),
            Instant.EPOCH);
    LogEntry entry =
        new LogEntry(
            job.runId(),
            0,
            LogEntry.NOTHING,
            job.jobDigest(),
            0,
            LogEntry.NOTHING,
            List.of(),
            List.of(),
            job.jobDigest(),
            Optional.empty(),
            Instant.now());
    SignedStatement signed = new Ed25519ReceiptSigner(own).sign(entry);
    try (SqliteLedger ledger =
        SqliteLedger.open(home.resolve("ledger.db"), home.resolve("native"))) {
      assertThat(ledger.addJob(job)).isTrue();
      RestoreGuard guard =
          new RestoreGuard(home, ledger, new CertifiedVerifier(own.root()), Audit.NONE);
      assertThat(guard.objection(showing(new Ed25519ReceiptSigner(other).sign(entry)))).isEmpty();
      assertThat(
              guard.objection(
                  showing(
                      signed.toBuilder().setSignature(ByteString.copyFrom(new byte[64])).build())))
          .isEmpty();
      assertThat(guard.objection(showing(SignedStatement.getDefaultInstance()))).isEmpty();
      assertThat(guard.objection(showing(signed))).isPresent();
    }
  }
}

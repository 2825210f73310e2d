package io.tributary.coordinator.page;

import static io.tributary.common.page.Sheet.facts;
import static io.tributary.common.page.Sheet.row;

import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.page.Sheet.Look;
import io.tributary.common.page.Sheet.Section;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.Trait;
import io.tributary.common.receipts.CertifiedVerifier;
import io.tributary.common.receipts.LogChain;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** A job's signed log, verified as far as a page has read it. */
final class VerifiedLog {

  private static final int ENTRIES_AT_ONCE = 100;

  private final Ledger ledger;
  private final JobRow row;
  private final LogChain chain;
  private String broken; // why the log does not verify
  private Section log;

  VerifiedLog(Ledger ledger, JobRow row, X509Certificate root) {
    this.ledger = ledger;
    this.row = row;
    this.chain = new LogChain(new CertifiedVerifier(root));
  }

  /** Verifies a bounded number of new entries, so that a live page never waits long. */
  Section advance(int roundsDone) {
    int lastRound =
        Trait.EXTRA_STEPS.holdsFor(row.spec())
            ? ledger.head(row.runId()).map(ModelRow::round).orElse(0)
            : roundsDone;
    if (log == null || (broken == null && chain.nextSequence() <= lastRound)) {
      verify(lastRound, entry -> {});
    }
    return log;
  }

  /** Verifies all entries. */
  Section whole(int lastRound, Consumer<LogEntry> verified) {
    boolean more = true;
    while (more) {
      more = verify(lastRound, verified);
    }
    return log;
  }

  /** The hash of the newest entry; empty unless all were verified up to this round. */
  Optional<String> digest(int lastRound) {
    return broken == null && chain.nextSequence() > lastRound
        ? Optional.of(chain.headHash().hex())
        : Optional.empty();
  }

  /** Verifies some more entries; returns whether there were any. */
  private boolean verify(int lastRound, Consumer<LogEntry> verified) {
    List<SignedStatement> more = ledger.log(row.runId(), chain.nextSequence(), ENTRIES_AT_ONCE);
    try {
      for (SignedStatement entry : more) {
        chain.append(entry);
        chain.last().ifPresent(verified);
      }
    } catch (StatementException e) {
      broken = e.getMessage();
    }
    int newest = chain.nextSequence() - 1;
    String unit = RoundProgram.of(row.spec()).logUnit() + " ";
    log =
        new Sheet.Facts(
            "Signed log",
            facts(
                "signatures and chain, when first read",
                broken != null
                    ? Cell.of("NOT VALID at " + unit + (newest + 1) + ": " + broken, Look.BAD)
                    : newest < 0
                        ? "no entry yet"
                        : Cell.of(
                            "verified up to " + unit + newest,
                            newest < lastRound ? Look.WARN : Look.GOOD),
                "its hash: compare it by telephone with a site's own page",
                newest < 0 ? null : Cell.hash(chain.headHash().hex())));
    return broken == null && !more.isEmpty();
  }
}

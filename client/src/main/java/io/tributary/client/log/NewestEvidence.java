package io.tributary.client.log;

import io.tributary.client.home.SiteHome;
import io.tributary.common.config.OneLine;
import io.tributary.common.receipts.LogFile;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.receipts.StatementVerifier;
import io.tributary.common.wire.v1.Evidence;
import io.tributary.common.wire.v1.SignedStatement;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What a site shows in its hello, so that a coordinator notices a home from a backup. */
public final class NewestEvidence {
  private static final Logger LOG = LoggerFactory.getLogger(NewestEvidence.class);
  private static final int MOST_RUNS = 4;

  private NewestEvidence() {}

  /**
   * The last receipt and log entry of the newest runs, as far as they fit. Receipts come first:
   * they are short however many sites a round has.
   */
  public static Evidence of(
      ReceiptStore receipts, Path logs, StatementVerifier verifier, int mostBytes) {
    Evidence shown = Evidence.getDefaultInstance();
    List<Evidence> parts = new ArrayList<>();
    try {
      for (Map.Entry<String, Integer> newest : receipts.newestRounds(MOST_RUNS).entrySet()) {
        receipts
            .signed(newest.getKey(), newest.getValue())
            .ifPresent(receipt -> parts.add(Evidence.newBuilder().addReceipts(receipt).build()));
      }
      for (Path log :
          SiteHome.newestFirst(logs, "*" + LogFile.SUFFIX).stream().limit(MOST_RUNS).toList()) {
        lastEntry(log, verifier)
            .ifPresent(entry -> parts.add(Evidence.newBuilder().addEntries(entry).build()));
      }
    } catch (IOException e) {
      LOG.warn(
          "not all receipts and logs can be read ({}): check the disk and its permissions",
          OneLine.of(e));
    }
    for (Evidence part : parts) {
      if (shown.getSerializedSize() + part.getSerializedSize() <= mostBytes) {
        shown = shown.toBuilder().mergeFrom(part).build();
      }
    }
    return shown;
  }

  /** Nothing of another federation's log, which is not this coordinator's to see. */
  private static Optional<SignedStatement> lastEntry(Path log, StatementVerifier verifier)
      throws IOException {
    SignedStatement[] last = {SignedStatement.getDefaultInstance()};
    try {
      LogFile.read(log, entry -> last[0] = entry);
    } catch (StatementException e) {
      LOG.debug("{} ends in half an entry", log, e);
    }
    try {
      verifier.entry(last[0]);
      return Optional.of(last[0]);
    } catch (StatementException e) {
      return Optional.empty();
    }
  }
}

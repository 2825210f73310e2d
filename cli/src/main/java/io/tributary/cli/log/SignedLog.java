package io.tributary.cli.log;

import static io.tributary.common.config.UserErrorException.failed;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.receipts.LogChain;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.receipts.LogFile;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.receipts.StatementVerifier;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * One run's transparency log, wherever it lies: read as far as it holds. Reading changes nothing.
 *
 * @param title where it lies, for messages
 * @param entries hands over every entry in order, verified or not
 */
record SignedLog(String title, Entries entries) {
  /** For when only all of the log counts. */
  public static final Good IGNORED = (statement, entry) -> {};

  private static final int PAGE = 64;

  /** Reads a log. */
  @FunctionalInterface
  public interface Entries {
    void read(LogFile.Entries reader) throws IOException, StatementException;
  }

  /** Takes each entry that holds. */
  @FunctionalInterface
  public interface Good {
    /** The next one, in order. */
    void entry(SignedStatement statement, LogEntry entry) throws IOException;
  }

  /** A site's log, or an exported one. */
  public static SignedLog of(Path file) {
    return new SignedLog(
        file.toString(),
        reader -> {
          if (!Files.isRegularFile(file)) {
            throw failed(
                "%s %s: name a %s file of a site, or one of `tributary log export`"
                    .formatted(
                        file,
                        Files.exists(file) ? "is not a file" : "does not exist",
                        LogFile.SUFFIX));
          }
          LogFile.read(file, reader);
        });
  }

  /** A run's log in a coordinator's ledger, read page by page. */
  public static SignedLog of(Ledger ledger, JobRow run) {
    return new SignedLog(
        "the ledger's log of run " + run.runId(),
        reader -> {
          int read = 0;
          List<SignedStatement> next;
          do {
            next = ledger.log(run.runId(), read, PAGE);
            for (SignedStatement entry : next) {
              reader.next(entry);
            }
            read += next.size();
          } while (next.size() == PAGE);
        });
  }

  /**
   * Checks all of it.
   *
   * @throws UserErrorException of kind FAILED at the first entry that does not hold; those before
   *     it were handed over
   */
  public LogChain.Summary check(StatementVerifier verifier, Good good) {
    LogChain chain = new LogChain(verifier);
    try {
      entries.read(statement -> next(chain, statement, good));
    } catch (StatementException e) {
      throw failed(
          "%s does not hold at entry %s: %s. %s. Nothing was changed: keep it as it is, and compare"
                  .formatted(title, chain.nextSequence(), e.getMessage(), goodPart(chain))
              + " it with the copies of the coordinator and of other sites",
          e);
    } catch (IOException e) {
      throw failed(
          title + " cannot be read (" + OneLine.of(e) + "): check the path and its permissions", e);
    }
    return chain
        .summary()
        .orElseThrow(() ->
            failed(
                title
                    + " has no entries: the run has published no model yet, or the file is"
                    + " empty"));
  }

  private static void next(LogChain chain, SignedStatement statement, Good good)
      throws StatementException {
    LogEntry entry = chain.append(statement);
    try {
      good.entry(statement, entry);
    } catch (IOException e) {
      throw failed(
          "the entry cannot be written (" + OneLine.of(e) + "): make room and try again", e);
    }
  }

  private static String goodPart(LogChain chain) {
    return switch (chain.nextSequence()) {
      case 0 -> "No entry of it can be verified";
      case 1 -> "Entry 0 before it holds";
      default -> "Entries 0 to " + (chain.nextSequence() - 1) + " before it hold";
    };
  }
}

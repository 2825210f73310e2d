package io.tributary.client.log;

import io.tributary.common.config.OneLine;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.receipts.StatementBodies;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireConnection;
import io.tributary.common.wire.v1.LogEntries;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.common.wire.v1.TaskOutcome;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps {@link SiteLog} complete over one connection: takes the entries that the coordinator sends,
 * and asks for those that are lacking. It also asks for the receipt of each update that the log
 * names as this site's, if the site has none: a damaged outbox forgets what it has sent.
 *
 * <pre>
 *   LogEntries(n) ──► follows ──► kept ──► (more were announced) ──► LogRequest(next)
 *                 └─► entries before n are lacking ────────────────► LogRequest(first lacking)
 * </pre>
 *
 * <p>A run that ended while this site was away is not announced any more, so a new connection
 * begins by asking for the entries of the newest receipts. The same entry is asked for once on a
 * connection: a coordinator that cannot give it is not asked for ever. Confined to the agent's
 * thread.
 */
public final class LogFollower {
  private static final Logger LOG = LoggerFactory.getLogger(LogFollower.class);

  /** Most runs whose logs are followed on one connection. */
  private static final int MAX_RUNS = 64;

  /** Most runs that are asked for because their receipts are newer than their logs. */
  private static final int MAX_RUNS_WITH_RECEIPTS = 8;

  private final SiteLog log;
  private final ReceiptStore receipts;
  private final Map<String, Progress> runs = new HashMap<>();

  /** How far the log of a run is known to go, and what was asked for. */
  private static final class Progress {
    private int announced = -1;
    private int asked = -1;
    private boolean answered = true;
    private String pseudonym; // null until a receipt tells it
    private int compared; // so many entries were held against the receipts
    private final Set<Integer> owedReceipts = new HashSet<>(); // by round
  }

  public LogFollower(SiteLog log, ReceiptStore receipts) {
    this.log = log;
    this.receipts = receipts;
  }

  /** Asks for the entries that should tell what became of this site's newest updates. */
  public void opened(WireConnection connection) {
    try {
      for (Map.Entry<String, Integer> newest :
          receipts.newestRounds(MAX_RUNS_WITH_RECEIPTS).entrySet()) {
        String run = newest.getKey();
        if (!log.hasForked(run)) {
          Progress progress = new Progress();
          progress.announced = newest.getValue();
          runs.put(run, progress);
          askForMore(run, progress, List.of(), connection);
        }
      }
    } catch (IOException e) {
      LOG.error(
          "cannot read receipts or repair logs ({}): make room, check permissions", OneLine.of(e));
    }
  }

  /** Whether an answer is still to come. */
  public boolean isOwed() {
    return runs.values().stream()
        .anyMatch(progress -> !progress.answered || !progress.owedReceipts.isEmpty());
  }

  /** Whether an outcome is the first answer to a question for its receipt. */
  public boolean cameAsAsked(TaskOutcome outcome) {
    Progress progress = runs.get(outcome.getKey().getRunId());
    return progress != null
        && outcome.hasReceipt()
        && progress.owedReceipts.remove(outcome.getKey().getRound());
  }

  /**
   * Takes entries in.
   *
   * @throws ProtocolException if one is not signed under the root, or not what the message says
   */
  public void received(LogEntries message, WireConnection connection) {
    String run = message.getRunId();
    if (!TaskId.isRunId(run)) {
      throw new ProtocolException("log entries came of a run whose id breaks its grammar");
    }
    if (log.hasForked(run)) {
      return; // what is known is evidence; more of it adds nothing
    }
    Progress progress = runs.get(run);
    if (progress == null) {
      if (runs.size() >= MAX_RUNS) {
        throw new ProtocolException(
            "log entries of more than " + MAX_RUNS + " runs came over one connection");
      }
      progress = new Progress();
      runs.put(run, progress);
    }
    progress.answered = true;
    try {
      for (SignedStatement entry : message.getEntriesList()) {
        if (!take(run, entry, progress)) {
          return;
        }
      }
      askForMore(run, progress, message.getEntriesList(), connection);
    } catch (IOException e) {
      // Training goes on: the entries are asked for again on the next connection.
      LOG.error(
          "run={} cannot keep the transparency log ({}): make room, check permissions",
          run,
          OneLine.of(e));
    }
  }

  private void askForMore(
      String run, Progress progress, List<SignedStatement> came, WireConnection connection)
      throws IOException {
    int next = log.next(run);
    List<Integer> rounds = withoutReceipt(run, progress, came, next);
    boolean lacksEntries = next <= progress.announced && next > progress.asked;
    if (lacksEntries) {
      progress.asked = next;
      progress.answered = false;
      LOG.info("run={} asks for log entries from {} on", run, next);
    }
    if (!rounds.isEmpty()) {
      LOG.info("run={} asks for its receipts of rounds {}", run, rounds);
    }
    if (lacksEntries || !rounds.isEmpty()) {
      connection.send(ClientMessages.logRequest(run, next, rounds));
    }
  }

  /**
   * The rounds whose receipts are owed from now on. The file is read once on a connection; after
   * that the entries are compared as they come.
   */
  private List<Integer> withoutReceipt(
      String run, Progress progress, List<SignedStatement> came, int next) throws IOException {
    List<Integer> rounds = new ArrayList<>();
    try {
      if (progress.pseudonym != null) {
        for (SignedStatement entry : came) {
          compare(entry, progress, next, rounds);
        }
      } else if (next > 0) {
        progress.pseudonym = receipts.pseudonym(run).orElse(null);
        if (progress.pseudonym != null) {
          log.read(run, entry -> compare(entry, progress, next, rounds));
        }
      }
    } catch (StatementException e) {
      LOG.warn("run={} cannot look for missing receipts: {}", run, e.getMessage());
    }
    return rounds;
  }

  private void compare(SignedStatement statement, Progress progress, int next, List<Integer> rounds)
      throws StatementException {
    LogEntry entry = StatementBodies.entry(statement.getBody());
    int round = entry.sequence();
    if (round < progress.compared || round >= next) {
      return; // it came twice, or is not kept yet
    }
    progress.compared = round + 1;
    if (progress.owedReceipts.size() < ClientMessages.MAX_RECEIPT_ROUNDS
        && entry.folded().stream().anyMatch(update -> update.pseudonym().equals(progress.pseudonym))
        && !receipts.has(entry.runId(), round)) {
      progress.owedReceipts.add(round);
      rounds.add(round);
    }
  }

  private boolean take(String run, SignedStatement entry, Progress progress) throws IOException {
    try {
      SiteLog.Taken taken = log.add(run, entry);
      if (taken.what() == SiteLog.Added.NEW) {
        LOG.info("run={} log entry {} kept", run, taken.sequence());
      }
      progress.announced = Math.max(progress.announced, taken.sequence());
      return taken.what() != SiteLog.Added.FORK;
    } catch (StatementException e) {
      throw new ProtocolException("a log entry of run " + run + " is not valid: " + e.getMessage());
    }
  }
}

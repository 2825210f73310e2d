package io.tributary.coordinator.store;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Json;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.LedgerException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies one job's records to {@code rounds.jsonl}, one JSON object a line, once they are in the
 * ledger. The copy is written anew from the ledger at start, and before the next record whenever a
 * write has failed, so that it never says anything else than the ledger.
 */
public final class LedgerRoundJournal implements Consumer<RoundRecord> {
  private static final Logger LOG = LoggerFactory.getLogger(LedgerRoundJournal.class);

  private record Attempt(int round, int attempt) {}

  private final String runId;
  private final Ledger ledger;
  private final Path file;
  private final SerialExecutor lane;
  private final Set<Attempt> written = new HashSet<>(); // confined to the lane once made
  private boolean stale; // confined to the lane once made: the copy lacks something

  private LedgerRoundJournal(String runId, Ledger ledger, Path file, Executor pool) {
    this.runId = runId;
    this.ledger = ledger;
    this.file = file;
    this.lane = new SerialExecutor(pool);
  }

  /**
   * Writes the copy anew and makes a journal that goes on with it.
   *
   * @param file {@code rounds.jsonl}
   * @param pool where records are written, one at a time
   * @throws IOException when the copy cannot be written
   */
  public static LedgerRoundJournal open(String runId, Ledger ledger, Path file, Executor pool)
      throws IOException {
    LedgerRoundJournal journal = new LedgerRoundJournal(runId, ledger, file, pool);
    journal.rewrite();
    return journal;
  }

  /**
   * Completes the copy of an ended job: a crash may have come between its end and its last line.
   */
  public static void complete(String runId, Ledger ledger, Path file) throws IOException {
    long bytes =
        ledger.records(runId).stream()
            .mapToLong(json -> line(json).getBytes(StandardCharsets.UTF_8).length + 1)
            .sum();
    if (Files.exists(file) && Files.size(file) != bytes) {
      new LedgerRoundJournal(runId, ledger, file, Runnable::run).rewrite();
    }
  }

  @Override
  public void accept(RoundRecord record) {
    lane.execute(() -> {
      try {
        write(new Attempt(record.round(), record.attempt()), Json.of(record));
      } catch (IOException | LedgerException e) {
        stale = true;
        LOG.error(
            "round {} is recorded, but not in {} yet: {}", record.round(), file, e.toString());
      }
    });
  }

  private void write(Attempt attempt, String json) throws IOException {
    if (stale || !written.add(attempt)) { // the ledger knows which record of an attempt stands
      rewrite();
    } else {
      appendLine(json);
    }
  }

  private void rewrite() throws IOException {
    StringBuilder lines = new StringBuilder();
    Set<Attempt> attempts = new HashSet<>();
    for (String json : ledger.records(runId)) {
      JsonNode node = Json.MAPPER.readTree(json);
      attempts.add(new Attempt(node.path("round").asInt(), node.path("attempt").asInt()));
      lines.append(line(json)).append('\n');
    }
    DurableFiles.write(file, lines.toString().getBytes(StandardCharsets.UTF_8));
    written.clear();
    written.addAll(attempts);
    stale = false;
  }

  /** A record that a released version stored has the keys of that version alone. */
  private static String line(String stored) {
    try {
      return stored.contains("\"run\":") == stored.contains("\"job\":")
          ? stored
          : Json.of(Json.MAPPER.readValue(stored, RoundRecord.class));
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void appendLine(String json) throws IOException {
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      long end = channel.size();
      ByteBuffer bytes = ByteBuffer.wrap((json + "\n").getBytes(StandardCharsets.UTF_8));
      while (bytes.hasRemaining()) {
        end += channel.write(bytes, end);
      }
      DurableFiles.force(channel, file, true);
    }
  }
}

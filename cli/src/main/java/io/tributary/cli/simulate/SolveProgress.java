package io.tributary.cli.simulate;

import io.tributary.cli.progress.TimeLeft;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Says how far the sites of a simulation are in solving the head. Safe for several threads. */
@NullMarked
final class SolveProgress {
  private final TimeLeft timeLeft = new TimeLeft(System::nanoTime);
  private int sequence; // of the exchange in work; 0 if there is none
  private int exchange;
  private boolean encodes;
  private long encoded;
  private long total;

  /** Sites that drop out of an exchange are asked again, and are in no round's record. */
  synchronized boolean hasBegun() {
    return total > 0;
  }

  synchronized void advanced(int ofSequence, boolean encoding, long records, long ofAll) {
    if (ofSequence != sequence) {
      sequence = ofSequence;
      exchange++;
      encodes = encoding;
      encoded = 0;
    }
    encoded += records;
    total = Math.max(ofAll, encoded);
  }

  synchronized void ended() {
    sequence = 0;
    exchange = 0;
  }

  synchronized Optional<String> text() {
    if (sequence == 0) {
      return Optional.empty();
    }
    return Optional.of(
        "fitting the head: "
            + (encodes
                ? "encoded "
                    + encoded
                    + " of "
                    + total
                    + " records"
                    + timeLeft.after(sequence, encoded, total)
                : "exchange " + exchange));
  }
}

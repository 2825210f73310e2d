package io.tributary.cli.progress;

import io.tributary.client.task.ClientStatus;
import io.tributary.client.task.ClientStatus.Doing;
import io.tributary.common.time.Durations;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Says what the sites of a process do; of several, what the busiest does and how many there are.
 */
public final class SiteLine {
  private static final double MEGA = 1e6;

  private final LongSupplier nanoTime;
  private final TimeLeft timeLeft;
  private long heardBytes;
  private long heardNanos;

  /** A line for the sites of this process. */
  public SiteLine() {
    this(System::nanoTime);
  }

  SiteLine(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.timeLeft = new TimeLeft(nanoTime);
    this.heardNanos = nanoTime.getAsLong();
  }

  /**
   * What is said now.
   *
   * @param sites at least one
   */
  public Activity of(List<ClientStatus> sites) {
    long bytes = sites.stream().mapToLong(ClientStatus::bytesReceived).sum();
    if (bytes != heardBytes) {
      heardBytes = bytes;
      heardNanos = nanoTime.getAsLong();
    }
    ClientStatus busiest =
        sites.stream().max(Comparator.comparing(ClientStatus::doing)).orElseThrow();
    long connected = sites.stream().filter(site -> site.doing() != Doing.CONNECTING).count();
    String who =
        sites.size() == 1
            ? busiest.site() + ": "
            : connected + " of " + sites.size() + " sites connected; " + busiest.site() + ": ";
    String round =
        busiest.headExchange() > 0
            ? "fitting the head, exchange " + busiest.headExchange() + ", "
            : busiest.round() == 0 ? "initial model, " : "round " + busiest.round() + ", ";
    String left =
        busiest.total() == 0
            ? ""
            : timeLeft.after(
                busiest.site() + round + busiest.doing(), busiest.done(), busiest.total());
    String count = busiest.done() + " of " + busiest.total() + left;
    String heard =
        Durations.ofSeconds(TimeUnit.NANOSECONDS.toSeconds(nanoTime.getAsLong() - heardNanos));
    return switch (busiest.doing()) {
      case CONNECTING -> Activity.waiting(who + "no connection to the coordinator yet");
      case WAITING ->
          new Activity(
              who + "connected, waiting for a task",
              false,
              seconds -> " (last message " + heard + " ago)");
      case RECEIVING -> Activity.working(who + round + "receiving the model, part " + count);
      case TRAINING ->
          Activity.working(
              who
                  + round
                  + (busiest.total() == 0
                      ? "preparing to train"
                      : (busiest.headExchange() > 0 ? "record " : "step ") + count));
      case EVALUATING ->
          Activity.working(
              who
                  + round
                  + (busiest.total() == 0 ? "preparing to evaluate" : "evaluated " + count));
      case SENDING ->
          new Activity(
              who
                  + round
                  + String.format(
                      Locale.ROOT, "sending, %.1f MB so far", busiest.bytesSent() / MEGA),
              true,
              seconds -> " (last message " + heard + " ago)");
    };
  }
}

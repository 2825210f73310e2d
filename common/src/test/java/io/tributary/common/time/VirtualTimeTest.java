package io.tributary.common.time;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class VirtualTimeTest {
  private final VirtualTime time = new VirtualTime();
  private final List<String> seen = new ArrayList<>();

  private void saw(String what) {
    seen.add(what + "@" + time.nowMillis());
  }

  @Test
  void timeJumpsToTheNextEventInOrder() {
    Runnable unused = time.schedule(86_400_000, () -> saw("day"));
    unused = time.schedule(5, () -> saw("b"));
    unused = time.schedule(5, () -> saw("c"));
    time.execute(() -> saw("a"));
    assertThat(time.runUntil(() -> seen.size() == 4)).isTrue();
    assertThat(seen).containsExactly("a@0", "b@5", "c@5", "day@86400000");
  }

  @Test
  void whatIsAskedForNowRunsAfterWhatWasAskedForBefore() {
    time.execute(() -> {
      saw("first");
      time.execute(() -> saw("third"));
    });
    time.execute(() -> saw("second"));
    assertThat(time.runUntil(() -> seen.size() == 3)).isTrue();
    assertThat(seen).containsExactly("first@0", "second@0", "third@0");
  }

  @Test
  void timeDoesNotPassForWhatWasCancelled() {
    time.schedule(1_000, () -> saw("never")).run();
    Runnable unused = time.schedule(-5, () -> saw("late"));
    assertThat(time.runUntil(() -> false)).isFalse(); // nothing is left
    assertThat(seen).containsExactly("late@0");
    assertThat(time.nowMillis()).isZero();
  }

  @Test
  void equalTimesComeInTheOrderThatIsAskedFor() {
    int[] place = {3};
    VirtualTime backwards = new VirtualTime(() -> place[0]--);
    for (String what : List.of("a", "b", "c")) {
      Runnable unused = backwards.after(7, () -> seen.add(what));
    }
    assertThat(backwards.runUntil(() -> false)).isFalse();
    assertThat(seen).containsExactly("c", "b", "a");
    assertThat(backwards.ran()).isEqualTo(3);
  }

  @Test
  void whatWasDueWhileTimeSleptIsDueNow() {
    Runnable unused = time.schedule(5, () -> saw("a"));
    unused = time.schedule(20, () -> saw("b"));
    time.sleep(10);
    assertThat(seen).isEmpty();
    assertThat(time.nextMillis()).isEqualTo(10);
    time.advance(5);
    assertThat(seen).containsExactly("a@10");
    assertThat(time.clock().millis()).isEqualTo(15);
  }

  @Test
  void anotherThreadIsRefused() throws InterruptedException {
    AtomicReference<Throwable> thrown = new AtomicReference<>();
    Thread other = new Thread(() -> time.execute(() -> {}), "stranger");
    other.setUncaughtExceptionHandler((thread, failure) -> thrown.set(failure));
    other.start();
    other.join();
    assertThatIllegalStateException()
        .isThrownBy(() -> {
          throw (RuntimeException) thrown.get();
        })
        .withMessageContaining("stranger");
  }
}

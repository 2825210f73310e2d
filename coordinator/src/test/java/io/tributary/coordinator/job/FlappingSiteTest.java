package io.tributary.coordinator.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.time.VirtualTime;
import io.tributary.common.tls.SiteName;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FlappingSiteTest {
  private static final class FakeTimer extends VirtualTime implements Timer {}

  @Test
  void connectingAgainIsNoProgressAndBeingAwayNoStall() {
    FakeTimer timer = new FakeTimer();
    ProgressWatch watch = new ProgressWatch(5_000L, timer, site -> 0);
    Set<SiteName> stalled = new HashSet<>();
    watch.begin(pauses -> stalled.addAll(pauses.keySet()));
    List<SiteName> sites = List.of(new SiteName("mute"), new SiteName("working"));
    for (int step = 1; step <= 3; step++) {
      assertThat(stalled).isEmpty();
      sites.forEach(watch::awaits);
      timer.advance(2_000);
      watch.worked(sites.get(1), step, 9);
      sites.forEach(watch::forget);
      timer.advance(10_000);
    }
    assertThat(stalled).containsExactly(sites.get(0));
  }
}

package io.tributary.coordinator.round;

import static io.tributary.coordinator.round.Rounds.site;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.round.SiteTask.Patience;
import java.util.HashMap;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import org.junit.jupiter.api.Test;

class SiteTasksTest {
  private static final int SITES = 12;
  private static final long GRACE = 40;
  private static final long DEADLINE = 90;

  private static SiteTask task(Random random) {
    List<SiteState> states =
        List.of(
            new SiteState.Offered(),
            new SiteState.Uploading(random.nextInt(3), 3),
            new SiteState.Durable(Rounds.receipt(random.nextInt(3))),
            new SiteState.Folded(Rounds.receipt(1)),
            new SiteState.Refused("no"));
    SiteTask task =
        new SiteTask(
            1,
            states.get(random.nextInt(states.size())),
            OptionalLong.empty(),
            0,
            Patience.FULL,
            false);
    return random.nextInt(3) == 0 ? task.lostAt(random.nextInt(100)) : task;
  }

  /** Everything that is counted along, counted anew; everything that a map answers. */
  private static void requireSame(SiteTasks tasks, SortedMap<SiteName, SiteTask> oracle) {
    assertThat(tasks).isEqualTo(oracle).hasSameHashCodeAs(oracle);
    assertThat(List.copyOf(tasks.keySet())).isEqualTo(List.copyOf(oracle.keySet()));
    assertThat(List.copyOf(tasks.values())).isEqualTo(List.copyOf(oracle.values()));
    for (int i = 0; i < SITES; i++) {
      assertThat(tasks.get(site(i))).isEqualTo(oracle.get(site(i)));
      assertThat(tasks.containsKey(site(i))).isEqualTo(oracle.containsKey(site(i)));
    }
    assertThat(tasks.results())
        .isEqualTo(
            (int)
                oracle.values().stream()
                    .filter(task -> task.state() instanceof SiteState.Durable)
                    .count());
    assertThat(tasks.working())
        .isEqualTo((int) oracle.values().stream().filter(task -> task.state().isWorking()).count());
    assertThat(tasks.nextLookMillis(DEADLINE, GRACE))
        .isEqualTo(
            oracle.values().stream()
                .filter(task -> task.state().isWorking() && task.lostAtMillis().isPresent())
                .mapToLong(task -> task.lostAtMillis().getAsLong() + GRACE)
                .reduce(DEADLINE, Math::min));
  }

  @Property(tries = 200)
  @Tag("slow")
  void isATreeMapThatCountsAlongAndNeverChanges(@ForAll long seed) {
    Random random = new Random(seed);
    SiteTasks tasks = SiteTasks.EMPTY;
    TreeMap<SiteName, SiteTask> oracle = new TreeMap<>();
    for (int step = 0; step < 60; step++) {
      SiteTasks before = tasks;
      TreeMap<SiteName, SiteTask> oracleBefore = new TreeMap<>(oracle);
      if (random.nextInt(8) == 0) {
        long now = random.nextInt(150);
        tasks = tasks.expired(now, GRACE);
        oracle.replaceAll((site, task) -> task.expired(now, GRACE));
      } else if (random.nextInt(8) == 0) {
        tasks = tasks.mapped((site, task) -> task.closed("the end"));
        oracle.replaceAll((site, task) -> task.closed("the end"));
      } else {
        SiteName site = site(random.nextInt(SITES));
        SiteTask task = task(random);
        tasks = tasks.with(site, task);
        oracle.put(site, task);
      }
      requireSame(tasks, oracle);
      requireSame(before, oracleBefore);
      requireSame(SiteTasks.of(new HashMap<>(tasks)), oracle);
    }
  }

  @Test
  void isItselfWhereNothingChanges() {
    SiteTasks tasks = SiteTasks.EMPTY.with(site(1), offered(1));
    assertThat(tasks.with(site(1), offered(1))).isSameAs(tasks);
    assertThat(tasks.mapped((site, task) -> task)).isSameAs(tasks);
    assertThat(tasks.expired(1_000_000, 0)).as("nobody is away").isSameAs(tasks);
  }

  @Test
  void refusesToBeChangedThroughAnyOfAMapsMethods() {
    SiteTasks tasks = SiteTasks.EMPTY.with(site(1), offered(1));
    SiteTask other = offered(2);
    assertThatThrownBy(() -> tasks.put(site(1), other))
        .isInstanceOf(UnsupportedOperationException.class);
    assertThatThrownBy(() -> tasks.remove(site(1)))
        .isInstanceOf(UnsupportedOperationException.class);
    assertThatThrownBy(tasks::clear).isInstanceOf(UnsupportedOperationException.class);
    assertThatThrownBy(() -> tasks.replaceAll((site, task) -> other))
        .isInstanceOf(UnsupportedOperationException.class);
    assertThatThrownBy(() -> tasks.keySet().remove(site(1)))
        .isInstanceOf(UnsupportedOperationException.class);
    assertThatThrownBy(() -> tasks.entrySet().iterator().next().setValue(other))
        .isInstanceOf(UnsupportedOperationException.class);
    assertThat(tasks).containsOnlyKeys(site(1)).containsValue(offered(1));
  }

  private static SiteTask offered(int attempt) {
    return SiteTask.offered(attempt, SiteTask.Patience.FULL);
  }
}

package io.tributary.coordinator.round;

import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.round.SiteTask.Patience;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Sites and where each stands with its task, in the order of names: the immutable map in the states
 * of both machines. Their every event makes a new state out of the old one, and differs in one
 * site: here that costs a search and the copy of an array of references, and the names are shared.
 */
public final class SiteTasks extends AbstractMap<SiteName, SiteTask> {
  /** No site. */
  public static final SiteTasks EMPTY = of(Map.of());

  private final SiteName[] sites; // ascending; shared with other maps, like the tasks never written
  private final SiteTask[] tasks;
  private final Counts counts;

  /** How many tasks are so: counted along, so that no event has to look at all sites. */
  private record Counts(int results, int working, int waitedFor, int hopedFor, int away) {
    static Counts of(SiteTask[] tasks) {
      Counts all = new Counts(0, 0, 0, 0, 0);
      for (SiteTask task : tasks) {
        all = all.plus(task, 1);
      }
      return all;
    }

    Counts plus(SiteTask task, int times) {
      boolean result = task.isDurable() || task.state() instanceof SiteState.Reported;
      int work = task.state().isWorking() ? times : 0;
      return new Counts(
          results + (result ? times : 0),
          working + work,
          waitedFor + (task.patience() == Patience.FULL ? work : 0),
          hopedFor + (task.patience() == Patience.SHORT ? work : 0),
          away + (task.isAway() ? times : 0));
    }
  }

  private SiteTasks(SiteName[] sites, SiteTask[] tasks, Counts counts) {
    this.sites = sites;
    this.tasks = tasks;
    this.counts = counts;
  }

  /** These tasks. */
  public static SiteTasks of(Map<SiteName, SiteTask> tasks) {
    SortedMap<SiteName, SiteTask> sorted = new TreeMap<>(tasks);
    SiteTask[] values = sorted.values().toArray(SiteTask[]::new);
    return new SiteTasks(sorted.keySet().toArray(SiteName[]::new), values, Counts.of(values));
  }

  /** The same with a site's task in place of its old one, if it had any. */
  SiteTasks with(SiteName site, SiteTask task) {
    int index = index(site);
    if (index < 0) {
      return new SiteTasks(
          inserted(sites, -1 - index, site),
          inserted(tasks, -1 - index, task),
          counts.plus(task, 1));
    }
    SiteTask old = tasks[index];
    if (old.equals(task)) {
      return this;
    }
    SiteTask[] changed = tasks.clone();
    changed[index] = task;
    return new SiteTasks(sites, changed, counts.plus(old, -1).plus(task, 1));
  }

  private static <T> T[] inserted(T[] values, int index, T value) {
    List<T> more = new ArrayList<>(Arrays.asList(values));
    more.add(index, value);
    return more.toArray(Arrays.copyOf(values, 0));
  }

  /** The same with these tasks, each in place of its site's old one, if it had any. */
  SiteTasks with(Map<SiteName, SiteTask> more) {
    Map<SiteName, SiteTask> all = new TreeMap<>(this);
    all.putAll(more);
    return of(all);
  }

  /** Only those of them that are so. */
  SiteTasks where(Predicate<SiteTask> isSo) {
    Map<SiteName, SiteTask> found = new TreeMap<>(this);
    found.values().removeIf(isSo.negate());
    return of(found);
  }

  /** The same sites, each with what becomes of its task. */
  SiteTasks mapped(BiFunction<SiteName, SiteTask, SiteTask> change) {
    SiteTask[] changed = new SiteTask[tasks.length];
    Arrays.setAll(changed, i -> change.apply(sites[i], tasks[i]));
    return Arrays.equals(changed, tasks) ? this : new SiteTasks(sites, changed, Counts.of(changed));
  }

  /** The same, with those dropped that have been away for the whole grace. */
  SiteTasks expired(long nowMillis, long graceMillis) {
    return counts.away() == 0 ? this : mapped((site, task) -> task.expired(nowMillis, graceMillis));
  }

  /** Those of them that are given up because they have stood still for so long, as they end. */
  SiteTasks stalled(Map<SiteName, Long> pausesMillis) {
    Map<SiteName, SiteTask> found = new TreeMap<>();
    pausesMillis.forEach((site, pauseMillis) -> {
      SiteTask task = get(site);
      if (task != null && task.isAtWork()) {
        found.put(site, task.stalled(pauseMillis));
      }
    });
    return of(found);
  }

  /** Sites whose update is durable and not folded yet. */
  public Set<SiteName> durable() {
    return where(SiteTask::isDurable).keySet();
  }

  /** How many updates are durable and not folded yet, or how many losses are reported. */
  int results() {
    return counts.results();
  }

  /** How many sites something is expected from, also while they are away. */
  public int working() {
    return counts.working();
  }

  /** How many of those that work are waited for with {@link Patience#FULL}. */
  int waitedFor() {
    return counts.waitedFor();
  }

  /** How many of them are waited for with {@link Patience#SHORT}. */
  int hopedFor() {
    return counts.hopedFor();
  }

  /** When a machine must look at them again: when the first grace ends, or at the deadline. */
  long nextLookMillis(long deadlineMillis, long graceMillis) {
    return counts.away() == 0
        ? deadlineMillis
        : Arrays.stream(tasks)
            .filter(SiteTask::isAway)
            .mapToLong(task -> task.lostAtMillis().getAsLong() + graceMillis)
            .reduce(deadlineMillis, Math::min);
  }

  private int index(Object site) {
    return site instanceof SiteName name ? Arrays.binarySearch(sites, name) : -1;
  }

  // ---- a map's methods; those that would change it throw ----

  @Override
  public SiteTask get(Object site) {
    int index = index(site);
    return index < 0 ? null : tasks[index];
  }

  @Override
  public boolean containsKey(Object site) {
    return index(site) >= 0;
  }

  @Override
  public int size() {
    return sites.length;
  }

  @Override
  public void forEach(BiConsumer<? super SiteName, ? super SiteTask> action) {
    for (int i = 0; i < sites.length; i++) {
      action.accept(sites[i], tasks[i]);
    }
  }

  @Override
  public Set<Map.Entry<SiteName, SiteTask>> entrySet() {
    return new AbstractSet<>() {
      @Override
      public int size() {
        return sites.length;
      }

      @Override
      public Iterator<Map.Entry<SiteName, SiteTask>> iterator() {
        return IntStream.range(0, sites.length)
            .mapToObj(i -> Map.entry(sites[i], tasks[i]))
            .iterator();
      }
    };
  }
}

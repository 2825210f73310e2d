package io.tributary.coordinator.round;

import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.round.RoundEffect.AbortAttempt;
import io.tributary.coordinator.round.RoundEffect.CloseAttempt;
import io.tributary.coordinator.round.RoundEffect.OpenAttempt;
import io.tributary.coordinator.round.RoundEffect.RefuseTask;
import io.tributary.coordinator.round.RoundEffect.ReplaceTasks;
import io.tributary.coordinator.round.SiteTask.Patience;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/** As little of a ledger as one round needs: what a machine's persisting effects write, no more. */
final class PaperLedger {
  enum Phase {
    NONE,
    OPEN,
    CLOSED,
    ABORTED,
    FAILED,
    PUBLISHED
  }

  enum RowState {
    COMMITTED,
    FOLDED,
    LATE,
    DISCARDED
  }

  /** One update's row. */
  static final class Row {
    final SiteName site;
    final int attempt;
    final UpdateReceipt receipt;
    RowState state = RowState.COMMITTED;

    Row(SiteName site, int attempt, UpdateReceipt receipt) {
      this.site = site;
      this.attempt = attempt;
      this.receipt = receipt;
    }
  }

  Phase phase = Phase.NONE;
  int attempt;
  long elapsed;
  String reason = "";
  SortedMap<SiteName, SiteTask> tasks = new TreeMap<>();
  final List<Row> rows = new ArrayList<>();

  void write(RoundEffect.Persist effect) {
    if (effect instanceof OpenAttempt open) {
      require(
          (phase == Phase.NONE && open.attempt() == 1)
              || (phase == Phase.ABORTED && open.attempt() == attempt + 1),
          effect);
      phase = Phase.OPEN;
      attempt = open.attempt();
      elapsed = 0;
      tasks = new TreeMap<>(open.tasks());
    } else if (effect instanceof ReplaceTasks replace) {
      require(phase == Phase.OPEN && replace.attempt() == attempt, effect);
      tasks = new TreeMap<>(replace.tasks());
    } else if (effect instanceof RefuseTask refuse) {
      require(phase == Phase.OPEN && refuse.attempt() == attempt, effect);
      // As in the real ledger, the reason tells an ejection from a failed check.
      tasks.computeIfPresent(
          refuse.site(), (site, task) -> task.with(SiteState.Refused.ofOlderRow(refuse.reason())));
    } else if (effect instanceof CloseAttempt close) {
      require(phase == Phase.OPEN && close.attempt() == attempt, effect);
      close
          .tasks()
          .durable()
          .forEach(site -> require(committed(site).isPresent(), "no row of " + site));
      phase = Phase.CLOSED;
      reason = close.closing();
      tasks = new TreeMap<>(close.tasks());
      rows.stream()
          .filter(row -> row.state == RowState.COMMITTED)
          .filter(row -> !close.tasks().durable().contains(row.site))
          .forEach(row -> row.state = RowState.LATE);
    } else if (effect instanceof AbortAttempt abort) {
      require((phase == Phase.OPEN || phase == Phase.CLOSED) && abort.attempt() == attempt, effect);
      phase = abort.last() ? Phase.FAILED : Phase.ABORTED;
      reason = abort.reason();
      tasks = new TreeMap<>(abort.tasks());
      rows.stream()
          .filter(row -> row.state == RowState.COMMITTED)
          .filter(row -> abort.last() || !abort.tasks().durable().contains(row.site))
          .forEach(row -> row.state = abort.last() ? RowState.DISCARDED : RowState.LATE);
    }
  }

  /** A store commits an update; on another thread, so the machine hears of it later. */
  Optional<Row> commit(SiteName site, int ofAttempt, UpdateReceipt receipt) {
    SiteTask task = tasks.get(site);
    if (phase != Phase.OPEN
        || ofAttempt != attempt
        || task == null
        || task.attempt() != attempt
        || task.state() instanceof SiteState.Late
        || task.state() instanceof SiteState.Refused
        || committed(site).isPresent()) {
      return Optional.empty();
    }
    Row row = new Row(site, ofAttempt, receipt);
    rows.add(row);
    return Optional.of(row);
  }

  void publish(int ofAttempt) {
    require(phase == Phase.CLOSED && ofAttempt == attempt, "publish " + ofAttempt);
    phase = Phase.PUBLISHED;
    rows.stream()
        .filter(row -> row.state == RowState.COMMITTED)
        .forEach(row -> row.state = RowState.FOLDED);
  }

  /** The run ends: its job's ledger discards what is left. */
  void fail() {
    rows.stream()
        .filter(row -> row.state == RowState.COMMITTED)
        .forEach(row -> row.state = RowState.DISCARDED);
    phase = Phase.FAILED;
  }

  /** Whether a site can speak of its task: an ejected one is not heard before it is back. */
  boolean isHeard(SiteName site, int inAttempt) {
    SiteTask task = tasks.get(site);
    return inAttempt <= attempt && task != null && task.attempt() == inAttempt && !task.isEjected();
  }

  Optional<Row> committed(SiteName site) {
    return rows.stream()
        .filter(row -> row.site.equals(site) && row.state == RowState.COMMITTED)
        .findFirst();
  }

  Recovered recovered() {
    SortedMap<SiteName, SiteTask> mine = new TreeMap<>();
    SortedMap<SiteName, SiteTask> excluded = new TreeMap<>();
    List<SiteName> commits = new ArrayList<>();
    tasks.forEach((site, task) -> {
      if (!(task.state() instanceof SiteState.Refused)) {
        mine.put(
            site,
            withRow(
                site,
                new SiteTask(
                    task.attempt(), task.state(), OptionalLong.empty(), 0, Patience.FULL, false)));
      } else if (task.attempt() < attempt) {
        excluded.put(site, task);
      } else {
        mine.put(site, task);
      }
    });
    for (Row row : rows) {
      if (row.state == RowState.COMMITTED
          && mine.get(row.site).state() instanceof SiteState.Durable) {
        commits.add(row.site);
      }
    }
    return new Recovered(
        attempt,
        Recovered.Stage.valueOf(phase.name()),
        elapsed,
        reason,
        SiteTasks.of(mine),
        SiteTasks.of(excluded),
        commits);
  }

  private SiteTask withRow(SiteName site, SiteTask task) {
    return committed(site).map(row -> task.with(new SiteState.Durable(row.receipt))).orElse(task);
  }

  private static void require(boolean holds, Object what) {
    if (!holds) {
      throw new AssertionError("the ledger cannot take " + what);
    }
  }
}

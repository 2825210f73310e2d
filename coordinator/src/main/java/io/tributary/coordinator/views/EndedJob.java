package io.tributary.coordinator.views;

import io.tributary.coordinator.job.JobNote;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.results.RunResult;
import io.tributary.coordinator.store.HomeLedger;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The result and the notes of a job whose coordinator has left its home. */
public record EndedJob(RunResult result, List<JobNote> notes) {
  public static EndedJob in(Path home, String name) {
    return HomeLedger.read(
        home,
        ledger -> {
          JobViews views = new JobViews(ledger, home, JobRow::shownState);
          JobRow row = views.named(name);
          RunResult result = RunResult.of(row.spec(), views.of(row), JobViews.records(ledger, row));
          boolean completed = row.state() == JobState.COMPLETED;
          List<JobNote> notes = new ArrayList<>(result.notes(completed));
          if (completed) {
            views.sites(row).absence().map(JobNote::warning).ifPresent(notes::add);
          }
          if (row.state().isEnded()) {
            notes.addAll(views.notes(row, List::of));
          }
          return new EndedJob(result, notes);
        });
  }
}

package io.tributary.simulation.run;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.tables.Table;
import io.tributary.simulation.virtual.SimulationListener;
import io.tributary.simulation.virtual.SimulationOptions;
import io.tributary.training.scoring.ScoringProgress;

/** Accompanies a simulation, from reading its data to its last round. */
public interface RunListener {
  /** Hears nothing. */
  RunListener SILENT = new RunListener() {};

  /** Something in the data is doubtful; the run goes on. */
  default void warning(String text) {}

  /** Says how the data is read. */
  default void note(String text) {}

  /** Reads a table. Override it to show progress, or to share tables among runs. */
  default Table read(DataSource source) {
    return Table.read(source, DataLimits.standard());
  }

  /** All is checked, and the first round is next. Returns who hears the rounds. */
  default SimulationListener begins(SimulationOptions options) {
    return SimulationListener.SILENT;
  }

  /** The rounds are over. Returns who hears how the test or the comparison goes. */
  default ScoringProgress scoring() {
    return ScoringProgress.SILENT;
  }
}

package io.tributary.simulation.experiment;

/** Hears how many simulations of an experiment have ended. */
public interface Progress {
  void at(int done, int total);
}

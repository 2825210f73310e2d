package io.tributary.simulation.study;

import io.tributary.common.job.JobSpec;
import io.tributary.simulation.virtual.RoundLine;
import io.tributary.simulation.virtual.SimulationListener;
import java.nio.file.Path;
import java.util.concurrent.atomic.LongAdder;

/** One simulation, and how far this process has brought it. */
final class StudyRun implements SimulationListener {
  final Path file;
  final String yaml;
  final JobSpec job;
  final Study.Setting setting;
  private volatile double stepsOfRound;
  final LongAdder tasks = new LongAdder();
  volatile int sites;
  volatile boolean ended;
  volatile boolean elsewhere;
  // Guarded by this.
  private int round;
  private int roundsBefore; // by earlier processes
  private boolean stepped;
  private long steps; // since the last round

  StudyRun(Path file, String yaml, JobSpec job, Study.Setting setting) {
    this.file = file;
    this.yaml = yaml;
    this.job = job;
    this.setting = setting;
  }

  @Override
  public void started(int sites, long smallest, long largest, long stepsOfAll) {
    this.sites = sites;
    stepsOfRound = stepsOfAll * Math.min(1.0, (double) job.round().selectedSites() / sites);
  }

  @Override
  public void taskOver() {
    tasks.increment();
  }

  @Override
  public synchronized void stepDone() {
    stepped = true;
    steps++;
  }

  @Override
  public synchronized void round(RoundLine line) {
    round = line.round();
    roundsBefore = stepped ? roundsBefore : round;
    steps = 0;
  }

  synchronized double rounds() {
    return round + (steps == 0 ? 0 : Math.min(1, steps / stepsOfRound));
  }

  synchronized double roundsHere() {
    return rounds() - roundsBefore;
  }
}

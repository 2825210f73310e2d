package io.tributary.cli.worker;

import java.util.List;

/** What a tried model says, as trial.js shows it. */
record TrialAnswer(String text, List<Score> scores, String note) {
  /** Of a class, or of an entity. */
  record Score(String label, double probability) {}
}

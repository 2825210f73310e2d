package io.tributary.simulation.attack;

import io.tributary.common.privacy.NoisySum;
import io.tributary.training.table.TableEngine;
import java.util.stream.DoubleStream;

/**
 * One step moves the last bias by η · (share − p), where p is the model's mean answer (Wainakh et
 * al., "User-level label leakage from gradients in federated learning", 2022). The candidates give
 * p, and by how much a private job shortens a gradient.
 */
public record LabelAttack() implements Attack {
  @Override
  public Question question() {
    return Question.LABELS;
  }

  @Override
  public double[] answer(Recording recording, int site) {
    Corpus.Rows known = (Corpus.Rows) recording.candidates().get(site);
    double[] shares = new double[recording.job().data().classNames().size()];
    double kept = 0;
    try (TableEngine model = new TableEngine(known.model(), recording.model())) {
      for (int record = 0; record < known.count(); record++) {
        double[] answer = model.predict(known.rows().get(record));
        double slope = 0;
        for (int c = 0; c < shares.length; c++) {
          shares[c] += answer[c] / known.count();
          slope +=
              shares.length == 2 && c == 0
                  ? 0
                  : Math.pow(answer[c] - (c == known.label(record) ? 1 : 0), 2);
        }
        double length =
            Math.sqrt(slope * (1 + DoubleStream.of(known.input(record)).map(x -> x * x).sum()));
        double share = NoisySum.residualShare(-Math.log(answer[known.label(record)]));
        kept += (recording.job().protectsRecords() ? 1 / (length / share + 1) : 1) / known.count();
      }
    }
    float[] bias = recording.moved(site, "output.bias");
    double step = kept * recording.job().local().learningRate();
    for (int c = 0; c < shares.length; c++) { // of two classes the first has no output
      shares[c] += (bias.length > 1 ? bias[c] : c == 1 ? bias[0] : -bias[0]) / step;
    }
    return shares;
  }
}

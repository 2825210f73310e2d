package io.tributary.training.table;

import io.tributary.common.job.AnswerSums;
import io.tributary.training.Evaluation;
import java.util.List;

/** Adds up how well a network's outputs fit their labels, whichever engine has computed them. */
public final class Scores {
  private final double[] answer;
  private final AnswerSums.Counter counter;
  private double loss;
  private double labels;
  private double squares;
  private long rows;
  private long right;

  /** Of so many classes; 1 stands for a number. */
  public Scores(int classes) {
    answer = new double[classes];
    counter = new AnswerSums.Counter(classes);
  }

  /** Computes the loss of one row, and leaves its probabilities, or its number, in the answer. */
  static double loss(float[] outputs, float label, double[] answer) {
    answer[0] = 0; // of two classes the first may have no output
    for (int o = 0; o < outputs.length; o++) {
      answer[answer.length - outputs.length + o] = outputs[o];
    }
    if (answer.length == 1) {
      return (answer[0] - label) * (answer[0] - label);
    }
    double own = answer[(int) label];
    return TableEngine.softmax(answer) - own;
  }

  /** Adds one row. */
  public void add(float[] outputs, float label) {
    rows++;
    loss += loss(outputs, label, answer);
    if (answer.length == 1) {
      labels += label;
      squares += (double) label * label;
    } else {
      counter.add((int) label, answer);
      right += AnswerSums.mostProbable(answer) == (int) label ? 1 : 0;
    }
  }

  /** All that was added. */
  public Evaluation evaluation() {
    if (!Double.isFinite(loss)) {
      return new Evaluation(loss, rows, 0, AnswerSums.NONE);
    }
    return new Evaluation(
        loss,
        rows,
        right,
        answer.length == 1
            ? AnswerSums.of(List.of(), List.of(loss, labels, squares))
            : counter.sums());
  }
}

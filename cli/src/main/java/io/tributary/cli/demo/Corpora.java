package io.tributary.cli.demo;

import io.tributary.client.data.tables.Table;
import io.tributary.common.job.JobSpec;
import io.tributary.examples.shakespeare.SpeakingRole;
import io.tributary.examples.shakespeare.SpokenPlays;
import io.tributary.simulation.attack.Corpus;
import io.tributary.simulation.experiment.OwnJobs;
import java.awt.geom.Line2D;
import java.io.IOException;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The data of the demos as records to attack. */
public final class Corpora {
  private Corpora() {}

  /** MNIST's digits behind one that is drawn here, so that a document may show it. */
  public static Corpus digits(JobSpec job, Table table) {
    double[][] stroke = {
      {8, 7}, {12, 5}, {17, 6}, {18, 9}, {13, 13}, {18, 15}, {19, 19}, {15, 22}, {10, 22}, {7, 19}
    };
    float[] three = new float[28 * 28 + 1];
    for (int pixel = 0; pixel < 28 * 28; pixel++) {
      int x = pixel % 28;
      int y = pixel / 28;
      double distance =
          IntStream.range(1, stroke.length)
              .mapToDouble(i ->
                  Line2D.ptSegDist(
                      stroke[i - 1][0], stroke[i - 1][1], stroke[i][0], stroke[i][1], x, y))
              .min()
              .orElseThrow();
      three[pixel] = (float) Math.max(0, Math.min(1, 1.8 - distance));
    }
    three[28 * 28] = 3;
    return new Corpus.Rows(
        "digits",
        job,
        Stream.concat(Stream.of(three), OwnJobs.rows("digits", job, table).rows().stream().skip(1))
            .toList());
  }

  /** The words of three plays. */
  public static Corpus plays() throws IOException {
    return Corpus.Passages.of(
        "plays", SpokenPlays.read().stream().map(SpeakingRole::text).toList());
  }
}

package io.tributary.common.head;

import io.tributary.common.privacy.SecretStream;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Plays a job's exchanges on vectors of about this length. */
record NoisyExchanges(
    HeadShape shape, boolean tags, NoisyVersion version, double unitSigma, double length) {
  float[] solve(List<List<HeadRecord>> sites) {
    return solve(sites, 32, new SecretStream(new byte[32]), null);
  }

  /** The last site answers only so many exchanges. */
  float[] solve(
      List<List<HeadRecord>> sites,
      int answersOfLast,
      SecretStream noise,
      float @Nullable [] start) {
    NoisyHeadSolver solver = new NoisyHeadSolver(shape, tags, start != null, 32, version);

    double[][] counts = new double[sites.size()][0];
    float[] head = start == null ? new float[shape.size()] : start;
    for (int done = 0; done < 32; done++) {
      boolean census = done == 0;
      double sigma = census ? unitSigma / 2 : unitSigma;
      long[] total = new long[NoisyHeadSums.wordCount(shape, census)];
      for (int site = 0; site < sites.size() - (done < answersOfLast ? 0 : 1); site++) {
        int records = sites.get(site).size();
        ClippedSums sums =
            new ClippedSums(
                shape,
                tags,
                solver.query(),
                solver.standardization().shifted(head, solver.offsets()),
                census
                    ? new Standardization(shape, new float[shape.width()], length)
                    : Standardization.of(shape, solver.standardization().values()));
        sites.get(site).forEach(sums::add);
        double[] released = Arrays.copyOf(sums.withNoise(sigma, noise), total.length);
        released[ClippedSums.length(shape)] = length;
        if (census && !tags && shape.loss() == HeadShape.Loss.SOFTMAX) {
          counts[site] = NoisyHeadSums.classCounts(shape, released, records, sigma);
        }
        long[] words =
            NoisyHeadSums.of(
                    shape,
                    solver.query(),
                    released,
                    records,
                    sigma,
                    NoisyHeadSums.weights(shape, counts[site], records, unitSigma))
                .words();
        Arrays.setAll(total, i -> total[i] + words[i]);
      }
      head = solver.next(head, NoisyHeadSums.read(shape, census, total));
    }
    return head;
  }
}

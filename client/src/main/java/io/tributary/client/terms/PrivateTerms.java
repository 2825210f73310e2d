package io.tributary.client.terms;

import io.tributary.client.data.Records;
import io.tributary.client.train.PrivateData;
import io.tributary.common.job.JobSpec;
import io.tributary.common.program.JointSteps;
import java.util.Locale;

/** A private job, with this site's records and their split. */
public record PrivateTerms(JobSpec job, PrivateData data, Records.Split split) {
  public double rate() {
    return JointSteps.chargedRate(job, split.training().length);
  }

  /**
   * A small site may draw no validation record, and then only trains. A second draw would let a
   * record change sides when the data grows, which the accountant does not allow for.
   */
  public boolean validates() {
    return split.heldOut().length > 0;
  }

  /** Returns a delta as people write it. */
  public static String shown(double delta) {
    return String.format(Locale.ROOT, "%.3e", delta).replaceFirst("\\.?0*e", "e");
  }
}

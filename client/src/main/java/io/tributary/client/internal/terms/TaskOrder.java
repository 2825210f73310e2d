package io.tributary.client.internal.terms;

import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.TaskId;

/**
 * A task that this site has taken on: valid, and within its policy.
 *
 * @param id names it
 * @param jobDigest SHA-256 of the job's JSON as it was offered
 * @param model the weights to do it with
 * @param terms what to do, and what the update consists of
 * @param masking of a masked training; else null
 * @param context of its masks in hexadecimal, once the model is here; else null
 * @param oldMetrics whether the job is spelled as coordinators do that know only the old names of
 *     metrics
 */
public record TaskOrder(
    TaskId id,
    Digest jobDigest,
    Manifest model,
    UpdateTerms terms,
    Masking masking,
    String context,
    boolean oldMetrics) {

  public TaskOrder masked(Masking with, String within) {
    return new TaskOrder(id, jobDigest, model, terms, with, within, oldMetrics);
  }

  public TaskOrder trainedOn(long examples) {
    return new TaskOrder(
        id, jobDigest, model, terms.trainedOn(examples), masking, context, oldMetrics);
  }
}

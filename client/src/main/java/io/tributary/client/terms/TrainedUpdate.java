package io.tributary.client.terms;

import java.util.Map;
import java.util.OptionalDouble;
import org.jspecify.annotations.NullMarked;

/**
 * What may leave of one round's training, before it is encoded or masked.
 *
 * @param values of the update, as they can be written
 * @param note that follows them, if the algorithm has one
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
@NullMarked
public record TrainedUpdate(
    float[] values, OptionalDouble note, Map<String, Double> metrics, long examples) {}

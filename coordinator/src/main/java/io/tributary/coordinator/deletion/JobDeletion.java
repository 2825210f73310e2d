package io.tributary.coordinator.deletion;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * What {@code POST /v1/jobs/NAME/delete} has done. Component names are the JSON's keys and part of
 * the contract.
 *
 * @param job its name
 * @param freedBytes the size of the deleted files that have no other name on the disk
 * @param kept a sentence for each shared file that stays
 */
@NullMarked
public record JobDeletion(String job, long freedBytes, List<String> kept) {}

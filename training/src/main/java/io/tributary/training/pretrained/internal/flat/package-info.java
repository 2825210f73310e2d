/**
 * Copies a checkpoint's tensors into one flat vector. Only {@code PretrainedImport} needs this, for
 * jobs with {@code model.initial-weights}. New families come in as base models.
 */
package io.tributary.training.pretrained.internal.flat;

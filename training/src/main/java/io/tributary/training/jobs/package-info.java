/** Reads the job files that name a pretrained model by {@code model.from}. */
package io.tributary.training.jobs;

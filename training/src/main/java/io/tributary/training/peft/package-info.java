/** Merges a PEFT adapter into its base, so that a job can start from it. */
package io.tributary.training.peft;

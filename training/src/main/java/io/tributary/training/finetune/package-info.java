/**
 * Computes a model that has a frozen base. Unlike a SameDiff graph, which has one fixed shape, it
 * takes sequences of any length packed one below the other, shares the base among engines, and
 * computes logits only where there is a target. Letters: N rows (tokens), d width, V vocabulary.
 */
package io.tributary.training.finetune;

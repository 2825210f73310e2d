/**
 * The layers of a model that has a frozen base, written once against the operations of {@code
 * training.backend}. Unlike a SameDiff graph, which has one fixed shape, it takes sequences of any
 * length packed one below the other, shares the base among engines, and computes logits only where
 * there is a target.
 *
 * <p>Shapes use these letters: N tokens of a micro-batch, A those of them that have a target, d the
 * model's width, V the vocabulary, H query heads, K key-value heads, s the width of a head, r the
 * rank of LoRA.
 */
package io.tributary.training.finetune;

/**
 * The tensor operations that a fine-tuned model is written against. Each sub-package implements
 * them: {@code cpu} with oneDNN and the Vector API, and {@code nd4j} in ND4J's arrays, which a CUDA
 * build keeps on the GPU.
 *
 * <p>Shapes use these letters: N tokens of a micro-batch, d the model's width, V the vocabulary, H
 * query heads, K key-value heads, s the width of a head.
 */
package io.tributary.training.backend;

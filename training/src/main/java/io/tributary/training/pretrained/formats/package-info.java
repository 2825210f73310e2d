/**
 * Reads the files of a checkpoint: safetensors, PyTorch's files, configuration and vocabularies.
 * The files come from strangers, so every reader has bounds.
 */
package io.tributary.training.pretrained.formats;

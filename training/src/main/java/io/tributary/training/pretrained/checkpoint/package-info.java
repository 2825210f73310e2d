/**
 * An open checkpoint: its family, such as BERT or Llama, its heads, and where each of its tensors
 * goes. A key of the configuration that would change the result is understood or refused.
 */
package io.tributary.training.pretrained.checkpoint;

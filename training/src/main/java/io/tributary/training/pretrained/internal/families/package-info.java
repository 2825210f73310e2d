/**
 * Says for BERT, GPT-2, Llama and their relatives which parts a model has, and where each of its
 * tensors goes. A key of the configuration that would change the result is understood or refused.
 */
package io.tributary.training.pretrained.internal.families;

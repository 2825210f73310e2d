/**
 * Imports a Hugging Face checkpoint as a base model or as flat weights, and opens its tokenizer.
 */
package io.tributary.training.pretrained;

/**
 * Joins a family and a head into the description of a base model, with or without its weights at
 * hand. It also packs a checkpoint into the cache.
 */
package io.tributary.training.pretrained.internal.bases;

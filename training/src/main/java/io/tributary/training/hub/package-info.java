/**
 * Downloads models from the Hugging Face hub into the cache that {@code huggingface_hub} uses.
 * Begin at {@link io.tributary.training.hub.Hub}. Nothing here needs ND4J.
 */
package io.tributary.training.hub;

/** Texts while they grow, and the loop in which many of them share a model's steps. */
package io.tributary.training.decode.internal.texts;

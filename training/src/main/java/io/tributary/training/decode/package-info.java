/** Generates text: sampling, beams, and the loop in which many texts share a model's steps. */
package io.tributary.training.decode;

/**
 * Computes the models of {@code model.from} with transformers and PEFT, in a child process that
 * runs the Python package {@code tributary_transformers}.
 */
package io.tributary.training.torch;

/**
 * The innermost loops of fine-tuning, on Java arrays: plain ones, and those of the Vector API where
 * this Java can run them. docs/design/engines.md has the reasons.
 */
package io.tributary.training.kernels;

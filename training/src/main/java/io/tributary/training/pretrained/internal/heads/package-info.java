/**
 * Finds the heads that a checkpoint has, and the names of their classes. It decides whether a job
 * gets the trained head or a new one.
 */
package io.tributary.training.pretrained.internal.heads;

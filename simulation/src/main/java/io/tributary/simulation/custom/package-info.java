/** Aggregation rules and server steps that the caller of a simulation computes, in Python. */
package io.tributary.simulation.custom;

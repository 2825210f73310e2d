/**
 * One simulation, from a job's file and a user's data to its report. Begin at {@link
 * io.tributary.simulation.run.Scenario}.
 */
package io.tributary.simulation.run;

/**
 * Many simulations of one job, and their comparison. Begin at {@link
 * io.tributary.simulation.study.Study}.
 */
package io.tributary.simulation.study;

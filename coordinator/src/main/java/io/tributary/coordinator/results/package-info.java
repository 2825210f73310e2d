/**
 * A job's result as typed values, built from its stored records. The terminal, the pages, the
 * report, CSV, JSON and Python only format it. A new score is a constant of {@code Measure}.
 */
package io.tributary.coordinator.results;

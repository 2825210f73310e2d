/**
 * What a job's live page and its report show: figures, charts, tables and the verified log. The
 * events for TensorBoard are written here too.
 */
package io.tributary.coordinator.page;

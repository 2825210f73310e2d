/**
 * Training, solving and analysing as programs of rounds, for the coordinator and its sites. An
 * <em>exchange</em> is a round of sums that solves a head. The ledger, the receipts and the log
 * number it like any round. That number is called the <em>sequence</em> here, and people see only
 * the job's own rounds.
 */
package io.tributary.common.program;

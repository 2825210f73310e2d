/**
 * Places the exchanges that solve a head among a job's rounds. An exchange is a round of sums, as
 * an analysis has them: the ledger, the receipts and the log number it like any round. That number
 * is called the <em>sequence</em> here, and people see only the job's own rounds.
 */
package io.tributary.common.exchange;

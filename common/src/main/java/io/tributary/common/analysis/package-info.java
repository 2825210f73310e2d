/** What all exact analyses share: a state goes to the sites, and sums of integers come back. */
package io.tributary.common.analysis;

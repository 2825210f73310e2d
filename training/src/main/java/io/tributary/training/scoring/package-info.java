/** Scores from the answers to single records, with bootstrap intervals and paired comparisons. */
package io.tributary.training.scoring;

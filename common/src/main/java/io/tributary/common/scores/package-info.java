/** A classifier's scores from counts, for trained models and for boosted trees alike. */
package io.tributary.common.scores;

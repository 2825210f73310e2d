/** Table 1, in which a number is true or withheld. */
package io.tributary.common.analysis.summary;

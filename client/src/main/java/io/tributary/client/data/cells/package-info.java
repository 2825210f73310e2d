/** What the text of a cell means: a number, a missing value, or one of some known words. */
package io.tributary.client.data.cells;

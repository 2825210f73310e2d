/** The list of all analyses, and their state as a file. */
package io.tributary.common.analysis.methods;

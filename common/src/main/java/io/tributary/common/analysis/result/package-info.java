/** What analyses find, as plain values that are fit for JSON. */
package io.tributary.common.analysis.result;

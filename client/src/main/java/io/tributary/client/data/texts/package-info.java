/**
 * Gathers texts with their labels, tags and spans, whatever files they come from, and tokenizes
 * them.
 */
package io.tributary.client.data.texts;

/**
 * Gathers a site's texts with their labels, tags and spans, whatever files they come from. It also
 * turns them into tokens.
 */
package io.tributary.client.data.internal.texts;

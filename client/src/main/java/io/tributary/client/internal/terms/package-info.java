/**
 * The values that describe a task which a site has taken on, and the update that it makes. The
 * other rooms pass them to each other, so this one knows none of them.
 */
package io.tributary.client.internal.terms;

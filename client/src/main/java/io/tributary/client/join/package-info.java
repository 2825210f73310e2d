/** Joins a site to a federation. Begin at {@link io.tributary.client.join.SiteJoin}. */
package io.tributary.client.join;

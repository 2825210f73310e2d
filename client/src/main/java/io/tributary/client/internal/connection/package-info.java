/**
 * Keeps a site able to reach its coordinator. It chooses the wait before each new attempt, and
 * renews the site's certificate in time.
 */
package io.tributary.client.internal.connection;

/**
 * The page and the metrics that a site's owner sees. A steward can read, approve and refuse jobs
 * there.
 */
package io.tributary.client.page;

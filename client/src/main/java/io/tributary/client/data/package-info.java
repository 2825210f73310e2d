/**
 * Where a site's data lies, and the limits, problems and annotations that all its readers share.
 */
package io.tributary.client.data;

/** Reads data that a command names by a path, without a site's file. */
package io.tributary.client.sources;

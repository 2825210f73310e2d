/** Tests at a site whether a finished model repeats its training texts. */
package io.tributary.client.recall;

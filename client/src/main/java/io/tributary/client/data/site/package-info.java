/** All of a site's data, of whichever kind, read anew when its files change. */
package io.tributary.client.data.site;

/** Lists and checks a site's images, and decodes them to the pixels that a viewer shows. */
package io.tributary.client.data.images;

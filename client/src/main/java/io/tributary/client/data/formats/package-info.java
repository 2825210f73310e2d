/** Tables in binary formats, read as rows of text cells. */
package io.tributary.client.data.formats;

/** A site's conversations as the examples of a job. */
package io.tributary.client.chat;

/** What a site's core asks of the world, so that the world can be simulated. */
package io.tributary.client.ports;

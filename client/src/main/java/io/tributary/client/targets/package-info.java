/** From a site's entities, pairs, label sets and numbers to the examples of a job. */
package io.tributary.client.targets;

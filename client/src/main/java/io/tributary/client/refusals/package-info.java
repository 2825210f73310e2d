/** Lets trainers tell the client whether a refusal will last. */
package io.tributary.client.refusals;

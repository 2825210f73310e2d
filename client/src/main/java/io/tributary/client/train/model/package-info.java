/** The default trainer, for every model that Tributary computes itself. */
package io.tributary.client.train.model;

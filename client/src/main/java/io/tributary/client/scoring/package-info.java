/**
 * Scores models on data that is at hand, and trains the baselines that a federated model is
 * compared with. Nothing here is sent.
 */
package io.tributary.client.scoring;

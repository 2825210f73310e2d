/** Predictions of a trained model. Begin with {@link io.tributary.client.predict.TrainedModel}. */
package io.tributary.client.predict;

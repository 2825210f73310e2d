/**
 * Predictions of a trained model, with a predictor for each kind. Begin at {@link
 * io.tributary.client.predict.TrainedModel}.
 */
package io.tributary.client.predict;

/**
 * A predictor for each kind of model. The Java API, {@code predict} and the page all call these.
 * Each belongs to one thread.
 */
package io.tributary.client.predict.internal.kinds;

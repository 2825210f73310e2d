/** {@code tributary evaluate}: a model's scores on a test set. */
package io.tributary.cli.evaluate;

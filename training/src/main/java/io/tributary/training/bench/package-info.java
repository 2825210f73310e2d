/** A benchmark that both the lab and a deprecated class of release b11c14c run. */
package io.tributary.training.bench;

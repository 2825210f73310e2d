/** What a trainer implements, is given and returns, and the trainer for DL4J networks. */
package io.tributary.client.train;

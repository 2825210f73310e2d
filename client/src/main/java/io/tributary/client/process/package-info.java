/** Trainers in other processes, PyTorch among them, and the trials that choose a site's engine. */
package io.tributary.client.process;

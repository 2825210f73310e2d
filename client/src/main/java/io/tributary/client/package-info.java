/** A site in a program of your own: its configuration, its options and the agent that runs it. */
package io.tributary.client;

/** A coordinator as a process: its server, its configuration, and the client that controls it. */
package io.tributary.coordinator;

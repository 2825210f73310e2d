/**
 * The parts of a running site: its core without threads or sockets, its certificate, and the
 * trainers that its file names.
 */
package io.tributary.client.agent;

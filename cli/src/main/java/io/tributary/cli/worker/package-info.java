/** The child process that fetches, exports and tries models for the coordinator's page. */
package io.tributary.cli.worker;

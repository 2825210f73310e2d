/**
 * The coordinator's routes over HTTP, and the roles that may use each. They serve the commands, the
 * live page and its workbench.
 */
package io.tributary.coordinator.admin;

/**
 * Takes a task from its offer to its outcome. {@code TaskAdmission} accepts or refuses it, {@code
 * ClientTasks} is its state machine, and {@code ClientTraining} does the work on the training
 * thread.
 */
package io.tributary.client.task;

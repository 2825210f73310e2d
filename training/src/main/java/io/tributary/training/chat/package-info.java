/**
 * Conversations: a model's chat format, derived from its template, and the tokens and targets that
 * it makes of them.
 */
package io.tributary.training.chat;

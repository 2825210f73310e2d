/**
 * Writes a first job from a table, texts, conversations or images, with a comment on each guess.
 */
package io.tributary.client.draft;

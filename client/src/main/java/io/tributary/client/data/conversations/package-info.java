/**
 * Recognises files of conversations, and finds the messages in each row. Chat templates are applied
 * later, in {@code training.chat}.
 */
package io.tributary.client.data.conversations;

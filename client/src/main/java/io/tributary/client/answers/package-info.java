/** Asks a chat model the questions of test conversations, and judges what it writes. */
@NullMarked
package io.tributary.client.answers;

import org.jspecify.annotations.NullMarked;

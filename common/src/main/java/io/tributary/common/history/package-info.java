/**
 * A model's history: where its first weights came from, which jobs trained it, and the epsilon that
 * follows. See docs/reference/model-history.md.
 */
package io.tributary.common.history;

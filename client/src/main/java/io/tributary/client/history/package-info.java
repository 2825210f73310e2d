/** What a site has recorded of its jobs, for its page and for {@code client jobs}. */
@NullMarked
package io.tributary.client.history;

import org.jspecify.annotations.NullMarked;

package io.tributary.client.data.texts;

import io.tributary.client.data.Markup;
import org.jspecify.annotations.Nullable;

/**
 * Where one text lies among all texts of a site, and what its row says of it.
 *
 * @param label the job's word for what it is; null if it has none
 * @param start its first byte, or token
 * @param end after its last
 */
public record TextRange(@Nullable String label, long start, long end, Markup markup) {

  /** The label that a classifier learns; null unless it has exactly one. */
  public @Nullable String onlyLabel() {
    return Markups.classOf(label, markup);
  }

  /** Whether it has neither a label, nor a list of them, nor tags. */
  public boolean isUnlabelled() {
    return label == null && markup.kind() == Markup.Kind.NONE;
  }
}

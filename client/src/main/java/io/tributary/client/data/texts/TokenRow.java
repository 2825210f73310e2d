package io.tributary.client.data.texts;

import io.tributary.training.examples.TextTokens;
import java.util.List;

/** A site's texts as one row of tokens. */
public interface TokenRow extends TextTokens {
  /** Returns where each text lies in the row. */
  List<TextRange> texts();

  /** Saves the tokens with the thread's run, unless that has them. */
  default void save() {}
}

package io.tributary.client.data.texts;

import io.tributary.common.runtime.Views;
import io.tributary.training.examples.EncodedRecords;
import io.tributary.training.tokens.TextTokenizer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;

/**
 * A site's texts as a tokenizer's tokens. Each text is followed by the tokenizer's end token, if it
 * has one, so that a window over two texts shows where one ends.
 */
final class TextEncoder implements TokenRow {
  /** Characters encoded at once; a longer text is cut after a line or word near here. */
  private static final int PIECE = 1 << 20;

  private final TextStore store;
  private final int end;
  private final int[] firstPieces;
  private final EncodedRecords pieces;

  /** Tokenizes on all cores. The end token is negative if there is none. */
  public TextEncoder(TextStore store, TextTokenizer tokenizer, int end) {
    this.store = store;
    this.end = end;
    this.firstPieces = new int[store.count() + 1];
    this.pieces =
        new EncodedRecords("texts " + tokenizer.digest(), new Pieces(tokenizer), store.size());
  }

  private final class Pieces implements Iterator<EncodedRecords.Input> {
    private final TextTokenizer tokenizer;
    private int text;
    private int count;
    private long done; // bytes of that text

    Pieces(TextTokenizer tokenizer) {
      this.tokenizer = tokenizer;
    }

    @Override
    public boolean hasNext() {
      return text < store.count();
    }

    @Override
    public EncodedRecords.Input next() {
      TextRange range = store.texts().get(text);
      long from = range.start() + done;
      // A character has at most three bytes, so one that is cut here lies beyond the piece.
      String ahead =
          new String(
              store.read(from, Math.min(range.end(), from + 3L * (PIECE + 4))),
              StandardCharsets.UTF_8);
      boolean last = ahead.length() <= PIECE;
      String piece = last ? ahead : ahead.substring(0, pieceEnd(ahead));
      firstPieces[text + 1] = ++count;
      done = last ? 0 : done + piece.getBytes(StandardCharsets.UTF_8).length;
      text += last ? 1 : 0;
      return new EncodedRecords.Input(
          piece.length(),
          () -> {
            int[] ids = tokenizer.encode(piece);
            if (last && end >= 0) {
              ids = Arrays.copyOf(ids, ids.length + 1);
              ids[ids.length - 1] = end;
            }
            return ids;
          });
    }
  }

  private static int pieceEnd(String text) {
    for (char wanted : new char[] {'\n', ' '}) {
      int at = text.lastIndexOf(wanted, PIECE - 1);
      if (at > PIECE / 2) {
        return at + 1;
      }
    }
    return Character.isHighSurrogate(text.charAt(PIECE - 1)) ? PIECE - 1 : PIECE;
  }

  @Override
  public List<TextRange> texts() {
    return Views.list(
        store.count(),
        text ->
            new TextRange(
                store.label(text),
                pieces.start(firstPieces[text]),
                pieces.start(firstPieces[text + 1]) - (end >= 0 ? 1 : 0),
                store.markup(text)));
  }

  @Override
  public void save() {
    pieces.save();
  }

  @Override
  public long size() {
    return pieces.size();
  }

  @Override
  public int token(long index) {
    return pieces.token(index);
  }
}

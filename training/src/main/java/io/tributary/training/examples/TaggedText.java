package io.tributary.training.examples;

import io.tributary.common.tags.TagSet;
import io.tributary.training.engine.TokenBatch;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A text with a tag for each word. One that is longer than the model's window is read in
 * overlapping windows, and each word is asked for in exactly one of them.
 */
public final class TaggedText implements EncodedText {
  /** At an edge inside the text, one part of so many of a window is only context. */
  private static final int MARGIN_SHARE = 8;

  /**
   * It answers for the text's tokens {@code from} up to {@code to}, each at its index plus {@code
   * shift}.
   */
  private record Window(TextInput input, int from, int to, int shift) {}

  private final TagSet set;
  private final int[] targets; // by token
  private final BitSet beginsWord = new BitSet();
  private final List<Window> windows = new ArrayList<>();

  /** The words with these tags of a set. */
  public TaggedText(TextInput.Encoder encoder, TextWords text, int[] tags, TagSet set) {
    this.set = set;
    targets = new int[text.tokens().length];
    Arrays.fill(targets, TokenBatch.NO_TARGET);
    for (int i = 0; i < tags.length; i++) {
      int token = text.words().get(i).token();
      targets[token] = tags[i];
      beginsWord.set(token);
    }
    // Raw text is split at punctuation, so the later pieces of a given word must be learned too.
    for (TextWords.Word piece : text.pieces()) {
      int word = beginsWord.previousSetBit(piece.token());
      if (word >= 0 && word != piece.token() && set.continuing(targets[word]) != TagSet.ABSENT) {
        targets[piece.token()] = set.continuing(targets[word]);
      }
    }
    cut(encoder, text.tokens());
  }

  /** Reads what {@link #pack} gave. */
  public TaggedText(int[] packed, TagSet set) {
    Iterator<int[]> parts = PackedInts.split(packed).iterator();
    this.set = set;
    this.targets = parts.next();
    beginsWord.or(PackedInts.bits(parts.next()));
    while (parts.hasNext()) {
      int[] place = parts.next();
      windows.add(new Window(TextInput.unpack(parts.next()), place[0], place[1], place[2]));
    }
  }

  @Override
  public int[] pack() {
    List<int[]> parts = new ArrayList<>(List.of(targets, PackedInts.runs(beginsWord)));
    for (Window window : windows) {
      parts.add(new int[] {window.from(), window.to(), window.shift()});
      parts.add(window.input().pack());
    }
    return PackedInts.join(parts.toArray(int[][]::new));
  }

  private void cut(TextInput.Encoder encoder, int[] tokens) {
    int room = encoder.room();
    int margin = room / MARGIN_SHARE;
    for (int from = beginsWord.nextSetBit(0); from >= 0; ) {
      int start = Math.max(0, Math.min(from - margin, tokens.length - room));
      int end = Math.min(tokens.length, start + room);
      int to = end == tokens.length ? end : end - margin;
      windows.add(
          new Window(
              encoder.single(Arrays.copyOfRange(tokens, start, end)),
              from,
              to,
              encoder.tokenizer().prefix().length - start));
      from = beginsWord.nextSetBit(to);
    }
  }

  @Override
  public int windows() {
    return windows.size();
  }

  @Override
  public int targets() {
    return beginsWord.cardinality();
  }

  @Override
  public IntStream tokens() {
    return windows.stream().flatMapToInt(window -> window.input().tokens());
  }

  @Override
  public void fill(int index, boolean training, TokenBatch batch, int sequence) {
    Window window = windows.get(index);
    window.input().fill(batch, sequence);
    batch.setTagged(sequence, set, index > 0);
    for (int token = window.from(); token < window.to(); token++) {
      if (training || beginsWord.get(token)) {
        batch.setTarget(sequence, token + window.shift(), targets[token]);
      }
    }
  }
}

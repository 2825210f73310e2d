package io.tributary.training.chat;

import io.tributary.training.tokens.ByteTokenizer;
import io.tributary.training.tokens.LocatedToken;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * A tokenizer that takes a special token only behind a mark. So a conversation is tokenized whole,
 * as transformers does it, and yet no message can end a turn or open another.
 */
interface MarkedTokenizer extends AutoCloseable {
  /** A noncharacter, which Unicode keeps for such uses. */
  String MARK = "\uFDD0";

  /** The tokens that need the mark, by id. */
  Map<Integer, String> special();

  /**
   * Those of them that only tools need. They still count in a message's text, where users have
   * always written calls, but not in a result.
   */
  default Set<String> ofTools() {
    return Set.of();
  }

  /** Whether the text of an answer leaves one of them out. */
  default boolean isSilent(int id) {
    return true;
  }

  List<LocatedToken> encode(String marked);

  /** Returns the bytes of each token; none for one that the text of an answer leaves out. */
  byte[][] spellings();

  /** Returns what the tokens of a message decode to. */
  default String decoded(String text) {
    return text;
  }

  @Override
  default void close() {}

  /** That of a model that reads bytes. */
  final class Bytes implements MarkedTokenizer {
    static final String END = "<end>";

    @Override
    public Map<Integer, String> special() {
      return Map.of(ByteTokenizer.END, END);
    }

    @Override
    public byte[][] spellings() {
      return IntStream.range(0, 256).mapToObj(id -> new byte[] {(byte) id}).toArray(byte[][]::new);
    }

    @Override
    public List<LocatedToken> encode(String marked) {
      List<LocatedToken> tokens = new ArrayList<>();
      for (int at = 0; at < marked.length(); ) {
        boolean ends = marked.startsWith(MARK, at);
        int next = ends ? at + MARK.length() + END.length() : marked.offsetByCodePoints(at, 1);
        for (byte part :
            ends
                ? new byte[] {(byte) ByteTokenizer.END}
                : marked.substring(at, next).getBytes(StandardCharsets.UTF_8)) {
          tokens.add(new LocatedToken(Byte.toUnsignedInt(part), at, next));
        }
        at = next;
      }
      return tokens;
    }
  }
}

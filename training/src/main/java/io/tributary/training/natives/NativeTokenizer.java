package io.tributary.training.natives;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One tokenizer of Hugging Face's native library. It neither cuts nor pads, and serves any thread.
 */
@NullMarked
public interface NativeTokenizer extends AutoCloseable {
  /** A token, with its place in code points. A special token has none. */
  record Token(long id, int type, boolean special, int start, int end) {}

  /** Encodes a text without special tokens. */
  long[] ids(String text);

  /** The same with the tokens' places. */
  List<Token> tokens(String text);

  /** Encodes a text or a pair with the special tokens around it. */
  List<Token> framed(String first, @Nullable String second);

  /** Leaves out special tokens. */
  String decode(long[] ids);

  @Override
  void close();
}

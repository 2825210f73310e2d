package io.tributary.training.decode;

import io.tributary.training.decode.GeneratedText.Ending;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One text while it grows: its tokens, its bytes, and whether it has ended. */
final class GrowingText {
  private final TokenText vocabulary;
  private final TokenText.Reader reader;
  private final GenerationSettings settings;
  private final List<Integer> tokens;
  private byte[] bytes;
  private int length;
  private @Nullable Ending ending;

  public GrowingText(TokenText vocabulary, GenerationSettings settings, int[] prompt) {
    this.vocabulary = vocabulary;
    this.reader = vocabulary.read(prompt);
    this.settings = settings;
    this.tokens = new ArrayList<>();
    this.bytes = new byte[64];
  }

  private GrowingText(GrowingText other) {
    this.vocabulary = other.vocabulary;
    this.reader = other.reader.copy();
    this.settings = other.settings;
    this.tokens = new ArrayList<>(other.tokens);
    this.bytes = other.bytes.clone();
    this.length = other.length;
    this.ending = other.ending;
  }

  /** This text with one more token; this one stays as it is. */
  public GrowingText with(int token) {
    GrowingText longer = new GrowingText(this);
    longer.append(token);
    return longer;
  }

  /** Appends a token to a text that has not ended. */
  void append(int token) {
    if (ending != null) {
      throw new IllegalStateException("the text has ended: " + ending);
    }
    tokens.add(token);
    if (vocabulary.endsText(token)) {
      ending = Ending.END_OF_TEXT;
      return;
    }
    int searched = length;
    put(reader.next(token));
    int cut = settings.stops().cut(bytes, length, searched);
    if (cut >= 0 && cut <= settings.maxBytes()) {
      length = cut;
      ending = Ending.STOP_SEQUENCE;
    } else if (length >= settings.maxBytes()) {
      length = settings.maxBytes();
      ending = Ending.LENGTH;
    } else if (tokens.size() >= settings.maxTokens()) {
      ending = Ending.LENGTH;
    }
  }

  TokenText.Reader reader() {
    return reader;
  }

  /** Ends a text that no token may continue. */
  void cutOff() {
    ending = Ending.LENGTH;
  }

  private void put(byte[] more) {
    if (length + more.length > bytes.length) {
      bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, length + more.length));
    }
    System.arraycopy(more, 0, bytes, length, more.length);
    length += more.length;
  }

  /** Why it ended; empty while it may go on. */
  public Optional<Ending> ending() {
    return Optional.ofNullable(ending);
  }

  public int tokenCount() {
    return tokens.size();
  }

  /** Bytes that no stop sequence can take back any more. */
  int settledBytes() {
    return ending == null ? length - settings.stops().held(bytes, length) : length;
  }

  /** The characters that are complete with the bytes from {@code from} to the settled ones. */
  String settled(CharacterStream characters, int from) {
    return characters.take(bytes, from, settledBytes());
  }

  /** The finished text. */
  public GeneratedText finished() {
    if (ending == null) {
      throw new IllegalStateException("the text has not ended");
    }
    return new GeneratedText(new CharacterStream().take(bytes, 0, length), tokens, ending);
  }

  /**
   * Turns bytes that come in pieces into whole characters: the bytes of an unfinished character
   * wait for the rest. What is no UTF-8 becomes U+FFFD.
   */
  static final class CharacterStream {
    private static final int LONGEST_CHARACTER = 4;

    private final CharsetDecoder decoder =
        StandardCharsets.UTF_8
            .newDecoder()
            .onMalformedInput(CodingErrorAction.REPLACE)
            .onUnmappableCharacter(CodingErrorAction.REPLACE);
    private byte[] waiting = new byte[0];

    /** The characters that are complete with these bytes. */
    String take(byte[] bytes, int from, int to) {
      ByteBuffer in = ByteBuffer.allocate(waiting.length + to - from);
      in.put(waiting).put(bytes, from, to - from).flip();
      CharBuffer out = CharBuffer.allocate(in.remaining()); // no character is longer in UTF-16
      CoderResult result = decoder.decode(in, out, false);
      if (!result.isUnderflow() || in.remaining() >= LONGEST_CHARACTER) {
        throw new IllegalStateException("UTF-8 decoder stopped at " + in + ": " + result);
      }
      waiting = new byte[in.remaining()];
      in.get(waiting);
      return out.flip().toString();
    }
  }
}

package io.tributary.client.data.texts;

import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.Markup;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.runtime.Views;
import io.tributary.common.spill.SpilledBytes;
import io.tributary.common.store.Sha256;
import io.tributary.training.examples.EncodedRecords;
import io.tributary.training.pretrained.BaseTokenizers;
import io.tributary.training.tokens.TextTokenizer;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The records of a {@code TextDataset}. Texts and markups lie on disk, and their places and labels
 * on the heap. One thread fills it; after that, any may read. As a row of tokens it is the texts in
 * UTF-8, with a newline between each two.
 */
public final class TextStore implements TokenRow {
  /** Ends the serialized form of conversations. */
  public static final int CONVERSATIONS = 'c';

  private final SpilledBytes bytes;
  private final int gap; // between two texts
  private final boolean conversations;
  private final SpilledBytes markups = new SpilledBytes();
  private final List<@Nullable String> labels = new ArrayList<>();
  private final LongStream.Builder ofTexts = LongStream.builder();
  private final LongStream.Builder ofEmpty = LongStream.builder();
  private long[] ends = new long[8]; // of each text, and of its markup
  private int emptyTexts;
  private long @Nullable [] persons;
  private @Nullable String digest;

  public TextStore(boolean conversations) {
    this.bytes = new SpilledBytes();
    this.gap = 1;
    this.conversations = conversations;
  }

  /** Takes bytes whose texts follow each other so far apart. Name their ends by {@link #add}. */
  public TextStore(byte[] all, int gap, boolean conversations) {
    this.bytes = new SpilledBytes(all);
    this.gap = gap;
    this.conversations = conversations;
  }

  /** Begins the next text, in place of an unfinished one. */
  public void begin() {
    discard();
    if (count() > 0) {
      bytes.append(ByteBuffer.wrap(new byte[] {'\n'}));
    }
  }

  public void append(ByteBuffer more) {
    bytes.append(more);
  }

  /** Drops an unfinished text. */
  void discard() {
    bytes.truncate(ends[2 * count()]);
  }

  /** Ends a text at this byte. */
  public void add(long end, @Nullable String label, Markup markup) {
    if (!markup.equals(Markup.NONE)) {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      try {
        Markups.write(markup, new DataOutputStream(out));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      markups.append(ByteBuffer.wrap(out.toByteArray()));
    }
    labels.add(label);
    if (2 * count() + 2 > ends.length) {
      ends = Arrays.copyOf(ends, 3 * count());
    }
    ends[2 * count()] = end;
    ends[2 * count() + 1] = markups.size();
  }

  /** Counts a record without a text. Such records come after all others. */
  public void addEmpty() {
    emptyTexts++;
  }

  public void addPerson(long person, boolean isEmpty) {
    (isEmpty ? ofEmpty : ofTexts).add(person);
  }

  public int count() {
    return labels.size();
  }

  public int emptyTexts() {
    return emptyTexts;
  }

  public boolean holdsConversations() {
    return conversations;
  }

  /** Returns the person of each record; null without {@code data.person}. */
  public synchronized long @Nullable [] persons() {
    if (persons == null) {
      persons = LongStream.concat(ofTexts.build(), ofEmpty.build()).toArray();
    }
    return persons.length == 0 ? null : persons;
  }

  public @Nullable String label(int text) {
    return labels.get(text);
  }

  private long start(int text) {
    return text == 0 ? 0 : ends[2 * text] + gap;
  }

  private long end(int text) {
    return ends[2 * text + 2];
  }

  public long byteCount(int text) {
    return end(text) - start(text);
  }

  public Markup markup(int text) {
    long from = ends[2 * text + 1];
    long to = ends[2 * text + 3];
    try {
      return from == to
          ? Markup.NONE
          : Markups.read(new DataInputStream(new ByteArrayInputStream(markups.read(from, to))));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public List<TextRange> texts() {
    return Views.list(
        count(), text -> new TextRange(label(text), start(text), end(text), markup(text)));
  }

  public AnnotatedText annotated(int text) {
    return new AnnotatedText(beginning(text, Long.MAX_VALUE), label(text), markup(text));
  }

  /** Returns at most so many bytes of a text. */
  public String beginning(int text, long maxBytes) {
    return new String(
        read(start(text), start(text) + Math.min(maxBytes, byteCount(text))),
        StandardCharsets.UTF_8);
  }

  public byte[] read(long from, long to) {
    long room = Math.min(Integer.MAX_VALUE - 8, Runtime.getRuntime().maxMemory() / 2);
    if (to - from > room) {
      throw UserErrorException.failed(
          "%d bytes of text are needed in memory at once, but there is room for %d: split the text into several files. To simulate, give each site its own and leave out --sites"
              .formatted(to - from, room));
    }
    return bytes.read(from, to);
  }

  /** Gives a text of any length in short pieces. */
  public Iterable<byte[]> pieces(int text) {
    return bytes.pieces(start(text), end(text));
  }

  @Override
  public long size() {
    return bytes.size();
  }

  @Override
  public int token(long index) {
    return bytes.get(index) & 0xFF;
  }

  /** Whether tokenizing it takes long enough to be felt. */
  public boolean isLarge() {
    return size() > EncodedRecords.BLOCK_CHARS;
  }

  /** Lends a base model's tokenizer. Long work gets its own, so that it holds up nobody. */
  public <T> T withTokenizerOf(TextModelConfig model, Function<TextTokenizer, T> work) {
    if (!isLarge()) {
      return BaseTokenizers.with(model.base(), work);
    }
    try (TextTokenizer own = BaseTokenizers.open(model, null)) {
      return work.apply(own);
    }
  }

  /** Encodes each text by a function of its index that is safe on any thread. */
  public EncodedRecords encodeEach(String identity, IntFunction<int[]> encode) {
    return new EncodedRecords(
        identity,
        Views.list(
                count(),
                text ->
                    new EncodedRecords.Input(
                        (int) Math.min(1 << 30, byteCount(text)), () -> encode.apply(text)))
            .iterator(),
        size());
  }

  /** Writes all that training depends on. Stored simulations rest on the digest of these bytes. */
  public void serialize(OutputStream target) throws IOException {
    DataOutputStream out = new DataOutputStream(new BufferedOutputStream(target));
    out.writeInt((int) size());
    for (byte[] piece : bytes.pieces(0, size())) {
      out.write(piece);
    }
    out.writeInt(count());
    for (TextRange text : texts()) {
      out.writeUTF(Objects.requireNonNullElse(text.label(), "")); // no label is empty
      out.writeInt((int) text.start());
      boolean marked = !text.markup().equals(Markup.NONE);
      out.writeInt((int) (marked ? -text.end() : text.end()));
      if (marked) {
        Markups.write(text.markup(), out);
      }
    }
    out.writeInt(emptyTexts);
    out.writeBoolean(persons() != null);
    for (long person : Objects.requireNonNullElse(persons(), new long[0])) {
      out.writeLong(person);
    }
    if (conversations) {
      out.write(CONVERSATIONS);
    }
    out.flush();
  }

  /** Returns the SHA-256 of what {@link #serialize} writes. */
  public synchronized String digest() {
    if (digest == null) {
      MessageDigest sha256 = Sha256.begin();
      try {
        serialize(new DigestOutputStream(OutputStream.nullOutputStream(), sha256));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      digest = Sha256.hex(sha256);
    }
    return digest;
  }
}

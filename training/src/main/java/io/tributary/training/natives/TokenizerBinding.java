package io.tributary.training.natives;

import static ai.djl.huggingface.tokenizers.jni.TokenizersLibrary.LIB;

import ai.djl.huggingface.tokenizers.jni.CharSpan;
import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Opens tokenizers from their JSON. Only {@link TokenizerLibrary}'s class loader can load this
 * class, because no other has our copy of DJL's binding.
 */
@NullMarked
public final class TokenizerBinding implements Function<String, NativeTokenizer> {
  private static final Cleaner CLEANER = Cleaner.create();

  @SuppressWarnings("restricted")
  public TokenizerBinding(List<Path> libraries) {
    libraries.forEach(file -> System.load(file.toString()));
  }

  @Override
  public NativeTokenizer apply(String json) {
    return new Opened(LIB.createTokenizerFromString(json));
  }

  private static final class Opened implements NativeTokenizer {
    private final long handle;
    private final Cleaner.Cleanable free;
    private volatile boolean closed;

    Opened(long handle) {
      this.handle = handle;
      this.free = CLEANER.register(this, () -> LIB.deleteTokenizer(handle));
      LIB.disableTruncation(handle);
      LIB.disablePadding(handle);
    }

    private <T> T call(Supplier<T> work) {
      if (closed) {
        throw new IllegalStateException("the tokenizer is closed");
      }
      try {
        return work.get();
      } finally {
        Reference.reachabilityFence(this);
      }
    }

    private <T> T read(Supplier<Long> encode, LongFunction<T> reader) {
      long encoding = call(encode);
      try {
        return reader.apply(encoding);
      } finally {
        LIB.deleteEncoding(encoding);
      }
    }

    @Override
    public long[] ids(String text) {
      return read(() -> LIB.encode(handle, text, false), LIB::getTokenIds);
    }

    @Override
    public List<Token> tokens(String text) {
      return read(() -> LIB.encode(handle, text, false), Opened::tokensOf);
    }

    @Override
    public List<Token> framed(String first, @Nullable String second) {
      return read(
          () ->
              second == null
                  ? LIB.encode(handle, first, true)
                  : LIB.encodeDual(handle, first, second, true),
          Opened::tokensOf);
    }

    private static List<Token> tokensOf(long encoding) {
      long[] ids = LIB.getTokenIds(encoding);
      long[] types = LIB.getTypeIds(encoding);
      long[] special = LIB.getSpecialTokenMask(encoding);
      CharSpan[] spans = LIB.getTokenCharSpans(encoding);
      List<Token> tokens = new ArrayList<>();
      for (int i = 0; i < ids.length; i++) {
        CharSpan span = spans[i] == null ? new CharSpan(0, 0) : spans[i];
        tokens.add(
            new Token(ids[i], (int) types[i], special[i] == 1, span.getStart(), span.getEnd()));
      }
      return tokens;
    }

    @Override
    public String decode(long[] ids) {
      return call(() -> LIB.decode(handle, ids, true));
    }

    @Override
    public void close() {
      closed = true;
      free.clean();
    }
  }
}

package io.tributary.training.grammar;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Finds all tokens that a grammar takes, and reads a beginning that several share only once. */
public final class TokenTrie {
  private static final Pattern WORD = Pattern.compile("[\\p{L}\\p{M}\\p{N} ]+");

  private final byte[][] spellings;
  private final BitSet words = new BitSet();
  private final Sorted all;
  private final Sorted others;
  private final int longest;

  /** Takes the bytes of each token. One without bytes is never allowed. */
  public TokenTrie(byte[][] spellings) {
    this.spellings = spellings;
    int[] sorted =
        IntStream.range(0, spellings.length)
            .filter(token -> spellings[token].length > 0)
            .boxed()
            .sorted(Comparator.comparing(token -> spellings[token], Arrays::compare))
            .mapToInt(token -> token)
            .toArray();
    IntStream.of(sorted)
        .filter(token -> spellings[token].length <= Grammar.WORD_BYTES)
        .filter(
            token -> WORD.matcher(new String(spellings[token], StandardCharsets.UTF_8)).matches())
        .forEach(words::set);
    all = new Sorted(sorted);
    others = new Sorted(IntStream.of(sorted).filter(token -> !words.get(token)).toArray());
    longest = IntStream.of(sorted).map(token -> spellings[token].length).max().orElse(0);
  }

  public byte[] spelling(int token) {
    return token < spellings.length ? spellings[token] : new byte[0];
  }

  public BitSet allowedBy(Grammar grammar) {
    BitSet allowed = new BitSet(spellings.length);
    if (grammar.takesWords()) {
      allowed.or(words);
    }
    (grammar.takesWords() ? others : all).walk(grammar, allowed);
    return allowed;
  }

  /** Tokens in the order of their bytes, which is that of a trie's leaves. */
  private final class Sorted {
    private final int[] tokens;

    /** How many bytes each token has in common with the one before. */
    private final int[] shared;

    Sorted(int[] tokens) {
      this.tokens = tokens;
      shared = new int[tokens.length];
      for (int i = 1; i < tokens.length; i++) {
        int differs = Arrays.mismatch(spellings[tokens[i - 1]], spellings[tokens[i]]);
        shared[i] = differs < 0 ? spellings[tokens[i]].length : differs;
      }
    }

    void walk(Grammar grammar, BitSet allowed) {
      Grammar[] path = new Grammar[longest + 1];
      path[0] = grammar;
      int read = 0;
      for (int i = 0; i < tokens.length; i++) {
        read = Math.min(read, shared[i]);
        for (; path[read].fits() && read < spellings[tokens[i]].length; read++) {
          path[read + 1] = path[read].after(spellings[tokens[i]][read] & 0xff);
        }
        if (path[read].fits()) {
          allowed.set(tokens[i]);
        }
      }
    }
  }
}

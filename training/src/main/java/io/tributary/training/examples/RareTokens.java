package io.tributary.training.examples;

import io.tributary.common.random.CounterRandom;
import io.tributary.training.engine.TokenBatch;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.LongPredicate;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.NullMarked;

/**
 * Lets a site repeat what its records have in common, and not what only one of them has. A target
 * is rare if no other person's record has it after the same tokens. It counts in the loss in only a
 * few passes, and stays in the input in all. See docs/design/balanced-rounds.md.
 */
@NullMarked
public final class RareTokens {
  /** An n-gram has at least two tokens and so many characters, because digits are single tokens. */
  private static final int MIN_CHARACTERS = 4;

  private static final int MAX_TOKENS = 5;

  /** Shorter strings stand in any prompt by chance. */
  private static final int MIN_COPIED_CHARACTERS = 3;

  /** Bounds the memory. An n-gram that comes after so many others counts as rare. */
  private static final int MAX_COUNTED = 1 << 19;

  private final IntFunction<String> spelling;
  private final long[] common; // sorted

  /** A site's training texts. */
  @FunctionalInterface
  public interface Records {
    /** Gives each as a batch of one, with a number that is equal for the texts of one person. */
    void forEach(ObjLongConsumer<TokenBatch> action);
  }

  /** Counts the n-grams of all targets; {@code spelling} gives a token's text. */
  public RareTokens(Records records, IntFunction<String> spelling) {
    this.spelling = spelling;
    Map<Long, Long> firstPerson = new HashMap<>();
    Set<Long> shared = new HashSet<>();
    records.forEach((one, person) -> {
      for (int row = 0; row < one.length() && one.present(row); row++) {
        if (one.target(row) != TokenBatch.NO_TARGET) {
          long ngram = ngram(one, 0, row);
          Long first = firstPerson.get(ngram);
          if (first == null && firstPerson.size() < MAX_COUNTED) {
            firstPerson.put(ngram, person);
          } else if (first != null && first != person) {
            shared.add(ngram);
          }
        }
      }
    });
    this.common = shared.stream().mapToLong(Long::longValue).sorted().toArray();
  }

  /**
   * Returns examples whose epochs are the passes of a whole job.
   *
   * @param passes that the job completes. A further one that it only begins has no rare targets
   * @param rarePasses in how many of them each rare token is a target
   */
  public ExampleSource limitedIn(ExampleSource all, long passes, int rarePasses) {
    return new ExampleSource.Of(
        all.contextLength(),
        all.trainingCount(),
        (seed, pass) -> {
          Examples examples = all.training(seed, pass);
          return Examples.of(
              examples.count(),
              (index, batch, sequence) -> {
                examples.fill(index, batch, sequence);
                removeTargets(
                    batch,
                    sequence,
                    ngram -> {
                      // Each n-gram has its own turn, so that no pass holds a whole rare sentence.
                      long turn = Math.floorMod(CounterRandom.deriveSeed(seed, ngram), passes);
                      return pass < passes && (pass + turn) * rarePasses % passes < rarePasses;
                    });
              });
        },
        all.heldOut(),
        all.heldOutTargets());
  }

  private void removeTargets(TokenBatch batch, int sequence, LongPredicate isDue) {
    int start = sequence * batch.length();
    int end = start + batch.length();
    StringBuilder prompt = new StringBuilder();
    StringBuilder answer = new StringBuilder();
    boolean followsCopy = false;
    for (int row = start; row < end && batch.present(row); row++) {
      if (answer.isEmpty()) {
        prompt.append(lowerCase(batch.input(row)));
      }
      if (batch.target(row) == TokenBatch.NO_TARGET) {
        answer.setLength(0);
        followsCopy = false;
        continue;
      }
      String token = lowerCase(batch.target(row));
      answer.append(token);
      // Copying from the prompt, and knowing where to stop, are skills that store no record.
      boolean copied = isCopied(answer, token, prompt);
      boolean ends =
          row + 1 == end
              || batch.target(row + 1) == TokenBatch.NO_TARGET
              || (followsCopy && token.chars().noneMatch(RareTokens::isContent));
      followsCopy = copied;
      long ngram = ngram(batch, start, row);
      if (!copied && !ends && Arrays.binarySearch(common, ngram) < 0 && !isDue.test(ngram)) {
        batch.setTarget(sequence, row - start, TokenBatch.NO_TARGET);
      }
    }
  }

  private static boolean isCopied(StringBuilder answer, String lastToken, StringBuilder prompt) {
    int length = Math.max(MIN_COPIED_CHARACTERS, lastToken.stripLeading().length());
    return answer.length() >= length
        && prompt.indexOf(answer.substring(answer.length() - length)) >= 0;
  }

  /** Whether a character is more than ASCII's punctuation or white space. */
  private static boolean isContent(int character) {
    return character > Byte.MAX_VALUE || Character.isLetterOrDigit(character);
  }

  private String lowerCase(int token) {
    return spelling.apply(token).toLowerCase(Locale.ROOT);
  }

  /** Hashes a row's target with the tokens before it, back to the sequence's start at most. */
  private long ngram(TokenBatch batch, int start, int row) {
    long hash = batch.target(row);
    int characters = spelling.apply(batch.target(row)).length();
    for (int at = row; at >= start && row - at < MAX_TOKENS - 1; at--) {
      hash = CounterRandom.deriveSeed(hash, batch.input(at));
      characters += spelling.apply(batch.input(at)).length();
      if (characters >= MIN_CHARACTERS) {
        break;
      }
    }
    return hash;
  }
}

package io.tributary.training.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.training.engine.TokenBatch;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

/** A row is its tokens between bars. The targets are those after "=>", or all of a plain text. */
class RareTokensTest {
  private static final int LENGTH = 24;

  private final List<String> vocabulary = new ArrayList<>();

  private int id(String token) {
    if (!vocabulary.contains(token)) {
      vocabulary.add(token);
    }
    return vocabulary.indexOf(token);
  }

  private void fill(String row, TokenBatch batch, int sequence) {
    List<String> tokens = List.of(row.split("\\|", -1));
    for (int i = 0; i + 1 < tokens.size(); i++) {
      batch.setInput(sequence, i, id(tokens.get(i)));
      if (i >= tokens.indexOf("=>")) {
        batch.setTarget(sequence, i, id(tokens.get(i + 1)));
      }
    }
  }

  /** Returns for each row, by position, in how many passes the token after it is a target. */
  private int[][] counted(List<String> rows, IntToLongFunction person, int passes, int rare) {
    Examples all = Examples.of(rows.size(), (i, batch, at) -> fill(rows.get(i), batch, at));
    RareTokens.Records records =
        action -> {
          for (int i = 0; i < rows.size(); i++) {
            TokenBatch one = new TokenBatch(1, LENGTH);
            all.fill(i, one, 0);
            action.accept(one, person.applyAsLong(i));
          }
        };
    ExampleSource source =
        new RareTokens(records, vocabulary::get)
            .limitedIn(new ExampleSource.Of(LENGTH, all, all, 1), passes, rare);
    int[][] counts = new int[rows.size()][LENGTH];
    for (int pass = 0; pass < passes; pass++) {
      for (int i = 0; i < rows.size(); i++) {
        TokenBatch batch = new TokenBatch(2, LENGTH);
        source.training(7, pass).fill(i, batch, 1);
        String[] tokens = rows.get(i).split("\\|", -1);
        for (int at = 0; at + 1 < tokens.length; at++) {
          assertThat(batch.input(LENGTH + at))
              .as("the input stays whole")
              .isEqualTo(id(tokens[at]));
          counts[i][at] += batch.target(LENGTH + at) == TokenBatch.NO_TARGET ? 0 : 1;
        }
      }
    }
    return counts;
  }

  /** Returns the first row's targets that count in only one of eight passes. */
  private List<String> rareInFirst(IntToLongFunction person, String... rows) {
    int[] counts = counted(List.of(rows), person, 8, 1)[0];
    String[] tokens = rows[0].split("\\|", -1);
    assertThat(IntStream.of(counts).distinct()).isSubsetOf(0, 1, 8);
    return IntStream.range(0, LENGTH)
        .filter(at -> counts[at] == 1)
        .mapToObj(at -> tokens[at + 1])
        .toList();
  }

  @Test
  void whatTwoRowsShareAndTheEndOfAnAnswerCountInEveryPass() {
    assertThat(
            rareInFirst(
                row -> row, "who|=>|Patient| Miller| coughs|<end>", "who|=>|Patient| Jones|<end>"))
        .containsExactly(" Miller", " coughs");
  }

  @Test
  void rowsOfOnePersonCountAsOne() {
    String[] rows = {"who|=>|Patient| Miller|<end>", "why|=>|Patient| Miller|<end>"};

    assertThat(rareInFirst(row -> row, rows)).isEmpty();
    assertThat(rareInFirst(row -> 5, rows)).containsExactly("Patient", " Miller");
  }

  @Test
  void aCopyFromThePromptAndItsClosingQuoteAreNotRare() {
    assertThat(rareInFirst(row -> row, "to| Delhi|=>|city|: \"|del|hi|\",| Paris|\"}|<end>"))
        .containsExactly("city", ": \"", " Paris", "\"}");
  }

  @Test
  void aNumberIsRareAlthoughOtherRowsHaveEachPairOfItsDigits() {
    assertThat(
            rareInFirst(
                row -> row,
                "q|=>|case |4|7|1|9|<end>",
                "q|=>|case |4|7|0|<end>",
                "q|=>|case |3|7|1|9|<end>"))
        .containsExactly("1", "9");
  }

  @Property(tries = 60, seed = "131")
  void eachTargetOfPlainTextCountsAsOftenAsANaiveCountOfItsBigramSays(
      @ForAll long seed,
      @ForAll @IntRange(min = 2, max = 12) int passes,
      @ForAll @IntRange(min = 1, max = 12) int rare) {
    SplittableRandom random = new SplittableRandom(seed);
    List<List<String>> texts = new ArrayList<>();
    Map<String, List<Integer>> rowsWith = new LinkedHashMap<>();
    for (int row = 0; row < 8; row++) {
      List<String> words =
          Stream.concat(Stream.of("<begin>"), random.ints(12, 0, 9).mapToObj(word -> "word" + word))
              .toList();
      texts.add(words);
      for (int at = 1; at < words.size(); at++) {
        rowsWith
            .computeIfAbsent(words.get(at - 1) + words.get(at), any -> new ArrayList<>())
            .add(row);
      }
    }

    int[][] counts =
        counted(
            texts.stream().map(words -> String.join("|", words)).toList(),
            row -> row,
            passes,
            rare);

    for (int row = 0; row < texts.size(); row++) {
      List<String> words = texts.get(row);
      for (int at = 1; at < words.size() - 1; at++) {
        boolean shared =
            rowsWith.get(words.get(at - 1) + words.get(at)).stream().distinct().count() > 1;
        assertThat(counts[row][at - 1]).isEqualTo(shared ? passes : Math.min(rare, passes));
      }
    }
  }
}

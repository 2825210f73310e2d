package io.tributary.training;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.model.Span;
import io.tributary.common.tags.MatchCounter;
import io.tributary.common.tags.TagSet;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.TaggedText;
import io.tributary.training.examples.TextInput;
import io.tributary.training.examples.TextWords;
import io.tributary.training.examples.WordTags;
import io.tributary.training.tokens.ByteTokenizer;
import io.tributary.training.tokens.LocatedToken;
import io.tributary.training.tokens.TextTokenizer;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

class TaggedWindowsTest {
  private static final TagSet TAGS = new TagSet(TagSet.iob2(List.of("a", "b")));

  /** Each word begins with the digit of the tag that is answered for it. */
  @Property(seed = "2", tries = 200)
  @Tag("slow")
  void windowsOfAnyLengthCountAsTheWholeText(
      @ForAll long seed, @ForAll @IntRange(min = 1, max = 40) int context) {
    Random random = new Random(seed);
    TextInput.Encoder encoder = new TextInput.Encoder(new ByteTokenizer(), context, false);
    MatchCounter whole = new MatchCounter(2);
    EntityTally windowed = new EntityTally(false);
    for (int texts = 0; texts < 3; texts++) {
      int[] expected = random.ints(1 + random.nextInt(30), 0, 5).toArray();
      int[] answered =
          IntStream.of(expected)
              .map(tag -> random.nextInt(4) == 0 ? random.nextInt(5) : tag)
              .toArray();
      whole.addTags(TAGS, expected, answered);
      String text =
          IntStream.of(answered)
              .mapToObj(tag -> tag + "ü".repeat(random.nextInt(4)))
              .collect(Collectors.joining(" "));
      TaggedText tagged =
          new TaggedText(encoder, new TextWords(encoder, text, List.of()), expected, TAGS);
      for (int window = 0; window < tagged.windows(); window++) {
        TokenBatch batch = new TokenBatch(2, context);
        tagged.fill(window, false, batch, window % 2);
        windowed.add(
            batch,
            IntStream.range(0, batch.rows())
                .mapToObj(row -> oneHot(batch.input(row) - '0'))
                .toArray(float[][]::new));
      }
      assertThat(windowed.sums().counts()).isEqualTo(whole.counts());
    }
  }

  @Test
  void aSpanInsideAWordTakesTheWordAndIsCounted() {
    TextWords text =
        new TextWords(
            new TextInput.Encoder(new ByteTokenizer(), 64, false), "Berliner, 北京人", List.of());
    WordTags tags =
        new WordTags(text.words(), List.of(new Span(0, 6, "a"), new Span(10, 12, "b")), TAGS);
    assertThat(tags.indices()).containsExactly(1, 0, 3, 4, 0);
    assertThat(tags.misaligned()).isEqualTo(1);
  }

  @Test
  void theLaterPiecesOfAGivenWordAreTrainedButNotScored() {
    TextInput.Encoder encoder = new TextInput.Encoder(new ByteTokenizer(), 4, false);
    TaggedText text =
        new TaggedText(
            encoder,
            new TextWords(encoder, "O'Br", List.of(new Span(0, 4, ""))),
            new int[] {1},
            TAGS);
    TokenBatch batch = new TokenBatch(2, 4);
    text.fill(0, true, batch, 0);
    text.fill(0, false, batch, 1);
    assertThat(IntStream.range(0, 8).map(batch::target))
        .containsExactly(1, 2, 2, -1, 1, -1, -1, -1);
  }

  private static float[] oneHot(int tag) {
    float[] logits = new float[5];
    logits[Math.floorMod(tag, 5)] = 1;
    return logits;
  }

  @Test
  void punctuationInsideATokenIsNoPartOfItsWord() {
    TextTokenizer glued =
        (TextTokenizer)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {TextTokenizer.class},
                (proxy, method, arguments) ->
                    method.getName().equals("locate")
                        ? List.of(
                            new LocatedToken(1, 0, 3),
                            new LocatedToken(2, 3, 7),
                            new LocatedToken(3, 8, 9))
                        : new int[0]);
    assertThat(
            new TextWords(new TextInput.Encoder(glued, 8, false), ":20400. .", List.of()).words())
        .containsExactly(new TextWords.Word(1, 6, 0), new TextWords.Word(8, 9, 2));
  }
}

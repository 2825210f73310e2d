package io.tributary.common.tags;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

class TagDecoderTest {
  private static final List<String> NAMES = TagSet.iob2(List.of("a", "b"));

  @Property(seed = "1", tries = 60)
  void itFindsTheBestOfAllValidSequences(@ForAll long seed) {
    Random random = new Random(seed);
    float[][] logits = new float[1 + random.nextInt(5)][NAMES.size()];
    TagDecoder decoder = new TagDecoder(new TagSet(NAMES), true);
    decoder.add(new float[] {0, 99, 0, 0, 0});
    decoder.clear();
    for (float[] word : logits) {
      for (int tag = 0; tag < word.length; tag++) {
        word[tag] = (float) random.nextGaussian();
      }
      decoder.add(word);
    }
    assertThat(decoder.tags())
        .isEqualTo(
            IntStream.range(0, (int) Math.pow(5, logits.length))
                .mapToObj(code ->
                    IntStream.range(0, logits.length)
                        .map(word -> code / (int) Math.pow(5, word) % 5)
                        .toArray())
                .filter(tags ->
                    IntStream.of(tags)
                        .mapToObj(NAMES::get)
                        .collect(Collectors.joining())
                        .matches("(O|B-a(I-a)*|B-b(I-b)*)*"))
                .max(
                    Comparator.comparingDouble(tags ->
                        IntStream.range(0, tags.length)
                            .mapToDouble(word -> logits[word][tags[word]])
                            .sum()))
                .orElseThrow());
  }

  @Test
  void anEntityMayBeginWithIWhereTheModelHasNoB() {
    TagDecoder decoder = new TagDecoder(new TagSet(List.of("O", "I-a")), true);
    decoder.add(new float[] {0, 1});
    assertThat(decoder.tags()).containsExactly(1);
  }
}

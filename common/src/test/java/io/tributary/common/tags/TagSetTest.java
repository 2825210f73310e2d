package io.tributary.common.tags;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.model.Span;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TagSetTest {
  private static final TagSet IOB2 = new TagSet(TagSet.iob2(List.of("a", "b")));

  @ParameterizedTest
  @CsvSource({
    "B-a I-a O B-b, a0-2 b3-4",
    "I-a I-a B-a I-b, a0-2 a2-3 b3-4",
    "S-a B-a E-a I-a, a0-1 a1-3 a3-4",
    "U-a B-b L-b, a0-1 b1-3",
    "PER PER O ORG, PER0-2 ORG3-4",
    "B-work-of-art I-work-of-art, work-of-art0-2"
  })
  void everySchemeMarksItsEntities(String tags, String entities) {
    assertThat(IOB2.entities(Stream.of(tags.split(" ", -1)).map(Tag::of).toList()))
        .map(span -> span.label() + span.start() + "-" + span.end())
        .containsExactly(entities.split(" ", -1));
  }

  @Test
  void partsOfSpeechStandAlone() {
    assertThat(new TagSet(List.of("NOUN", "VERB")).entities(IntStream.of(0, 0, 1))).hasSize(3);
  }

  @Property(seed = "1", tries = 200)
  void entitiesSurviveAChangeOfScheme(@ForAll List<@IntRange(max = 4) Integer> tags) {
    List<Span> entities = IOB2.entities(tags.stream().mapToInt(tag -> tag));
    for (TagSet other :
        List.of(
            IOB2,
            new TagSet(List.of("O", "B-a", "I-a", "E-a", "S-a", "U-b", "L-b", "I-b", "B-b")))) {
      int[] written = new int[tags.size()];
      for (Span entity : entities) {
        for (int i = entity.start(); i < entity.end(); i++) {
          written[i] = other.tagOf(entity.label(), i == entity.start(), i == entity.end() - 1);
        }
      }
      assertThat(other.entities(IntStream.of(written))).isEqualTo(entities);
    }
  }
}

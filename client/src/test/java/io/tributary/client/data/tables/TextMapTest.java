package io.tributary.client.data.tables;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class TextMapTest {
  @Test
  void itAnswersAsAHashMapDoes() {
    Random random = new Random(1);
    for (String letters : List.of("\0\1", "0.\177", "a\u00e1\u0161", "0123456789")) {
      TextMap<Integer> map = new TextMap<>();
      Map<String, Integer> oracle = new HashMap<>();
      for (int i = 0; i < 10_000; i++) {
        StringBuilder drawn = new StringBuilder();
        random
            .ints(random.nextInt(12), 0, letters.length())
            .forEach(at -> drawn.append(letters.charAt(at)));
        String text = drawn.toString();
        assertThat(map.get(text)).isEqualTo(oracle.get(text));
        assertThat(map.put(text, i)).isEqualTo(oracle.put(text, i));
      }
    }
  }
}

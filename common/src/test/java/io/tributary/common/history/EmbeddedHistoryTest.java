package io.tributary.common.history;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.AlphaChars;
import net.jqwik.api.constraints.Chars;
import net.jqwik.api.constraints.Size;

class EmbeddedHistoryTest {
  private static final ObjectMapper JSON = new ObjectMapper();

  @Property(seed = "1")
  void removingTheKeyLeavesAllOtherBytesWhereverItStands(
      @ForAll @Size(min = 1, max = 3) Map<@AlphaChars String, String> others,
      @ForAll @Chars({'"', '\\', ',', '}', '\n', 'ä'}) String history,
      @ForAll boolean indented)
      throws IOException {
    ObjectWriter writer = indented ? JSON.writerWithDefaultPrettyPrinter() : JSON.writer();
    Map<String, String> config = new TreeMap<>(others);
    byte[] without = writer.writeValueAsBytes(config);
    config.put(EmbeddedHistory.KEY, history);

    assertThat(EmbeddedHistory.removedFrom(writer.writeValueAsBytes(config))).isEqualTo(without);
  }
}

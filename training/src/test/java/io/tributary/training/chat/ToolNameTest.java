package io.tributary.training.chat;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.util.List;
import org.junit.jupiter.api.Test;

class ToolNameTest {
  @Test
  void aNameThatWouldNeedAnEscapeIsRefused() {
    for (String name : List.of("a\n", "a\t", "a\nb", "a\"b", "a\\b")) {
      JsonNode function = JsonNodeFactory.instance.objectNode().put("name", name);
      assertThatThrownBy(() -> ToolCall.nameOf(function, "a tool"))
          .hasMessageStartingWith("a tool needs a name");
    }
  }
}

package io.tributary.lab.serving;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClientsTest {
  private static JsonNode json(String text) throws IOException {
    return Json.MAPPER.readTree(text.replace('\'', '"'));
  }

  private static JsonNode dialogue(int wanted) throws IOException {
    return json(
        "{'messages':[{'role':'user'},{'role':'assistant'},{'role':'user'},{'role':'assistant','tool_calls':[{'function':{'name':'f','arguments':{'x':%d}}}]}]}"
            .formatted(wanted));
  }

  @Test
  void eachAnswerOfADialogueIsAskedForAndItsLastCallIsScored() throws Exception {
    List<Integer> earlier = new ArrayList<>();
    Clients.Api api =
        (_, body) -> {
          earlier.add(((JsonNode) body).get("messages").size());
          return json(
              "{'choices':[{'message':{'tool_calls':[{'function':{'name':'f','arguments':'{ \\'x\\': 7}'}}]}}]}");
        };

    Clients.Timing timing = Clients.talk(api, List.of(dialogue(7), dialogue(8)), 1);

    assertThat(earlier).containsExactly(1, 3, 1, 3);
    assertThat(List.of(timing.units(), timing.right())).containsExactly(2, 1);
  }

  @Test
  void aClientAsksAgainForTheTokensThatATextLeaves() throws Exception {
    List<Integer> asked = new ArrayList<>();
    Clients.Api api =
        (_, body) -> {
          asked.add(Json.MAPPER.valueToTree(body).get("max_tokens").asInt());
          return json(
              "{'usage':{'completion_tokens':%d}}".formatted(Math.min(10, asked.getLast())));
        };

    assertThat(Clients.write(api, List.of("a"), 25).units()).isEqualTo(25);
    assertThat(asked).containsExactly(25, 15, 5);
  }

  @Test
  void aMissingPeerIsNamed(@TempDir Path empty) {
    assertThatThrownBy(new LlamaCpp(empty)::requireNative)
        .hasMessageContaining("has no llama-server");
  }
}

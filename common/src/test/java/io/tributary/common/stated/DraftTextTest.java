package io.tributary.common.stated;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.YamlTree;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class DraftTextTest {
  private static final String DRAFT =
"""
# one \uD83D\uDE00
name: a  # two
data:
  # three
  features:
    - {name: x, range: [0, 1]}  # four
  label: {name: y, classes: [no, yes]}  # five
  # six
model: {preset: mlp}
# seven
""";
  private static final List<String> EDITS =
      List.of(
          "name=007",
          "rounds=3",
          "local.learning-rate=1e-5",
          "local.steps=2",
          "local={}",
          "data.stratified=true",
          "data.label.classes=[01, 'a: #b', no]",
          "data.features=[{name: z}]",
          "model.tuning.rank=4",
          "model={from: a/b}",
          "purpose=\"it's\\ntwo lines\"",
          "defaults=0.3.0",
          "objective=regression");

  @Property(seed = "1")
  void theTextHasTheEditedKeysAndAllItsComments(@ForAll long seed) {
    List<String> edits = new ArrayList<>(EDITS);
    Collections.shuffle(edits, new Random(seed));
    Map<String, String> set = new LinkedHashMap<>();
    edits.stream()
        .limit(4)
        .map(edit -> edit.split("=", 2))
        .forEach(edit -> set.put(edit[0], edit[1]));
    ObjectNode wanted = keys(DRAFT);
    JobKeys.set(wanted, "--set", set);

    String text = DraftText.with(DRAFT, set);

    assertThat(keys(text)).isEqualTo(wanted);
    assertThat(text)
        .containsSubsequence("# one", "# two", "# three", "# four", "# five", "# six", "# seven");
  }

  private static ObjectNode keys(String yaml) {
    return (ObjectNode)
        YamlTree.read(yaml.getBytes(StandardCharsets.UTF_8), "the draft", JobSpec.class);
  }
}

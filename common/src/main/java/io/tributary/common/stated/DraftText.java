package io.tributary.common.stated;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.Word;
import io.tributary.common.config.YamlTree;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.yaml.snakeyaml.DumperOptions.FlowStyle;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.nodes.CollectionNode;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;

/** Sets keys in the text of a drafted job, and keeps its comments, which hold its warnings. */
public final class DraftText {
  private final String text;

  private DraftText(String text) {
    this.text = text;
  }

  /** The values are YAML, as for {@link JobKeys#set}. */
  public static String with(String draft, Map<String, String> values) {
    String text = draft;
    for (Map.Entry<String, String> each : values.entrySet()) {
      ObjectNode wanted =
          (ObjectNode)
              YamlTree.read(text.getBytes(StandardCharsets.UTF_8), "the draft", JobSpec.class);
      JobKeys.set(wanted, "--set", Map.of(each.getKey(), each.getValue()));
      List<String> path = List.of(each.getKey().split("\\.", -1));
      text =
          new DraftText(text)
              .set((MappingNode) new Yaml().compose(new StringReader(text)), path, wanted);
    }
    return text;
  }

  private String set(MappingNode group, List<String> path, JsonNode wanted) {
    String key = path.get(0);
    JsonNode value = wanted.path(key);
    String entry = Word.yaml(key) + ": " + flow(value);
    for (NodeTuple stated : group.getValue()) {
      if (((ScalarNode) stated.getKeyNode()).getValue().equals(key)) {
        return path.size() > 1
                && stated.getValueNode() instanceof MappingNode inner
                && !inner.getValue().isEmpty()
            ? set(inner, path.subList(1, path.size()), value)
            : text.substring(0, index(stated.getKeyNode().getStartMark()))
                + entry
                + text.substring(end(stated.getValueNode()));
      }
    }
    int end = end(last(group));
    if (group.getFlowStyle() == FlowStyle.FLOW) {
      return text.substring(0, end) + ", " + entry + text.substring(end);
    }
    int nextLine = text.indexOf('\n', end) + 1;
    return text.substring(0, nextLine)
        + entry.indent(group.getStartMark().getColumn())
        + text.substring(nextLine);
  }

  private static String flow(JsonNode value) {
    if (value.isObject()) {
      return value
          .propertyStream()
          .map(each -> Word.yaml(each.getKey()) + ": " + flow(each.getValue()))
          .collect(Collectors.joining(", ", "{", "}"));
    }
    if (value.isArray()) {
      return value.valueStream().map(DraftText::flow).toList().toString();
    }
    boolean isPlainWord =
        value.asText().matches("(?!(true|false|yes|no|on|off|null)$)[a-z][a-z0-9-]+");
    return value.isMissingNode() ? "null" : isPlainWord ? value.asText() : value.toString();
  }

  /** A block's own end lies after the comments that follow it. */
  private int end(Node node) {
    return node instanceof CollectionNode<?> many && many.getFlowStyle() != FlowStyle.FLOW
        ? end(last(many))
        : index(node.getEndMark());
  }

  private static Node last(CollectionNode<?> many) {
    Object last = many.getValue().get(many.getValue().size() - 1);
    return last instanceof NodeTuple entry ? entry.getValueNode() : (Node) last;
  }

  private int index(Mark mark) {
    return text.offsetByCodePoints(0, mark.getIndex());
  }
}

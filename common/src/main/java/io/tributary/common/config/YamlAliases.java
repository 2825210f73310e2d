package io.tributary.common.config;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.events.AliasEvent;
import org.yaml.snakeyaml.events.CollectionEndEvent;
import org.yaml.snakeyaml.events.CollectionStartEvent;
import org.yaml.snakeyaml.events.Event;
import org.yaml.snakeyaml.events.NodeEvent;
import org.yaml.snakeyaml.events.ScalarEvent;
import org.yaml.snakeyaml.parser.Parser;

/**
 * Replaces aliases and merge keys by what they stand for. Jackson would take an alias for the text
 * of its name. Events keep their places in the file, for messages.
 */
final class YamlAliases {
  /** Most that all aliases together stand for, in characters; a bracket or a comma is one. */
  private static final int MAX_REPEATED = 1 << 20;

  /** A fault that is worded for users already. */
  static final class Refusal extends MarkedYAMLException {
    private static final long serialVersionUID = 1L;

    Refusal(Event at, String problem) {
      super(null, null, problem, at.getStartMark());
    }
  }

  /** A scalar, which has no end; a list; or a mapping, whose parts are keys and values by turns. */
  private record Value(Event start, List<Value> parts, Event end, long size, int height) {
    String text() {
      return start instanceof ScalarEvent scalar ? scalar.getValue() : "";
    }

    void addTo(List<Event> events) {
      events.add(start);
      parts.forEach(part -> part.addTo(events));
      if (end != null) {
        events.add(end);
      }
    }
  }

  private final Parser parser;
  private final Map<String, Value> anchors = new HashMap<>();
  private long repeated;

  private YamlAliases(Parser parser) {
    this.parser = parser;
  }

  /** The events of the values in all documents that are not empty. */
  static List<Event> resolved(Parser parser) {
    YamlAliases aliases = new YamlAliases(parser);
    List<Event> events = new ArrayList<>();
    while (!parser.checkEvent(Event.ID.StreamEnd)) {
      Event event = parser.getEvent();
      boolean empty =
          event instanceof ScalarEvent scalar && scalar.isPlain() && scalar.getValue().isEmpty();
      if (event instanceof NodeEvent node && !empty) {
        aliases.value(node, 0).addTo(events);
      }
    }
    return events;
  }

  private Value value(NodeEvent start, int depth) {
    if (start instanceof AliasEvent) {
      return alias(start, depth);
    }
    String tag =
        start instanceof ScalarEvent scalar
            ? scalar.getTag()
            : ((CollectionStartEvent) start).getTag();
    if (tag != null && tag.matches("!.+")) {
      throw new Refusal(
          start,
          tag
              + " is a YAML tag, and none is known: put a text that begins with ! in single quotes");
    }
    Value value =
        start instanceof ScalarEvent scalar
            ? new Value(start, List.of(), null, scalar.getValue().length() + 1L, 0)
            : collection(start, depth + 1);
    if (start.getAnchor() != null) {
      anchors.put(start.getAnchor(), value);
    }
    return value;
  }

  private Value alias(NodeEvent alias, int depth) {
    Value value = anchors.get(alias.getAnchor());
    if (value == null) {
      throw new Refusal(
          alias,
          "the alias *%s has no anchor &%1$s that ends above it: add one, or put a text that begins with * in single quotes"
              .formatted(alias.getAnchor()));
    }
    requireShallow(alias, depth + value.height());
    repeated += value.size();
    if (repeated > MAX_REPEATED) {
      throw new Refusal(
          alias, "the aliases stand for more than " + MAX_REPEATED + " characters: use fewer");
    }
    return value;
  }

  private Value collection(Event start, int depth) {
    requireShallow(start, depth);
    List<Value> parts = new ArrayList<>();
    while (!(parser.peekEvent() instanceof CollectionEndEvent)) {
      parts.add(value((NodeEvent) parser.getEvent(), depth));
    }
    return new Value(
        start,
        start.is(Event.ID.MappingStart) ? merged(parts) : parts,
        parser.getEvent(),
        2 + parts.stream().mapToLong(Value::size).sum(),
        1 + parts.stream().mapToInt(Value::height).max().orElse(0));
  }

  /** A mapping's own keys win over merged ones, and an earlier merged mapping over a later one. */
  private static List<Value> merged(List<Value> parts) {
    List<Value> entries = new ArrayList<>();
    List<Value> sources = new ArrayList<>();
    Set<String> keys = new HashSet<>();
    for (int i = 0; i < parts.size(); i += 2) {
      Value value = parts.get(i + 1);
      if (parts.get(i).start() instanceof ScalarEvent key
          && key.isPlain()
          && key.getValue().equals("<<")) {
        if (!sources.isEmpty()) {
          throw new Refusal(key, "the merge key << is set twice: write <<: [*first, *second]");
        }
        sources.addAll(value.start().is(Event.ID.SequenceStart) ? value.parts() : List.of(value));
        if (!sources.stream().allMatch(source -> source.start().is(Event.ID.MappingStart))) {
          throw new Refusal(key, "the merge key << takes a group of keys, or a list of groups");
        }
      } else {
        keys.add(parts.get(i).text());
        entries.addAll(parts.subList(i, i + 2));
      }
    }
    for (Value source : sources) {
      for (int i = 0; i < source.parts().size(); i += 2) {
        if (keys.add(source.parts().get(i).text())) {
          entries.addAll(source.parts().subList(i, i + 2));
        }
      }
    }
    return entries;
  }

  private static void requireShallow(Event at, int depth) {
    if (depth > ConfigReader.MAX_NESTING) {
      throw new Refusal(
          at, "it is nested too deep: the limit is " + ConfigReader.MAX_NESTING + " levels");
    }
  }
}

package io.tributary.common.config;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.exc.InputCoercionException;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.exc.ValueInstantiationException;
import io.tributary.common.config.UserErrorException.Topic;
import java.io.IOException;
import java.io.StringReader;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.reader.ReaderException;

/**
 * Says what is wrong with a configuration to the person who wrote it: which line and key, what was
 * expected there, and below it the line with a mark. Of JSON, which strangers send, no line is
 * repeated.
 */
final class ConfigFaults {
  private static final int MAX_MESSAGE_CHARACTERS = 1000;
  private static final int MAX_LINE_CHARACTERS = 100;
  private static final int MAX_VALUE_CHARACTERS = 40;

  /** A line that has a key, with a colon that YAML takes for one. */
  private static final Pattern WITH_KEY = Pattern.compile(".*:(\\s.*)?");

  private final String source;
  private final String yaml;
  private final LoaderOptions options;

  /**
   * Of one input.
   *
   * @param source how messages call it
   * @param yaml the text, or null if it is JSON
   */
  ConfigFaults(String source, String yaml, LoaderOptions options) {
    this.source = source;
    this.yaml = yaml;
    this.options = options;
  }

  /** Explains a key that should not be there. */
  UserErrorException ofUnknownKey(String key, String advice) {
    return fault(place(key).map(found -> found.key), "unknown key " + key + ": " + advice, null)
        .about(Topic.UNKNOWN_KEY);
  }

  /**
   * Explains what a reader has thrown.
   *
   * @param tree as far as it was read, or null
   */
  UserErrorException of(IOException e, JsonNode tree) {
    if (e instanceof StreamConstraintsException) {
      return fault(Optional.empty(), "it is nested too deep, or a value is too long", e);
    } else if (e instanceof JsonMappingException mapping) {
      return ofValue(mapping, tree);
    } else if (e.getCause() instanceof MarkedYAMLException wrong) {
      return ofSyntax(wrong, e);
    } else if (e.getCause() instanceof ReaderException wrong) {
      String before = yaml.substring(0, Math.min(wrong.getPosition(), yaml.length()));
      return fault(
          Optional.of(new Position((int) before.chars().filter(c -> c == '\n').count(), 0)),
          "this is no plain text, it has control characters: save it as text in UTF-8",
          e);
    } else if (e instanceof JsonProcessingException wrong) {
      JsonLocation at = wrong.getLocation();
      Optional<Position> position =
          Optional.ofNullable(at)
              .filter(known -> known.getLineNr() > 0)
              .map(known -> new Position(known.getLineNr() - 1, known.getColumnNr() - 1));
      String message = wrong.getOriginalMessage();
      String duplicate = "Duplicate field ";
      String what = "this is no " + (yaml == null ? "JSON" : "YAML");
      if (message.startsWith(duplicate)) {
        String key = message.substring(duplicate.length()).replace("'", "");
        what = key + " is set twice: leave one out";
      } else if (message.startsWith("Malformed numeric value")) { // .nan
        what = "this is no finite number";
      }
      return fault(position, what, e);
    }
    return fault(Optional.empty(), "it cannot be read", e);
  }

  private UserErrorException ofValue(JsonMappingException e, JsonNode tree) {
    String key = path(e.getPath());
    if (e instanceof ValueInstantiationException) { // the record itself says what is wrong
      String message =
          e.getCause() == null ? key + " is not valid" : String.valueOf(e.getCause().getMessage());
      String named = message.split(" ", 2)[0];
      return fault(
          Stream.of(named, key + "." + named, key)
              .flatMap(known -> place(known).stream())
              .map(found -> found.value)
              .findFirst(),
          message,
          e);
    }
    JsonNode value = tree;
    for (JsonMappingException.Reference step : e.getPath()) {
      String name = step.getFieldName();
      value = value == null ? null : name == null ? value.get(step.getIndex()) : value.get(name);
    }
    if (e instanceof UnrecognizedPropertyException) {
      return fault(place(key).map(found -> found.value), "unknown key " + key, e)
          .about(Topic.UNKNOWN_KEY);
    }
    String what;
    if (e.getCause() instanceof InputCoercionException) {
      what = key + " is " + shown(value) + ", which is too large a number";
    } else if (key.isEmpty()) {
      what =
          e.getOriginalMessage().startsWith("Trailing")
              ? "there is a second document: leave out --- and what follows"
              : (yaml == null
                      ? "it must be an object"
                      : "it must have lines of the form `key: value`")
                  + " but is "
                  + shown(value);
    } else {
      Class<?> wanted = e instanceof MismatchedInputException wrong ? wrong.getTargetType() : null;
      what = key + " is " + shown(value) + " but must be " + nameOf(wanted, value);
    }
    return fault(place(key).map(found -> found.value), what, e);
  }

  private UserErrorException ofSyntax(MarkedYAMLException wrong, IOException e) {
    String problem = String.valueOf(wrong.getProblem());
    Position at = Position.of(wrong.getProblemMark());
    Position opened = wrong.getContextMark() == null ? at : Position.of(wrong.getContextMark());
    String noColon = "a colon and a space are missing behind the key: write `key: value`";
    if (wrong instanceof YamlAliases.Refusal) {
      return fault(Optional.of(at), problem, e);
    } else if (line(at.line).startsWith("```")) {
      return fault(Optional.of(at), "this is a Markdown code fence: delete the lines with ```", e);
    } else if (problem.startsWith("could not find expected ':'")) {
      return fault(Optional.of(opened), noColon, e);
    } else if (problem.startsWith("mapping values are not allowed")) {
      if (line(at.line).substring(0, Math.min(at.column, line(at.line).length())).contains(": ")) {
        return fault(
            Optional.of(at), "there is a second colon: put a text that has one in quotes", e);
      }
      int above = at.line - 1;
      while (above >= 0 && line(above).isBlank()) {
        above--;
      }
      return above >= 0 && !WITH_KEY.matcher(line(above)).matches()
          ? fault(Optional.of(new Position(above, indentation(above))), noColon, e)
          : fault(
              Optional.of(new Position(at.line, indentation(at.line))),
              "this is indented more than the key above, which has a value already: align them",
              e);
    } else if (problem.contains("(TAB)")) {
      return fault(Optional.of(at), "there is a tab: use spaces", e);
    } else if (problem.startsWith("expected <block end>")) {
      return fault(
          Optional.of(at),
          "this is not in line with the keys above: keys of one group are indented alike, and a"
              + " bracket closes only what one has opened",
          e);
    } else if (problem.startsWith("expected ',' or")) {
      return opened.line == at.line
          ? fault(Optional.of(at), "a comma or a closing bracket is missing before this", e)
          : fault(Optional.of(opened), "the bracket that is opened here is never closed", e);
    } else if (problem.contains("unexpected end of stream")) {
      return fault(Optional.of(opened), "the quote that is opened here is never closed", e);
    } else if (problem.contains("cannot start any token")
        || problem.contains("alias")
        || problem.contains("tag")
        || problem.contains("escape")) {
      return fault(
          Optional.of(at),
          "this sign has another meaning in YAML: put the text in single quotes",
          e);
    }
    return fault(Optional.of(at), "this is no YAML (" + problem + ")", e);
  }

  private record Position(int line, int column) {
    static Position of(Mark mark) {
      return new Position(mark.getLine(), mark.getColumn());
    }
  }

  /** Where a key and its value stand. */
  private record Place(Position key, Position value) {}

  private Optional<Place> place(String key) {
    if (yaml == null) {
      return Optional.empty();
    }
    try {
      return place(new Yaml(options).compose(new StringReader(yaml)), key, Optional.empty());
    } catch (YAMLException e) {
      return Optional.empty();
    }
  }

  /** Of a key that is missing: where its group is. */
  private static Optional<Place> place(Node node, String path, Optional<Place> group) {
    if (node instanceof MappingNode keys) {
      for (NodeTuple entry : keys.getValue()) {
        if (entry.getKeyNode() instanceof ScalarNode key && begins(path, key.getValue())) {
          String rest = path.substring(key.getValue().length());
          return place(
              entry.getValueNode(),
              rest.startsWith(".") ? rest.substring(1) : rest,
              Optional.of(
                  new Place(
                      Position.of(key.getStartMark()),
                      Position.of(entry.getValueNode().getStartMark()))));
        }
      }
    } else if (node instanceof SequenceNode list) {
      for (int i = 0; i < list.getValue().size(); i++) {
        if (begins(path, "[" + i + "]")) {
          Node value = list.getValue().get(i);
          Position at = Position.of(value.getStartMark());
          String rest = path.substring(("[" + i + "]").length());
          return place(
              value,
              rest.startsWith(".") ? rest.substring(1) : rest,
              Optional.of(new Place(at, at)));
        }
      }
    }
    return group;
  }

  private static boolean begins(String path, String key) {
    return !key.isEmpty()
        && path.startsWith(key)
        && (path.length() == key.length() || ".[".indexOf(path.charAt(key.length())) >= 0);
  }

  private String line(int number) {
    return yaml.lines().skip(number).findFirst().orElse("");
  }

  private int indentation(int number) {
    return line(number).length() - line(number).stripLeading().length();
  }

  private UserErrorException fault(Optional<Position> position, String what, Throwable cause) {
    StringBuilder message = new StringBuilder(source);
    position.ifPresent(at -> message.append(" line ").append(at.line + 1));
    int start = message.append(": ").length();
    message.append(OneLine.of(withoutPassword(what), MAX_MESSAGE_CHARACTERS));
    if (yaml != null && position.isPresent()) {
      Position at = position.get();
      IntStream.of(at.line, Math.max(0, at.line - 1))
          .filter(near -> line(near).matches("(?s)[^#]*[\u00a0\u2007\u202f].*"))
          .findFirst()
          .ifPresent(near ->
              message.append(
                  " (line %s has a no-break space: type an ordinary one)".formatted(near + 1)));
      int from = Math.max(0, at.column - MAX_LINE_CHARACTERS / 2);
      String line = withoutPassword(line(at.line));
      String shown = OneLine.of(line.substring(Math.min(from, line.length())), MAX_LINE_CHARACTERS);
      String number = "  " + (at.line + 1);
      message.append('\n').append(number).append(" | ").append(shown);
      message.append('\n').append(" ".repeat(number.length())).append(" | ");
      message.append(" ".repeat(at.column - from)).append('^');
    }
    String bare = message.substring(start).lines().findFirst().orElse("");
    return UserErrorException.usage(message.toString(), cause)
        .at(new UserErrorException.InFile(position.map(at -> at.line + 1).orElse(null), bare));
  }

  /**
   * That of a proxy, as {@code USER:PASSWORD@HOST}, or one that was wrongly written for a database;
   * the columns stay.
   */
  private static String withoutPassword(String text) {
    return Pattern.compile(
            "(?<=\\w:)(?!//)\\S{1,200}(?=@)|(?i:(?<=(password|pwd|secret|token)=|[{,\\s]\\spassword:\\s|\\{password:\\s).+)")
        .matcher(text)
        .replaceAll(password -> "*".repeat(password.group().length()));
  }

  private static boolean isEmpty(JsonNode value) {
    return value == null
        || value.isNull()
        || value.isMissingNode()
        || (value.isTextual() && value.textValue().isEmpty());
  }

  private static String shown(JsonNode value) {
    if (isEmpty(value)) {
      return "empty";
    } else if (value.isArray()) {
      return "a list";
    } else if (value.isObject()) {
      return "a group of keys";
    }
    String text = OneLine.of(value.asText(), MAX_VALUE_CHARACTERS);
    return value.isTextual() ? "the text \"" + text + "\"" : text;
  }

  private static String nameOf(Class<?> type, JsonNode value) {
    String digits = isEmpty(value) || !value.isTextual() ? "" : ", in digits and without quotes";
    if (type == null) {
      return "another kind of value";
    } else if (Set.of(Integer.class, Long.class, int.class, long.class).contains(type)) {
      return "a whole number" + digits;
    } else if (type == Double.class || type == double.class) {
      return "a number" + digits;
    } else if (type == Boolean.class || type == boolean.class) {
      return "true or false";
    } else if (type == String.class) {
      return "a text: put it in quotes";
    } else if (type.isEnum()) {
      return "one of "
          + Stream.of(type.getEnumConstants())
              .map(String::valueOf)
              .collect(Collectors.joining(", "));
    } else if (List.class.isAssignableFrom(type)) {
      return "a list";
    } else if (!Kinds.of(type).isEmpty()) {
      return "one of " + String.join(", ", Kinds.of(type).keySet());
    }
    return "a group of keys";
  }

  private static String path(List<JsonMappingException.Reference> path) {
    StringBuilder text = new StringBuilder();
    for (JsonMappingException.Reference step : path) {
      if (step.getFieldName() == null) {
        text.append('[').append(step.getIndex()).append(']');
      } else {
        text.append(text.isEmpty() ? "" : ".").append(step.getFieldName());
      }
    }
    return text.toString();
  }
}

package io.tributary.client.data.cells;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import io.tributary.common.store.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Several labels in one cell: {@code a;b}, {@code a|b}, {@code a,b}, or a list as Python or JSON
 * writes it. A separator belongs to a name if it is within quotes, or within a known class.
 */
@NullMarked
public final class LabelCells {
  private static final Pattern SYNTAX = Pattern.compile("[,;|]|^[\\['\"]|]$");
  private static final Pattern END = Pattern.compile("[,;|]|(?<=['\"])\\s+(?=['\"])|\\z");
  private static final Pattern QUOTED =
      Pattern.compile("\\s*+(['\"])((?:\\\\.|(?!\\1).)*+)\\1(?:\\s*+(?:[,;|]|\\z)|\\s++(?=['\"]))");

  /** For a reader that knows no classes yet. */
  public static final LabelCells WITHOUT_CLASSES = new LabelCells(List.of());

  private final Vocabulary punctuated;

  public LabelCells(List<String> classes) {
    punctuated = Vocabulary.ofValues(classes.stream().filter(SYNTAX.asPredicate()).toList());
  }

  /** Writes a cell that can be split without knowing the classes. */
  public static String join(List<String> labels) {
    return labels.stream()
        .map(label -> SYNTAX.matcher(label).find() ? Json.of(label) : label)
        .collect(Collectors.joining("|"));
  }

  /** Returns the labels of a cell. */
  public List<String> split(String cell) {
    boolean isList = cell.startsWith("[") && cell.endsWith("]") && endOfClass(cell, 0) < 0;
    String text = isList ? cell.substring(1, cell.length() - 1) : cell;
    List<String> labels = new ArrayList<>();
    for (int start = 0; start < text.length(); ) {
      int end = endOfClass(text, start);
      Matcher quoted = QUOTED.matcher(text).region(start, text.length());
      if (end < 0 && quoted.lookingAt()) {
        labels.add(unescaped(quoted.group(2)));
        start = quoted.end();
      } else {
        Matcher next = END.matcher(text);
        end = end < 0 && next.find(start) ? next.start() : end;
        labels.add(Words.strip(text.substring(start, end)));
        start = end + 1;
      }
    }
    return labels.stream().filter(label -> !label.isEmpty()).toList();
  }

  /** Returns where the longest punctuated class that begins here ends, or −1. */
  private int endOfClass(String text, int start) {
    int longest = -1;
    Matcher end = END.matcher(text).region(start, text.length());
    while (end.find()) {
      if (punctuated.contains(Words.strip(text.substring(start, end.start())))) {
        longest = end.start();
      }
    }
    return longest;
  }

  private static String unescaped(String quoted) {
    if (!quoted.contains("\\")) {
      return quoted;
    }
    try {
      return Json.MAPPER
          .reader()
          .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .readTree('"' + quoted + '"')
          .asText();
    } catch (JsonProcessingException writtenByPython) {
      return quoted.replaceAll("\\\\(['\\\\])", "$1");
    }
  }
}

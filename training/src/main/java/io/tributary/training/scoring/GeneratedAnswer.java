package io.tributary.training.scoring;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import io.tributary.common.store.Json;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A generated answer beside the expected one, each without the white space around it. */
public record GeneratedAnswer(String expected, String written) {
  /** Scripts without spaces count by character. */
  private static final String UNSPACED = "\\p{IsHan}\\p{IsHiragana}\\p{IsKatakana}\\p{IsThai}";

  private static final Pattern WORD =
      Pattern.compile("[" + UNSPACED + "]|[\\p{L}\\p{M}\\p{N}&&[^" + UNSPACED + "]]+");
  private static final ObjectReader STRICT =
      Json.MAPPER
          .reader()
          .with(
              DeserializationFeature.FAIL_ON_TRAILING_TOKENS,
              DeserializationFeature.FAIL_ON_READING_DUP_TREE_KEY,
              DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS);

  public GeneratedAnswer {
    expected = expected.strip();
    written = written.strip();
  }

  public boolean isExact() {
    return expected.equals(written);
  }

  public boolean expectsJson() {
    return parsed(expected).isContainerNode();
  }

  /** Whether the whole answer is one object or list. */
  public boolean isValidJson() {
    return parsed(written).isContainerNode();
  }

  /** Whether both are the same JSON, whatever their spaces and the order of their keys. */
  public boolean isSameJson() {
    return expectsJson() && same(parsed(expected), parsed(written));
  }

  /** Says for each top-level field of either object whether both have it with the same value. */
  public Map<String, Boolean> fields() {
    JsonNode one = parsed(expected);
    JsonNode other = parsed(written);
    Map<String, Boolean> right = new TreeMap<>();
    Stream.concat(one.propertyStream(), other.propertyStream())
        .map(Map.Entry::getKey)
        .forEach(name -> right.put(name, same(one.path(name), other.path(name))));
    return right;
  }

  /**
   * Returns ROUGE-L: the F1 of the longest common subsequence of the words, in lower case and
   * without stemming.
   */
  public double rougeL() {
    List<String> one = words(expected);
    List<String> other = words(written);
    int[] common = new int[other.size() + 1];
    for (String word : one) {
      int[] before = common.clone();
      for (int i = 0; i < other.size(); i++) {
        common[i + 1] =
            word.equals(other.get(i)) ? before[i] + 1 : Math.max(common[i], before[i + 1]);
      }
    }
    return 2.0 * common[other.size()] / Math.max(1, one.size() + other.size());
  }

  private static List<String> words(String text) {
    return WORD.matcher(text.toLowerCase(Locale.ROOT)).results().map(MatchResult::group).toList();
  }

  private static boolean same(JsonNode one, JsonNode other) {
    return one.equals(
        (a, b) ->
            a.isNumber() && b.isNumber()
                ? a.decimalValue().compareTo(b.decimalValue())
                : a.equals(b) ? 0 : 1,
        other);
  }

  private static JsonNode parsed(String text) {
    try {
      return STRICT.readTree(text);
    } catch (JsonProcessingException | NumberFormatException e) {
      return STRICT.missingNode();
    }
  }
}

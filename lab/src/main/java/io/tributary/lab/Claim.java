package io.tributary.lab;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.UserErrorException;
import io.tributary.lab.swarm.Median;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** A row of docs/benchmarks.md. The head of lab/claims.yaml explains the keys. */
record Claim(String claim, String value, String unit, String ours, String beside) {
  private static final Pattern FORMULA = Pattern.compile("\\{(.+?)}");

  /** The titles of the cells of {@link #measured}. */
  List<String> heads() {
    return ours == null
        ? List.of("median", "spread (values)", "peer or limit of the same run")
        : List.of("Tributary", "peer", "ratio");
  }

  /**
   * The cells with figures.
   *
   * @param answers what the command printed, one for each repeat
   */
  List<String> measured(List<JsonNode> answers) {
    List<Double> values = values(value, answers);
    String median = withUnit(number(Median.of(values)));
    String spread = number(Collections.min(values)) + " to " + number(Collections.max(values));
    String peer = filled(Objects.requireNonNullElse(beside, "-"), answers);
    boolean once = values.size() == 1;
    return ours == null
        ? List.of(median, once ? "one run" : spread + " (" + values.size() + ")", peer)
        : List.of(
            filled(ours, answers), peer, "**" + median + "**" + (once ? "" : " (" + spread + ")"));
  }

  /** The same cells without any figure. */
  List<String> notMeasured(String why) {
    return List.of("not measured: " + why, "-", "-");
  }

  private static String filled(String text, List<JsonNode> answers) {
    return FORMULA
        .matcher(text)
        .replaceAll(found -> Matcher.quoteReplacement(text(found.group(1), answers)));
  }

  private String withUnit(String number) {
    return unit == null ? number : number + " " + unit;
  }

  private static String number(double value) {
    return BigDecimal.valueOf(value).round(new MathContext(3)).stripTrailingZeros().toPlainString();
  }

  private static String text(String formula, List<JsonNode> answers) {
    JsonNode field = field(formula, answers.get(0));
    return field.isTextual() ? field.asText() : number(Median.of(values(formula, answers)));
  }

  private static List<Double> values(String formula, List<JsonNode> answers) {
    List<String> words = List.of(formula.replace("(", "( ").replace(")", " )").split(" ", -1));
    List<Double> values =
        answers.stream().flatMap(answer -> evaluate(words.iterator(), answer).stream()).toList();
    if (!values.stream().allMatch(Double::isFinite)) {
      throw UserErrorException.failed(formula + " is not finite");
    }
    return values;
  }

  /** From left to right, up to the end or to a closing bracket. */
  private static List<Double> evaluate(Iterator<String> words, JsonNode answer) {
    List<Double> values = operand(words, answer);
    while (words.hasNext()) {
      String operator = words.next();
      if (operator.equals(")")) {
        break;
      }
      List<Double> left = values;
      List<Double> right = operand(words, answer);
      values =
          IntStream.range(0, Math.max(left.size(), right.size()))
              .mapToObj(
                  i -> apply(left.get(i % left.size()), operator, right.get(i % right.size())))
              .toList();
    }
    return values;
  }

  private static double apply(double left, String operator, double right) {
    return switch (operator) {
      case "+" -> left + right;
      case "-" -> left - right;
      case "*" -> left * right;
      case "/" -> left / right;
      default -> throw UserErrorException.failed(operator + " is none of + - * /");
    };
  }

  private static List<Double> operand(Iterator<String> words, JsonNode answer) {
    String word = words.next();
    if (word.equals("(")) {
      return evaluate(words, answer);
    }
    if (word.matches("[0-9.e]+")) {
      return List.of(Double.valueOf(word));
    }
    JsonNode field = field(word, answer);
    List<Double> values = new ArrayList<>();
    for (JsonNode each : field.isArray() && !field.isEmpty() ? field : List.of(field)) {
      if (!each.isNumber()) {
        throw UserErrorException.failed("the command printed no number at " + word);
      }
      values.add(each.asDouble());
    }
    return Collections.unmodifiableList(values);
  }

  private static JsonNode field(String path, JsonNode answer) {
    return answer.at("/" + path.replace('.', '/'));
  }
}

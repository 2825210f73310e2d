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
record Claim(
    String claim, String value, String unit, String beside, Double atMost, Double atLeast) {
  private static final Pattern FORMULA = Pattern.compile("\\{(.+?)}");

  /**
   * The cells from "median" to "holds".
   *
   * @param answers what the command printed, one for each repeat
   */
  List<String> measured(List<JsonNode> answers) {
    List<Double> values = values(value, answers);
    double median = Median.of(values);
    boolean holds = (atMost == null || median <= atMost) && (atLeast == null || median >= atLeast);
    // As many digits as it takes to tell a figure from its bound.
    int digits = 3;
    Double bound = atMost != null ? atMost : atLeast;
    while (!holds && number(median, digits).equals(number(bound, digits))) {
      digits++;
    }
    return List.of(
        withUnit(number(median, digits)),
        values.size() == 1
            ? "one run"
            : "%s to %s (%s)"
                .formatted(
                    number(Collections.min(values), digits),
                    number(Collections.max(values), digits),
                    values.size()),
        FORMULA
            .matcher(Objects.requireNonNullElse(beside, "-"))
            .replaceAll(found -> Matcher.quoteReplacement(text(found.group(1), answers))),
        wanted(),
        bound == null ? "-" : holds ? "yes" : "**no**");
  }

  /** The same cells without any figure. */
  List<String> notMeasured(String why) {
    return List.of("not measured: " + why, "-", "-", wanted(), "-");
  }

  private String wanted() {
    return atMost != null
        ? "at most " + withUnit(number(atMost, 9))
        : atLeast != null ? "at least " + withUnit(number(atLeast, 9)) : "-";
  }

  private String withUnit(String number) {
    return unit == null ? number : number + " " + unit;
  }

  private static String number(double value, int digits) {
    return BigDecimal.valueOf(value)
        .round(new MathContext(digits))
        .stripTrailingZeros()
        .toPlainString();
  }

  private static String text(String formula, List<JsonNode> answers) {
    JsonNode field = field(formula, answers.get(0));
    return field.isTextual() ? field.asText() : number(Median.of(values(formula, answers)), 3);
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
    return values;
  }

  private static JsonNode field(String path, JsonNode answer) {
    return answer.at("/" + path.replace('.', '/'));
  }
}

package io.tributary.training.jinja;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.math.BigInteger;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Random programs render or are refused, and no refusal quotes what they were given. */
class TemplateFuzzTest {
  private static final String SECRET = "Zebedee";
  private static final Map<String, Object> VARIABLES =
      Map.of(
          "s", SECRET + " <é🙂>\uD83D",
          "xs", List.of(SECRET, 1, 2.5, Template.NONE, List.of()),
          "d", Map.of(SECRET, Map.of("k", 7_000_000_000L)),
          "big", BigInteger.TEN.pow(400),
          "inf", Double.POSITIVE_INFINITY);

  private static final List<String> VALUES =
      words(
          "s xs d big inf ns ns.v m loop x none true 0 1 -1 2 99999 999999999 -999999999 0.5 '' 'k' '.' 'upper' 'in' [] {} missing");
  private static final List<String> FILTERS =
      words(
          "trim lower upper capitalize replace items tojson join default map select reject selectattr rejectattr sort dictsort unique string length list first last reverse float int");
  private static final List<String> METHODS =
      words(
          "get split replace items keys values strip lstrip rstrip lower capitalize startswith endswith join");
  private static final List<String> TESTS =
      words("defined none sameas number integer float string mapping iterable even eq ne in");
  private static final List<String> OPERATORS = words("+ - * / // % ~ == != < >= in and or");
  private static final List<String> KEYWORDS =
      words("attribute indent separators sort_keys ensure_ascii reverse case_sensitive default");

  private final SplittableRandom random = new SplittableRandom(Long.getLong("fuzz.seed", 1));

  private static List<String> words(String text) {
    return List.of(text.split(" "));
  }

  private String any(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private String arguments(int depth) {
    return switch (random.nextInt(6)) {
      case 0, 1 -> "()";
      case 2 -> "(%s=%s)".formatted(any(KEYWORDS), expression(depth));
      case 3 -> "(%s, %s)".formatted(expression(depth), expression(depth));
      default -> "(%s)".formatted(expression(depth));
    };
  }

  private String expression(int depth) {
    if (depth == 0 || random.nextInt(3) == 0) {
      return any(VALUES);
    }
    String first = "(" + expression(depth - 1) + ")";
    return switch (random.nextInt(10)) {
      case 0, 1 -> first + " | " + any(FILTERS) + arguments(depth - 1);
      case 2 -> first + "." + any(METHODS) + arguments(depth - 1);
      case 3 -> first + " is " + any(TESTS) + arguments(depth - 1);
      case 4 ->
          first + "[" + expression(depth - 1) + any(List.of("]", ":]", "::-1]", ":2:999999999]"));
      case 5 ->
          any(List.of("[%s, %s]", "{%s: %s}", "dict(%s, **%s)"))
              .formatted(first, expression(depth - 1));
      case 6 -> any(words("range m namespace raise_exception")) + arguments(depth - 1);
      default -> first + " " + any(OPERATORS) + " (" + expression(depth - 1) + ")";
    };
  }

  private String statement(int depth) {
    return switch (depth == 0 ? random.nextInt(2) : random.nextInt(6)) {
      case 0 -> "{{ " + expression(3) + " }}";
      case 1 -> "{% set ns.v = " + expression(2) + " %}";
      case 2 ->
          "{% for x in "
              + any(List.of("range(40)", "xs", expression(2)))
              + " %}"
              + statement(depth - 1)
              + "{% endfor %}";
      case 3 ->
          "{% if "
              + expression(2)
              + " %}"
              + statement(depth - 1)
              + any(List.of("", "{% break %}"))
              + "{% endif %}";
      case 4 -> "{% macro m(x, s=s) %}" + statement(depth - 1) + "{% endmacro %}";
      default -> statement(depth - 1) + statement(depth - 1);
    };
  }

  @Test
  @Tag("slow")
  void aRandomProgramRendersOrIsRefusedWithoutQuotingItsInput() {
    int rendered = 0;
    int programs = Integer.getInteger("fuzz.programs", 5_000);
    for (int i = 0; i < programs; i++) {
      String program =
          "{% set ns = namespace(v=" + any(List.of("s", "xs", "d")) + ") %}" + statement(3);
      Throwable failure = catchThrowable(() -> new Template(program).render(VARIABLES, 0));
      if (failure == null) {
        rendered++;
      } else {
        assertThat(failure)
            .as(program)
            .isInstanceOf(TemplateException.class)
            .hasMessageNotContaining(SECRET);
      }
    }
    assertThat(rendered).isBetween(programs / 5, programs * 4 / 5);
  }
}

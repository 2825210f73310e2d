package io.tributary.training.jinja;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TemplateTest {
  private static String render(String template) {
    return new Template(template).render(Map.of("xs", List.of("a", "b", "c")), 0);
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = " => ",
      quoteCharacter = '`',
      textBlock =
"""
{{ xs[::-1] | join('-') }}{{ xs[1:][-1] }}{{ 'hello'[-9:-1:2] }} => c-b-achl
{{ 'a' + ' b ' | trim + 'c' ~ 2 * 3 }} => abc6
{{ -7 // 2 }} {{ -7 % 2 }} {{ none }} {{ missing }}{{ not 1 == 2 }} => -4 1 None True
{{ '' or 'x' }}{{ 'y' and 'z' }}{{ 'd' not in xs }}{{ q is not defined }} => xzTrueTrue
{% set n = 0 %}{% for x in xs %}{% set n = n + 1 %}{{ n }}{% endfor %}{{ n }} => 1110
{% set s = namespace(n=0) %}{% for x in xs if x != 'b' %}{% set s.n = loop.index %}{% endfor %}{{ s.n }} => 2
{% for x in xs %}{% if loop.first %}{% continue %}{% elif x %}{{ x }}{% break %}{% endif %}{% endfor %} => b
{% macro m(a, b='!') %}{{ a }}{{ b }}{% endmacro %}{{ m(1) }}{{ m(2, b='?') }} => 1!2?
{{ {'k': {'j': '}}'}}.k.get('j') }}{{ 'a,b,'.split(',') | length }} => }}3
{% if false %}{{ xs | unknown }}{% endif %}ok => ok
{% for k, v in {'b': 1, 'A': none} | dictsort %}{{ k }}{{ v }}{% else %}-{% endfor %}{% for x in [] %}{% else %}!{% endfor %} => ANoneb1!
{{ [1.5, true, {'a': "it's"}] }} {{ {'b': 1, 'a': 'é'} | tojson(sort_keys=true, ensure_ascii=true) }} => [1.5, True, {'a': "it's"}] {"a": "\\u00e9", "b": 1}
{{ xs | map('upper') | reject('in', ['B']) | join }}{{ 'a-b-c'.split('-', 1)[1] }}{{ 3 / 2 }}{{ '07' | int }} => ACb-c1.57
{{ dict({'a': 1}, **{'b': 2}) }}{{ 0 is sameas false }}{{ [2, 1, 2] | unique | sort | list }} => {'a': 1, 'b': 2}False[1, 2]
""")
  void expressionsMeanWhatTheyDoInPython(String template, String expected) {
    assertThat(render(template)).isEqualTo(expected);
  }

  @Test
  void blocksTakeTheirIndentAndLineBreakWithThem() {
    assertThat(
            render(
                "a\n  {% if true %}\n  b {{- 'c' -}} \n d\n  {# e #}\n {%+ endif +%}\n{{ 1 }}\n\n"))
        .isEqualTo("a\n  bcd\n \n1\n");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{% macro m() %}{{ m() }}{% endmacro %}{{ m() }}",
        "{% for i in range(9999) %}{% for j in range(9999) %}{% endfor %}{% endfor %}",
        "{% set s = namespace(t='a') %}{% for i in range(99) %}{% set s.t = s.t + s.t %}{% endfor %}",
        "{% set s = namespace(t=[]) %}{% for i in range(99) %}{% set s.t = [s.t, s.t] %}{% endfor %}{{ s.t == s.t }}",
        "{{ range(999999999) }}",
        "{{ 'ab' * 999999999 }}",
        "{{ ('a' * 9999999).split('a') }}",
        "{{ [[[1]]] | tojson(indent=999999999) }}",
        "{% set s = namespace(t=[]) %}{% for i in range(9999) %}{% set s.t = [s.t] %}{% endfor %}{{ s.t }}",
        "{% set s = namespace(t=[]) %}{% for i in range(99) %}{% set s.t = [s.t, s.t] %}{% endfor %}{{ s.t | tojson }}",
        "{% set s = namespace() %}{% set s.s = s %}{{ s }}",
        "{{ 'a'.getClass() }}",
        "{% include 'file' %}",
        "{{ 1 // 0 }}"
      })
  @org.junit.jupiter.api.Tag("slow")
  void aTemplateIsBoundedAndReachesNothing(String template) {
    assertThatThrownBy(() -> render(template)).isInstanceOf(TemplateException.class);
  }

  @Test
  void deepNestingIsRefused() {
    for (String part : List.of("(", "not ", "1 + ", "1 or ")) {
      assertThatThrownBy(() -> render("{{ " + part.repeat(9_000) + "1 }}"))
          .isInstanceOf(TemplateException.class);
    }
  }

  @Property(seed = "1", tries = 1000)
  @Tag("slow")
  void aDamagedTemplateRendersOrIsRefused(@ForAll long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    StringBuilder text =
        new StringBuilder(
            "{# c -#}{% for x in xs[1:] %}{{- (x | trim ~ 'a\\n')[0] if x in {'b': [1]} }}{% endfor %}");
    int at = random.nextInt(text.length());
    text.replace(
        at, at + random.nextInt(4), text.substring(random.nextInt(text.length())).substring(0, 1));
    Throwable failure = catchThrowable(() -> render(text.toString()));
    assertThat(Optional.ofNullable(failure).stream()).allMatch(TemplateException.class::isInstance);
  }
}

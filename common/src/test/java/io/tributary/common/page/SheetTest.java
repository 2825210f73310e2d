package io.tributary.common.page;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.DoubleStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class SheetTest {
  @Test
  void aStrangersTextIsNoMarkupAndNoFormula() {
    Sheet.Table table =
        new Sheet.Table(
            "t", List.of("a", "b"), List.of(Sheet.row("=1+\"2\"|<b x='y'>![i](u)", -0.123456789)));
    assertThat(table.html()).contains("=1+&quot;2&quot;|&lt;b x=&#39;y&#39;&gt;", "-0.1235");
    assertThat(table.markdown()).contains("\\|&lt;b x='y'>!\\[i\\](u)");
    assertThat(table.csv()).contains("\n\"'=1+\"\"2\"\"|", ",-0.123456789\n");
  }

  @Test
  void anEmptyColumnIsNotShownButStaysInTheCsv() {
    Sheet.Table table =
        new Sheet.Table(
            "t", List.of("round", "AUC", "loss"), List.of(Sheet.row(1, null, 1.238e-7)));
    assertThat(table.html()).contains("loss", "1.238e-07").doesNotContain("AUC");
    assertThat(table.markdown()).doesNotContain("AUC");
    assertThat(table.csv()).contains("AUC", "\n1,,");
  }

  @Test
  void aSectionBelongsToTheTabBeforeIt() {
    Sheet.Section note = new Sheet.Prose("Note", Sheet.Look.PLAIN, List.of("text"));
    List<String> html =
        Placed.of(List.of(note, new Sheet.Tab("A"), note, new Sheet.Tab("<B>"), note)).stream()
            .map(Placed::html)
            .toList();
    assertThat(html).hasSize(4);
    assertThat(html.get(0)).doesNotContain("data-tab");
    assertThat(html.get(1)).contains("value=0 checked>A<", "value=1>&lt;B&gt;<");
    assertThat(html.get(2)).contains(" data-tab=0>");
    assertThat(html.get(3)).contains(" data-tab=1>");
  }

  @Test
  void aNumberHasFourDigitsAndAHashGroupsOfFour() {
    assertThat(
            DoubleStream.of(0, -0.0, 1000, 0.99996, 123_456, -0.000_123_449, 2.5e20, Double.NaN)
                .mapToObj(Sheet::number))
        .containsExactly(
            "0", "0", "1000", "1", "123500", "-0.0001234", "250000000000000000000", "-");
    assertThat(Sheet.Cell.hash("0123456789ab").text()).isEqualTo("0123 4567 89ab");
  }

  @Test
  void aChartFitsAnyValuesAndJoinsOnlyWhatBelongsTogether() {
    for (double value : new double[] {0, 1e-300, 0.5, 1e300}) {
      Sheet.Series series =
          new Sheet.Series(
              "s",
              List.of(
                  new Sheet.Point(0, value, true),
                  new Sheet.Point(1, value, true),
                  new Sheet.Point(1_000_000, value, false)));
      assertThat(new Sheet.Chart("c", false, List.of(series)).html())
          .containsPattern("class=main d='M46 (\\d+)l0 0M284 \\1'")
          .hasSizeLessThan(5_000);
    }
    Sheet.Series peak =
        new Sheet.Series(
            "s",
            List.of(
                new Sheet.Point(0, 0, true),
                new Sheet.Point(1, 5, true),
                new Sheet.Point(2, 0, true)));
    assertThat(new Sheet.Chart("c", true, List.of(peak)).html())
        .contains("class=main d='M46 168l119 -160l119 160'");
  }

  @Test
  void commandsAndInstantsOfAMessageAreMarkedUp() {
    assertThat(
            new Sheet.Facts(
                    "t",
                    Sheet.facts(
                        "a",
                        "run `job show <i>$1` after 2026-03-04T05:06:07.5Z",
                        "b",
                        "it`s o`clock 2026-13-40T00:00:00Z"))
                .html())
        .contains(
            "<code>job show &lt;i&gt;$1</code>",
            ">4 Mar 2026, 05:06 UTC</time>",
            "it`s o`clock 2026-13-40T00:00:00Z");
  }

  @Test
  void aLargeChartNamesItsLinesAndKeepsTheirColours() {
    Sheet.Series south =
        new Sheet.Series(
            "south",
            List.of(
                new Sheet.Point(0, 5, true),
                new Sheet.Point(1, 1, true),
                new Sheet.Point(4, 0, false)));
    assertThat(
            new LargeChart("c", "", false, List.of(new Sheet.Series("north", List.of()), south))
                .html())
        .contains("d='M0 0L250 800M1000 1000'", "<span>south</span>", "colour-1")
        .doesNotContain("north", "colour-0");
  }

  @Test
  void aSizeHasAUnitForPeopleAndAllDigitsInCsv() {
    assertThat(
            LongStream.of(0, 999, 1_000, 999_600, 12_345_678)
                .mapToObj(bytes -> Sheet.Figure.ofBytes(bytes).text()))
        .containsExactly("0 B", "999 B", "1 kB", "1 MB", "12.3 MB");
    Sheet.Table table =
        new Sheet.Table(
                "Sizes", List.of("size"), List.of(Sheet.row(Sheet.Figure.ofBytes(12_345_678))))
            .collapse();
    assertThat(table.csv()).contains("12345678");
    assertThat(table.html()).contains("<summary>Sizes</summary>", "12.3 MB");
  }
}

package io.tributary.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the README repeats agrees with the page that has it first. */
class ReadmeTest {
  private static final String QUALITY = "reference/fine-tuning-quality.md";

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "tool calls of Granite; " + QUALITY + "; Granite . (?:federated|`bank` alone|.*its best)",
        "77 intents of; " + QUALITY + "; `banking77`",
        "images of 7 classes; " + QUALITY + "; `pacs`",
        "named entities, 5; " + QUALITY + "; `entities`",
        "hospital readmissions; " + QUALITY + "; `readmission`",
        "on conversations with tools takes; benchmarks.md; The default job on conversations",
        "A small classifier's whole job; benchmarks.md; A classifier's default job"
      })
  void eachFigureIsTheRoundedOneOfItsRow(String phrase, String page, String row)
      throws IOException {
    String line = readme().lines().filter(each -> each.contains(phrase)).findFirst().orElseThrow();
    List<BigDecimal> copies = numbers(line.substring(line.indexOf(phrase) + phrase.length()));
    List<BigDecimal> originals =
        numbers(
            String.join(
                " ",
                Manual.matches(
                    "(?m)^\\| (" + row + ".*)", Files.readString(Manual.DOCS.resolve(page)))));
    assertThat(copies).hasSizeGreaterThan(1);
    for (BigDecimal copy : copies) {
      BigDecimal half = copy.ulp().multiply(new BigDecimal("0.5"));
      assertThat(originals)
          .as("%s in the README", copy)
          .anyMatch(original -> original.subtract(copy).abs().compareTo(half) <= 0);
    }
  }

  @Test
  void theSizesFromWhichPrivacyPaysAreThoseOfTheMeasuredRows() throws IOException {
    String page = Files.readString(Manual.DOCS.resolve(QUALITY));
    List<String> sizes = Manual.matches("(\\d+,000|\\d,\\d00) records", readme());
    assertThat(sizes).hasSize(2);
    // The largest alone, the second largest alone, together, and with shared noise.
    List<BigDecimal> many =
        numbers(Manual.matches("\\| " + sizes.get(0) + " \\|(.*)", page).get(0));
    List<BigDecimal> few = numbers(Manual.matches("\\| " + sizes.get(1) + " \\|(.*)", page).get(0));
    assertThat(many.get(3)).isGreaterThan(many.get(0));
    assertThat(few.get(2)).isLessThan(few.get(0));
  }

  @Test
  void theFirstJobAndThePrivateLineAreThoseOfTheExamples() throws IOException {
    String tutorial = Files.readString(Manual.DOCS.resolve("tutorials/fine-tune-a-model.md"));
    assertThat(Manual.matches("(?s)```text\n(.*?)```", readme()).get(0))
        .contains(Manual.matches("(?s)```text\n(Park.*?)```", tutorial).get(0).lines().toList());
    assertThat(Manual.ROOT.resolve("examples/patients/private.yaml"))
        .content()
        .contains(Manual.matches("`(privacy: .*?)`", readme()).get(0));
  }

  private static String readme() throws IOException {
    return Files.readString(Manual.ROOT.resolve("README.md"));
  }

  /** A single digit counts sites or classes, and is no figure. */
  private static List<BigDecimal> numbers(String text) {
    return Manual.matches("(\\d+\\.\\d+|\\d\\d+)", text.replaceAll("(?<=\\d),(?=\\d{3})", ""))
        .stream()
        .map(BigDecimal::new)
        .toList();
  }
}

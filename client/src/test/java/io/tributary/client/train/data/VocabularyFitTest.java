package io.tributary.client.train.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.training.tokens.SpecialTokens;
import io.tributary.training.tokens.TextTokenizer;
import java.lang.reflect.Proxy;
import java.util.Collections;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VocabularyFitTest {

  @ParameterizedTest
  @CsvSource({
    "the pain, 4, ",
    "anticoagulation, 5, ",
    "starke, 2, 3.0 tokens for a word",
    "good 好, 4, 50 % of the tokens"
  })
  void unknownTokensAndShortPiecesAreWarnedOf(String text, int letters, String warning) {
    VocabularyFit fit = fit(letters);
    Collections.nCopies(60, text).forEach(fit::add);

    assertThat(fit.warning().orElse("none")).contains(warning == null ? "none" : warning);
  }

  @ParameterizedTest
  @CsvSource({
    "heute keine neuen daten, 25, true",
    "heute keine neuen daten, 10, false",
    "احجز طاولة لشخصين, 25, true",
    "很好, 25, true",
    "good ☺, 25, false"
  })
  void englishTextsDoNotHideTheOthers(String other, int percent, boolean warns) {
    VocabularyFit fit = fit(4);
    Collections.nCopies(100 - percent, "we have no new data for you").forEach(fit::add);
    Collections.nCopies(percent, other).forEach(fit::add);

    assertThat(fit.warning().orElse("none")).contains(warns ? percent + " % of them" : "none");
  }

  /**
   * The tokenizer cuts Latin words into pieces of so many letters, spells Arabic, and knows nothing
   * else.
   */
  private VocabularyFit fit(int letters) {
    Pattern piece = Pattern.compile("([a-z]{1," + letters + "}|\\p{IsArabic})|\\S");
    return new VocabularyFit(
        (TextTokenizer)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {TextTokenizer.class},
                (self, method, arguments) ->
                    switch (method.getName()) {
                      case "encode" ->
                          piece
                              .matcher((String) arguments[0])
                              .results()
                              .mapToInt(found -> found.group(1) == null ? 1 : 9)
                              .toArray();
                      case "special" -> new SpecialTokens(0, 1, 2, 3, 4);
                      default -> 30_000;
                    }));
  }
}

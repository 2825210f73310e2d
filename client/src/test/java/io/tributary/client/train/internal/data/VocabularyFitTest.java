package io.tributary.client.train.internal.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.training.tokens.SpecialTokens;
import io.tributary.training.tokens.TextTokenizer;
import java.lang.reflect.Proxy;
import java.util.Collections;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VocabularyFitTest {
  /** The tokenizer cuts Latin words into pieces of so many letters, and knows nothing else. */
  @ParameterizedTest
  @CsvSource({
    "the pain, 4, ",
    "anticoagulation, 5, ",
    "starke, 2, 3.0 tokens for a word",
    "good 好, 4, 50 % of the tokens"
  })
  void unknownTokensAndShortPiecesAreWarnedOf(String text, int letters, String warning) {
    Pattern piece = Pattern.compile("([a-z]{1," + letters + "})|\\S");
    VocabularyFit fit =
        new VocabularyFit(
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
    Collections.nCopies(60, text).forEach(fit::add);

    assertThat(fit.warning().orElse("none")).contains(warning == null ? "none" : warning);
  }
}

package io.tributary.cli.job;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TextLanguageTest {
  private static final Map<String, String> REQUESTS =
      Map.of(
          "English",
              "wake me up at seven|will it rain tomorrow|play some quiet music|book a table for two|remind me to call my sister|cancel all alarms|how warm is it outside",
          "German",
              "weck mich um sieben Uhr|wird es morgen regnen|spiel etwas ruhige Musik|reserviere einen Tisch für zwei|erinnere mich an meine Schwester|lösche alle Wecker|wie warm ist es draußen",
          "Italian",
              "svegliami alle sette|pioverà domani|metti della musica tranquilla|prenota un tavolo per due|ricordami di chiamare mia sorella|cancella tutte le sveglie|quanto fa caldo fuori",
          "Arabic", "أيقظني في الساعة السابعة|هل ستمطر غدا|احجز طاولة لشخصين",
          "Japanese", "七時に起こして|明日は雨ですか",
          "Chinese", "七点叫醒我|明天 San Francisco 会下雨吗|播放 Miles Davis 的音乐");

  private static Stream<String> mixed(String language, int percent) {
    return IntStream.range(0, 100)
        .mapToObj(i -> {
          String[] texts =
              REQUESTS.get(i * 37 % 100 < percent ? language : "English").split("\\|", -1);
          return texts[i % texts.length];
        });
  }

  @ParameterizedTest
  @CsvSource({
    "German, 30",
    "German, 45",
    "Italian, 50",
    "Arabic, 50",
    "Japanese, 25",
    "Chinese, 25",
    "Chinese, 100"
  })
  void aLanguageAmongEnglishRequestsIsNamedUnlessItIsRare(String language, int percent) {
    assertThat(TextLanguage.ofSample(mixed(language, percent))).contains(language);
    assertThat(TextLanguage.ofSample(mixed(language, 4))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "asthma|otitis media|angina pectoris|sepsis|β thalassemia|broken wrist|chronic kidney disease|pneumonia|whooping cough|migraine with aura|heart failure",
        "ok c u l8r|gud nite|wat time u comin 2moro|lol ya|im on my way|pls call me wen ur free|haha no prob|got it thx|r u at home now|sry cant talk|k|dun b late",
        "12|:-)|"
      })
  void termsAbbreviationsAndSignsAreNoOtherLanguage(String texts) {
    assertThat(TextLanguage.ofSample(Stream.of(texts.split("\\|", -1)))).isEmpty();
  }
}

package io.tributary.cli.job;

import com.optimaize.langdetect.LanguageDetector;
import com.optimaize.langdetect.LanguageDetectorBuilder;
import com.optimaize.langdetect.ngram.NgramExtractors;
import com.optimaize.langdetect.profiles.LanguageProfileReader;
import io.tributary.client.data.texts.TextDataset;
import io.tributary.client.train.data.TextSample;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Tells whether a draft's texts need a model that reads more than English. */
@NullMarked
final class TextLanguage {
  private static final int SAMPLED_TEXTS = 400;

  /** Short texts are joined up to this length, since a few words fit many languages. */
  private static final int PASSAGE_CHARACTERS = 300;

  /** A share of texts that stray names and codes do not reach. */
  private static final double MIN_SHARE = 0.2;

  private static final Pattern KANA = Pattern.compile("[\\p{IsHiragana}\\p{IsKatakana}]");
  private static final Pattern HAN = Pattern.compile("\\p{IsHan}");

  /** They are rare in other languages, and mark English whose spelling misleads the detector. */
  private static final Pattern ENGLISH_WORD =
      Pattern.compile(
          "the|and|you|your|ur|my|it|this|that|what|when|how|with|from|have|got|not|now|please|thanks");

  private TextLanguage() {}

  /** Loads its profiles when it is first used. */
  private static final class Detector {
    static final LanguageDetector INSTANCE = load();

    private static LanguageDetector load() {
      try {
        return LanguageDetectorBuilder.create(NgramExtractors.standard())
            .withProfiles(new LanguageProfileReader().readAllBuiltIn())
            .build();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** Names the commonest other language, if a good part of the texts is clearly not English. */
  static Optional<String> otherThanEnglish(Collection<TextDataset> parts) {
    return ofSample(
        parts.stream()
            .flatMap(
                part -> TextSample.of(part, Math.max(1, SAMPLED_TEXTS / parts.size())).stream()));
  }

  static Optional<String> ofSample(Stream<String> sample) {
    List<String> texts =
        sample.map(TextLanguage::distinctWords).filter(text -> !text.isEmpty()).toList();
    List<String> languages = new ArrayList<>(); // one for each text that is not English
    List<String> suspects = new ArrayList<>();
    for (String text : texts) {
      // Bytes weigh a Chinese character as three letters, so a Latin name does not outweigh its
      // sentence.
      String notLatin = text.replaceAll("[\\p{IsLatin}\\p{IsCommon}\\p{IsInherited}]+", " ");
      if (3 * letterBytes(notLatin) >= letterBytes(text)) {
        languages.add(ofOtherScript(notLatin));
      } else if (guessOther(text).isPresent()) {
        suspects.add(text);
      }
    }
    languages.addAll(confirmed(suspects));
    return languages.size() < MIN_SHARE * texts.size()
        ? Optional.empty()
        : languages.stream()
            .distinct()
            .max(Comparator.comparingInt(language -> Collections.frequency(languages, language)));
  }

  /** The detector takes much short Chinese for Korean. */
  private static String ofOtherScript(String text) {
    if (KANA.matcher(text).find()) {
      return "Japanese";
    }
    return HAN.matcher(text).find() ? "Chinese" : guessOther(text).orElse("another script");
  }

  /**
   * Judges the suspects again in passages. Alone, half of the English names of diseases seem
   * foreign, but together they read as English.
   */
  private static List<String> confirmed(List<String> suspects) {
    List<String> languages = new ArrayList<>();
    Set<String> counted = new HashSet<>();
    Optional<String> language = Optional.empty();
    for (int next = 0; next < suspects.size(); ) {
      String passage = "";
      int first = next;
      while (next < suspects.size() && passage.length() < PASSAGE_CHARACTERS) {
        passage = distinctWords(passage + " " + suspects.get(next++));
      }
      if (passage.length() >= PASSAGE_CHARACTERS / 3) {
        language = guessOther(passage); // a shorter rest follows the passage before it
      }
      for (String text : suspects.subList(first, next)) {
        // A frequent "ok" adds nothing to its passage, so a copy needs evidence of its own.
        if (!hasEnglishWords(text) && (counted.add(text) || guessOther(text).equals(language))) {
          language.ifPresent(languages::add);
        }
      }
    }
    return languages;
  }

  private static boolean hasEnglishWords(String text) {
    List<String> words = List.of(text.split(" ", -1));
    return 10 * words.stream().filter(ENGLISH_WORD.asMatchPredicate()).count() >= words.size();
  }

  /** Names the likeliest language, unless the text may be English. */
  private static Optional<String> guessOther(String text) {
    List<String> codes =
        Detector.INSTANCE.getProbabilities(text).stream()
            .map(guess -> guess.getLocale().getLanguage())
            .toList();
    return codes.isEmpty() || codes.contains("en")
        ? Optional.empty()
        : Optional.of(Locale.forLanguageTag(codes.get(0)).getDisplayLanguage(Locale.ENGLISH));
  }

  /** Each word counts once, so that a repeated phrase is no evidence. */
  private static String distinctWords(String text) {
    return Stream.of(text.toLowerCase(Locale.ROOT).split("[^\\p{L}\\p{M}]+", -1))
        .filter(word -> !word.isEmpty())
        .distinct()
        .collect(Collectors.joining(" "));
  }

  private static int letterBytes(String words) {
    return words.replace(" ", "").getBytes(StandardCharsets.UTF_8).length;
  }
}

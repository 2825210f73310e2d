package io.tributary.cli.job;

import com.optimaize.langdetect.DetectedLanguage;
import com.optimaize.langdetect.LanguageDetector;
import com.optimaize.langdetect.LanguageDetectorBuilder;
import com.optimaize.langdetect.ngram.NgramExtractors;
import com.optimaize.langdetect.profiles.LanguageProfileReader;
import io.tributary.client.data.TextDataset;
import io.tributary.client.train.internal.data.TextSample;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Tells whether a draft's texts need a model that reads more than English. */
@NullMarked
final class TextLanguage {
  private static final int SAMPLED_TEXTS = 400;

  /** Short texts are joined up to this length, since a few words fit many languages. */
  private static final int PASSAGE_CHARACTERS = 300;

  /** A share of passages that stray names and codes do not reach. */
  private static final double MIN_SHARE = 0.2;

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
    List<String> passages = passages(parts);
    Map<String, Integer> others = new TreeMap<>();
    for (String passage : passages) {
      List<DetectedLanguage> guesses = Detector.INSTANCE.getProbabilities(passage);
      if (!guesses.isEmpty()
          && guesses.stream().noneMatch(guess -> guess.getLocale().getLanguage().equals("en"))) {
        others.merge(guesses.get(0).getLocale().getLanguage(), 1, Integer::sum);
      }
    }
    return others.values().stream().mapToInt(count -> count).sum() < MIN_SHARE * passages.size()
        ? Optional.empty()
        : others.entrySet().stream()
            .max(Map.Entry.comparingByValue())
            .map(
                language ->
                    Locale.forLanguageTag(language.getKey()).getDisplayLanguage(Locale.ENGLISH));
  }

  /** Each word counts once in a passage, so that a repeated phrase is no evidence. */
  private static List<String> passages(Collection<TextDataset> parts) {
    List<String> passages = new ArrayList<>();
    Set<String> words = new LinkedHashSet<>();
    for (TextDataset part : parts) {
      for (String text : TextSample.of(part, Math.max(1, SAMPLED_TEXTS / parts.size()))) {
        words.addAll(List.of(text.toLowerCase(Locale.ROOT).split("[^\\p{L}\\p{M}]+", -1)));
        if (String.join(" ", words).length() >= PASSAGE_CHARACTERS) {
          passages.add(String.join(" ", words));
          words.clear();
        }
      }
    }
    String rest = String.join(" ", words);
    int bytes = rest.getBytes(StandardCharsets.UTF_8).length;
    boolean otherScript = bytes > 1.5 * rest.length(); // a few words are then enough
    return passages.isEmpty() && (otherScript || bytes >= PASSAGE_CHARACTERS / 3)
        ? List.of(rest)
        : passages;
  }
}

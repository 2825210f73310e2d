package io.tributary.training.pretrained.checkpoint;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/** Reads the names of a classifier's classes from {@code id2label} of a {@code config.json}. */
public final class StatedClasses {
  private static final int MAX_CHARACTERS = 63;

  private StatedClasses() {}

  /** The names in the order of the logits, with transformers' placeholder for a missing one. */
  static List<String> of(HuggingFaceConfig config, int count) {
    return IntStream.range(0, count)
        .mapToObj(id -> config.group("id2label").text(Integer.toString(id), placeholder(id)))
        .toList();
  }

  /** The same, unless all are placeholders. Names that do not fit the head are refused. */
  public static Optional<List<String>> stated(HuggingFaceConfig config, int count) {
    List<String> names = of(config, count);
    if (IntStream.range(0, count).allMatch(id -> names.get(id).equals(placeholder(id)))) {
      return Optional.empty();
    }
    JsonNode byId = config.group("id2label").node();
    if (Set.copyOf(names).size() != count
        || byId.size() != count
        || !IntStream.range(0, count).allMatch(id -> byId.path(Integer.toString(id)).isTextual())) {
      throw config.refused(
          "id2label", "the head needs a name of its own for each id from 0 to " + (count - 1));
    }
    return Optional.of(names);
  }

  /**
   * Names that a job can have. ImageNet lists synonyms after commas, and has some names twice,
   * which then get their index.
   */
  static List<String> shortened(List<String> names) {
    Set<String> taken = new HashSet<>();
    List<String> all = new ArrayList<>();
    for (String name : names) {
      String plain =
          name.replaceFirst("(?s),.*", "")
              .replace("+", " plus")
              .replaceAll("[^\\p{L}\\p{N}_. -]", "")
              .strip()
              .replaceFirst("^[. -]+", "");
      plain =
          plain.isEmpty()
              ? placeholder(all.size())
              : plain.substring(0, Math.min(plain.length(), MAX_CHARACTERS)).strip();
      String key = plain.toLowerCase(Locale.ROOT);
      all.add(
          taken.add(key)
              ? plain
              : plain.substring(0, Math.min(plain.length(), MAX_CHARACTERS - 6))
                  + " "
                  + all.size());
    }
    return List.copyOf(all);
  }

  public static String placeholder(int id) {
    return "LABEL_" + id;
  }
}

package io.tributary.common.config;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Says what to write in place of an unknown key.
 *
 * @param file the record of the whole file
 */
record KeyAdvice(ObjectMapper mapper, JavaType file) {
  private static final int MAX_DEPTH = 4;

  /** A name that more groups have, such as {@code kind}, does not tell which was meant. */
  private static final int MAX_PLACES = 2;

  private static final List<String> RETIRED_POLICY =
      List.of(
          "one-class",
          "repeat-masked",
          "pooled-cells",
          "unmasked-histograms",
          "refuse-similar-rows",
          "least-sum",
          "max-epsilon");

  /**
   * Advises on one key.
   *
   * @param group where it stands: empty, or a path that ends in a dot
   * @param known the keys of that group
   */
  String of(String key, String group, Collection<String> known) {
    if (key.contains(":")) {
      return "write a space behind the colon";
    } else if ((group + key).equals("model.from")) {
      return "here it must be resolved already; give the job's file to `tributary job submit`, `coordinator start` or `simulate`, or in Java to JobFiles.read";
    } else if (RETIRED_POLICY.contains(key) && known.contains("require")) {
      return "policy.require decides that now: delete %s, and set `require: differential-privacy`, `secure-aggregation` or `nothing` (docs/upgrading.md)"
          .formatted(String.join(", ", RETIRED_POLICY));
    } else if (key.matches("[0-9]+")) { // learning-rate: 0,01
      return "a number has a full stop, not a comma";
    } else if (key.contains(".") && key.matches("[a-z][\\w.-]{1,100}")) {
      return "a dot stands for a group, so the key is " + ForeignKeys.place(key);
    }
    boolean inAJob = ConfigReader.keysOf(mapper, file).containsKey("rounds");
    Collection<String> neighbours =
        group.equals("model.") ? Stream.concat(known.stream(), Stream.of("from")).toList() : known;
    Function<String, String> suggestion = name -> "did you mean " + group + name + "?";
    return neighbours.stream()
        .filter(name -> ForeignKeys.sameName(name, key))
        .findFirst()
        .map(suggestion)
        .or(() -> inAJob ? foreign(key, group, known) : Optional.empty())
        .or(() -> misplaced(key))
        .or(() -> ClosestName.of(key, neighbours).map(suggestion))
        .orElseGet(() -> "known keys here are " + String.join(", ", neighbours));
  }

  private static Optional<String> foreign(String key, String group, Collection<String> known) {
    // Sites and the server both have a learning rate and an optimizer.
    return ForeignKeys.ourName(key)
        .filter(name -> group.equals("server.") && known.contains(name))
        .map(name -> "did you mean " + group + name + "?")
        .or(() -> ForeignKeys.advice(key));
  }

  private Optional<String> misplaced(String key) {
    List<String> places = places(key, file, "", MAX_DEPTH).toList();
    return places.isEmpty() || places.size() > MAX_PLACES
        ? Optional.empty()
        : Optional.of(
            "did you mean %s?"
                .formatted(
                    String.join(
                        ", or ",
                        places.stream()
                            .map(path -> path + ", " + ForeignKeys.place(path))
                            .toList())));
  }

  private Stream<String> places(String key, JavaType type, String group, int depth) {
    if (depth == 0 || !type.isRecordType()) {
      return Stream.empty();
    }
    return ConfigReader.keysOf(mapper, type).entrySet().stream()
        .flatMap(each ->
            ForeignKeys.sameName(each.getKey(), key)
                ? Stream.of(group + each.getKey())
                : places(key, each.getValue(), group + each.getKey() + ".", depth - 1));
  }
}

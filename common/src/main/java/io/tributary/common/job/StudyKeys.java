package io.tributary.common.job;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.Checks;
import io.tributary.common.config.OneLine;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.tls.SiteName;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Checks the keys that say whom a job asks, for which data, and why. */
@NullMarked
final class StudyKeys {
  private static final Pattern DATASET = Pattern.compile("[a-z0-9][a-z0-9._-]{0,62}");

  /** The job that validates has this name and "-validation", in 63 characters. */
  private static final int MAX_VALIDATED_NAME_LENGTH = 52;

  private static final int MAX_TEXT_LENGTH = 2_000;

  /** The soft hyphen, and the joiners that Persian and Indic words need. */
  private static final Set<Integer> PARTS_OF_WORDS = Set.of(0xad, 0x200c, 0x200d);

  private StudyKeys() {}

  static void checkDataset(@Nullable String name) {
    if (name != null && !DATASET.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "dataset is \"%s\" but must be a name from the sites' `datasets`: 1 to 63 of a-z 0-9 . _ - that start with a letter or digit"
              .formatted(OneLine.of(name)));
    }
  }

  static void checkStudy(@Nullable String name) {
    if (name != null && SiteName.ifValid(name).isEmpty()) {
      throw new IllegalArgumentException(
          "study is \"%s\" but must have 1 to 63 of a-z 0-9 . _ - and start with a letter or digit"
              .formatted(OneLine.of(name)));
    }
  }

  /** Returns the text on one line. */
  static @Nullable String text(String key, @Nullable String stated) {
    if (stated == null) {
      return null;
    }
    String line = stated.replaceAll("[\\s\\v]+", " ").strip();
    Checks.range("the length of " + key, line.length(), 1, MAX_TEXT_LENGTH);
    if (line.codePoints().anyMatch(StudyKeys::isHidden)) {
      throw new IllegalArgumentException(key + " has a control character: write plain text");
    }
    return line;
  }

  /**
   * What a steward would not see. A character that is newer than this JVM must not make a stored
   * job invalid.
   */
  private static boolean isHidden(int character) {
    return character != '?'
        && Character.isDefined(character)
        && !PARTS_OF_WORDS.contains(character)
        && OneLine.of(Character.toString(character)).equals("?");
  }

  /** Returns the names sorted, so that their order does not change the job's digest. */
  static List<String> siteNames(String key, List<String> stated) {
    if (stated.isEmpty()) {
      throw new IllegalArgumentException(
          key
              + " is empty: name at least one site, or leave it out"
              + (key.equals("sites") ? " to ask all" : ""));
    }
    SortedSet<String> names = new TreeSet<>();
    for (String site : stated) {
      Checks.required("an entry of " + key, site);
      if (SiteName.ifValid(site).isEmpty()) {
        throw new IllegalArgumentException(
            "%s has \"%s\", but a site's name has 1 to 63 of a-z 0-9 . _ -: write a list such as [north, south]"
                .formatted(key, OneLine.of(site)));
      }
      if (!names.add(site)) {
        throw new IllegalArgumentException(key + " names " + site + " twice: name each once");
      }
    }
    return List.copyOf(names);
  }

  /**
   * Gives a {@code round} without a cohort the number of the job's sites. Returns whether it did.
   */
  static boolean fillCohort(JsonNode job) {
    if (job.hasNonNull("sites")
        && job.get("round") instanceof ObjectNode round
        && !round.hasNonNull("cohort")) {
      round.put("cohort", Math.max(1, job.get("sites").size())); // a bad list gets its own error
      return true;
    }
    return false;
  }

  static void checkValidationSites(
      List<String> validating,
      String name,
      @Nullable List<String> sites,
      @Nullable PrivacyRules privacy) {
    Checks.range(
        "the length of name, with validation-sites,", name.length(), 1, MAX_VALIDATED_NAME_LENGTH);
    requireApart(validating, "sites", sites);
    requireApart(validating, "privacy.members", privacy == null ? null : privacy.members());
  }

  private static void requireApart(
      List<String> validating, String key, @Nullable List<String> training) {
    for (String site : validating) {
      if (training != null && training.contains(site)) {
        throw new IllegalArgumentException(
            "%s is in validation-sites and in %s, but a site either trains or only validates: take it out of one"
                .formatted(site, key));
      }
    }
  }

  /** Refuses validation sites where there is no trained model that they could score. */
  static void checkValidatedModel(
      boolean analyses,
      @Nullable Objective objective,
      @Nullable Integer rounds,
      @Nullable ModelSpec model) {
    String why = null;
    if (analyses) {
      why =
          "an analysis, such as trees or a regression: name the other sites in `sites`, and at the validating site run `tributary evaluate` with the trees, or `tributary predict` with the regression";
    } else if (objective == Objective.STATISTICS || Objects.equals(rounds, 0)) {
      why = "a job that trains nothing: name them in `sites`";
    } else if (model != null && model.external() != null) {
      why =
          "model.external, whose trainer splits its own data: name the other sites in `sites`, and score the model with that trainer";
    } else if (model != null && model.personal() != null) {
      why =
          "model.personal, since only a site that has trained has a whole model: leave one of them out";
    }
    if (why != null) {
      throw new IllegalArgumentException("validation-sites does not go with " + why);
    }
  }

  static void checkSites(
      List<String> sites,
      RoundRules round,
      @Nullable AnalysisRules analysis,
      @Nullable PrivacyRules privacy) {
    if (round.cohort() > sites.size() || (analysis != null && round.cohort() < sites.size())) {
      throw new IllegalArgumentException(
          "round.cohort is %s but sites names %s: make them equal%s"
              .formatted(
                  round.cohort(),
                  sites.size(),
                  analysis == null
                      ? ", or the cohort smaller"
                      : ", since an analysis needs all its sites"));
    }
    if (analysis != null
        && analysis.sites() != null
        && !Set.copyOf(analysis.sites()).equals(Set.copyOf(sites))) {
      throw new IllegalArgumentException(
          "sites is %s but analysis.sites is %s: leave one of them out"
              .formatted(sites, analysis.sites()));
    }
    if (privacy != null && privacy.members() != null && !sites.containsAll(privacy.members())) {
      throw new IllegalArgumentException(
          "privacy.members is %s but sites is %s: choose the members among the job's sites"
              .formatted(privacy.members(), sites));
    }
  }
}

package io.tributary.common.job;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.Checks;
import io.tributary.common.config.OneLine;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.tls.SiteName;
import java.util.List;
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
  static List<String> siteNames(List<String> stated) {
    if (stated.isEmpty()) {
      throw new IllegalArgumentException(
          "sites is empty: name at least one site, or leave it out to ask all");
    }
    SortedSet<String> names = new TreeSet<>();
    for (String site : stated) {
      Checks.required("an entry of sites", site);
      if (SiteName.ifValid(site).isEmpty()) {
        throw new IllegalArgumentException(
            "sites has \"%s\", but a site's name has 1 to 63 of a-z 0-9 . _ -: write a list such as [north, south]"
                .formatted(OneLine.of(site)));
      }
      if (!names.add(site)) {
        throw new IllegalArgumentException("sites names " + site + " twice: name each once");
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

package io.tributary.common.job;

import io.tributary.common.config.UserErrorException;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** What a site requires of every job: its {@code policy.require}. The strictest comes first. */
public enum Requirement {
  /** Only private jobs, within the site's budget. */
  DIFFERENTIAL_PRIVACY,
  /** Also jobs without noise, if records leave only in masked totals of three or more sites. */
  SECURE_AGGREGATION,
  /** Any job. */
  NOTHING;

  /** Stands for the key where a site's file has none, as a container needs. */
  public static final String VARIABLE = "TRIBUTARY_REQUIRE";

  /** Returns the value of {@link #VARIABLE}, if it has one. */
  public static Optional<Requirement> ofEnvironment() {
    return Optional.ofNullable(System.getenv(VARIABLE))
        .filter(word -> !word.isBlank())
        .map(word -> named(VARIABLE, word));
  }

  /** Reads a word that a user has given as {@code source}. */
  public static Requirement named(String source, String word) {
    return Arrays.stream(values())
        .filter(each -> each.toString().equalsIgnoreCase(word.strip()))
        .findFirst()
        .orElseThrow(() ->
            UserErrorException.usage(
                "%s is '%s' but must be one of %s"
                    .formatted(source, word, Arrays.toString(values()))));
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}

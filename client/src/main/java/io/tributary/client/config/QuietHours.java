package io.tributary.client.config;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads {@code policy.quiet-hours}, the times at which a site begins no task. */
public final class QuietHours {

  private static final List<String> DAYS = List.of("mon", "tue", "wed", "thu", "fri", "sat", "sun");

  private static final Pattern QUIET =
      Pattern.compile(
          "(?:(DAY)(?:-(DAY))? )?(\\d\\d:\\d\\d)-(\\d\\d:\\d\\d)(?: (\\S+))?"
              .replace("DAY", String.join("|", DAYS)));

  private QuietHours() {}

  /** The quiet hours in which an instant lies. */
  public static Optional<String> quietAt(@Nullable List<String> quietHours, Instant now) {
    return Stream.ofNullable(quietHours)
        .flatMap(List::stream)
        .filter(hours -> covers(hours, now))
        .findFirst();
  }

  /** Hours over midnight belong to the day on which they begin. */
  public static boolean covers(String hours, Instant now) {
    Matcher parts = QUIET.matcher(hours);
    try {
      var unusedOrNoGroups = parts.matches();
      LocalTime from = LocalTime.parse(parts.group(3));
      LocalTime to = LocalTime.parse(parts.group(4).replace("24:00", "00:00"));
      LocalDateTime shifted =
          LocalDateTime.ofInstant(
                  now, parts.group(5) == null ? ZoneId.systemDefault() : ZoneId.of(parts.group(5)))
              .minusSeconds(from.toSecondOfDay());
      int first = DAYS.indexOf(Objects.toString(parts.group(1), "mon"));
      int last =
          DAYS.indexOf(Objects.toString(parts.group(2), Objects.toString(parts.group(1), "sun")));
      return Math.floorMod(shifted.getDayOfWeek().getValue() - 1 - first, DAYS.size())
              <= Math.floorMod(last - first, DAYS.size())
          && (from.equals(to)
              || shifted.toLocalTime().isBefore(to.minusSeconds(from.toSecondOfDay())));
    } catch (DateTimeException | IllegalStateException e) {
      throw new IllegalArgumentException(
          "policy.quiet-hours has "
              + hours
              + ": write it as 22:00-06:00, or as mon-fri 07:00-18:00 Europe/Berlin",
          e);
    }
  }
}

package io.tributary.common.page;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Messages are written for a terminal. On a page, their commands become code and their instants
 * dates.
 */
@NullMarked
final class InlineMarkup {
  private static final Pattern CODE = Pattern.compile("(?<!\\w)`([a-z-][^`]*)`(?!\\w)");
  private static final Pattern INSTANT =
      Pattern.compile("\\b\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d(\\.\\d{1,9})?Z\\b");
  private static final DateTimeFormatter DATE =
      DateTimeFormatter.ofPattern("d MMM uuuu, HH:mm 'UTC'", Locale.ENGLISH)
          .withZone(ZoneOffset.UTC);

  private InlineMarkup() {}

  /** Marks up a text that is already escaped. */
  static String of(String escaped) {
    String html =
        escaped.contains("`") ? CODE.matcher(escaped).replaceAll("<code>$1</code>") : escaped;
    return html.contains("Z") ? INSTANT.matcher(html).replaceAll(InlineMarkup::time) : html;
  }

  private static String time(MatchResult found) {
    try {
      return "<time datetime='%s'>%s</time>"
          .formatted(found.group(), DATE.format(Instant.parse(found.group())));
    } catch (DateTimeParseException e) {
      return found.group(); // it only looks like an instant
    }
  }
}

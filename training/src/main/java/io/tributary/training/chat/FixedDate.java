package io.tributary.training.chat;

import io.tributary.training.jinja.TemplateException;
import java.util.Map;
import java.util.regex.Pattern;

/** Today, for every template: a job must not change overnight. It is Llama 3's own default. */
final class FixedDate {
  private static final Map<String, String> FIELDS =
      Map.of(
          "%d",
          "26", "%-d", "26", "%b", "Jul", "%B", "July", "%m", "07", "%Y", "2024", "%A", "Friday");
  private static final Pattern ASKED =
      Pattern.compile(
          "strftime_now\\((['\"])((?:%s|[ ,./-]){1,32})\\1\\)"
              .formatted(String.join("|", FIELDS.keySet())));

  private FixedDate() {}

  /** Writes it into a template, wherever that asks for today's in a pattern that we know. */
  static String in(String template) {
    return template.contains("strftime_now") && template.contains("date_string")
        ? "{% set date_string = \"" + written("%d %b %Y") + "\" %}\n" + template
        : ASKED.matcher(template).replaceAll(call -> "'" + written(call.group(2)) + "'");
  }

  /** As Python's {@code strftime}. */
  static String written(String pattern) {
    String date = pattern.length() > 100 ? "%" : pattern;
    for (Map.Entry<String, String> field : FIELDS.entrySet()) {
      date = date.replace(field.getKey(), field.getValue());
    }
    if (date.contains("%")) {
      throw new TemplateException("it writes the time of day, or a date in an unknown pattern");
    }
    return date;
  }
}

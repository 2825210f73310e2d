package io.tributary.common.access;

import io.tributary.common.config.OneLine;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Somebody whom an OpenID Connect provider has vouched for.
 *
 * @param subject the provider's lasting ID of them
 * @param name for people to read; its holder may be able to choose it; may be empty
 * @param groups all that the provider names, also those without a role
 */
public record ProviderPerson(String subject, String name, Set<String> groups) {
  /** With a role, a name and a site around it, the audit's line still has all of the subject. */
  public static final int MAX_SUBJECT_CHARACTERS = 320;

  private static final int MAX_NAME_CHARACTERS = 80;
  private static final Pattern UNUSUAL = Pattern.compile("[^\\w.@|:=+/,-]+");

  /**
   * Such as {@code "ada" (sso 8f14e45f)}. A name cannot imitate a subject, since it loses its
   * quotes and brackets. No certificate's person has either.
   */
  public String label() {
    String shown = shownName();
    return (shown.isEmpty() ? "" : '"' + shown + "\" ") + "(sso " + escapedSubject() + ")";
  }

  String shownName() {
    return OneLine.of(name, MAX_NAME_CHARACTERS).replaceAll("[\"`\\p{Ps}\\p{Pe}]", "'");
  }

  /** Different subjects stay different. */
  public String escapedSubject() {
    return UNUSUAL
        .matcher(subject)
        .replaceAll(
            odd -> URLEncoder.encode(odd.group(), StandardCharsets.UTF_8).replace("+", "%20"));
  }

  /** As the audit names them while they have no role. */
  public String withoutRole() {
    return "person " + label();
  }
}

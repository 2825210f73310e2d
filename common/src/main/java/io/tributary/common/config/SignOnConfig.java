package io.tributary.common.config;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * {@code admin.sign-on}: people sign in to a page at their organisation's OpenID Connect provider.
 *
 * @param issuer exactly as the provider's tokens name it
 * @param client the ID under which the provider knows the page
 * @param secretFile holds the client's secret; null for a client without one
 * @param groups the provider's groups that have a role here
 * @param groupsClaim holds a person's groups; a full stop steps into an object; default {@code
 *     groups}
 * @param scopes asked for beside {@code openid} and {@code profile}; default none
 * @param sessionMinutes how long a sign-in lasts; default 480
 * @param url the page as people open it, and so the redirect URI; null for that of {@code
 *     admin.https}, or else the port on loopback
 * @param ca the only roots of the provider's certificates, PEM; null for those of Java and the
 *     system
 * @param links whether links sign people in too; default true
 */
public record SignOnConfig(
    String issuer,
    String client,
    String secretFile,
    Map<String, Group> groups,
    String groupsClaim,
    List<String> scopes,
    Integer sessionMinutes,
    String url,
    String ca,
    Boolean links) {
  private static final String KEY = "admin.sign-on.";
  private static final int MAX_MINUTES = 7 * 24 * 60;
  private static final int MAX_PORT = 65_535;
  private static final Pattern ADDRESS =
      Pattern.compile(
          "(https://[^/?#@]+|http://(localhost|127(\\.\\d{1,3}){3}|\\[::1])(:\\d+)?)(/[\\w.~%/:@+=,-]*)?");

  /**
   * What the members of a group may do.
   *
   * @param role operator, auditor, steward or viewer; at a site only the last two
   * @param site of a steward at the coordinator; else null
   * @param studies the only studies whose jobs they may touch at the coordinator; null for all
   */
  public record Group(
      String role,
      String site,
      @JsonDeserialize(using = StudiesReader.class) List<String> studies) {}

  /** Reads {@code studies:} without a value as an empty list, which is refused, and not as all. */
  static final class StudiesReader extends JsonDeserializer<List<String>> {
    @Override
    public List<String> deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      return Collections.unmodifiableList(
          context.<List<String>>readValue(
              parser, context.getTypeFactory().constructCollectionType(List.class, String.class)));
    }

    @Override
    public List<String> getNullValue(DeserializationContext context) {
      return List.of();
    }

    @Override
    public Object getAbsentValue(DeserializationContext context) {
      return null;
    }
  }

  /** Fills the defaults and checks the values. The owner of the page checks the groups. */
  public SignOnConfig {
    requireAddress("issuer", issuer);
    requireText("client", client, "the ID under which the provider knows this page");
    if (groups == null || groups.isEmpty()) {
      throw new IllegalArgumentException(
          KEY + "groups is missing or empty, so nobody could sign in: write GROUP: {role: ROLE}");
    }
    groups = Collections.unmodifiableMap(new TreeMap<>(groups));
    groupsClaim = Objects.requireNonNullElse(groupsClaim, "groups");
    requireText("groups-claim", groupsClaim, "the claim that holds a person's groups");
    scopes = Objects.requireNonNullElse(scopes, List.of());
    for (String scope : scopes) {
      if (scope == null || !scope.matches("[!-~&&[^\"\\\\]]+")) {
        throw new IllegalArgumentException(
            "%sscopes has \"%s\" but each scope must be one word, as in [groups, email]"
                .formatted(KEY, scope));
      }
    }
    scopes = List.copyOf(scopes);
    sessionMinutes = Objects.requireNonNullElse(sessionMinutes, 480);
    Checks.range(KEY + "session-minutes", sessionMinutes, 1, MAX_MINUTES);
    if (url != null) {
      requireAddress("url", url);
      url = url.endsWith("/") ? url : url + "/";
    }
    links = Objects.requireNonNullElse(links, true);
  }

  private static void requireText(String key, String value, String meaning) {
    if (value == null || value.isBlank()) {
      throw new IllegalArgumentException(KEY + key + " is missing: set " + meaning);
    }
  }

  private static void requireAddress(String key, String value) {
    String rule =
        "%s%s is %s but must be https://HOST[:PORT][/PATH]; http:// is for loopback only"
            .formatted(KEY, key, Objects.toString(value, "missing"));
    try {
      if (value == null
          || !ADDRESS.matcher(value).matches()
          || new URI(value).parseServerAuthority().getPort() > MAX_PORT) {
        throw new IllegalArgumentException(rule);
      }
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException(rule, e);
    }
  }

  /** The same with paths that are relative to a directory. */
  public SignOnConfig resolvedAgainst(Path directory) {
    return new SignOnConfig(
        issuer,
        client,
        resolve(directory, secretFile),
        groups,
        groupsClaim,
        scopes,
        sessionMinutes,
        url,
        resolve(directory, ca),
        links);
  }

  private static String resolve(Path directory, String file) {
    return file == null ? null : directory.resolve(file).normalize().toString();
  }
}

package io.tributary.common.signon;

import io.tributary.common.access.NotSignedInException;
import io.tributary.common.access.ProviderPerson;
import io.tributary.common.config.OneLine;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds a person's name and groups in a checked ID token, or else in the provider's userinfo. */
final class PersonClaims {
  private static final List<String> NAMES =
      List.of("preferred_username", "email", "name", "upn", "unique_name");

  /** People type these in themselves. The standard gives each a claim NAME_verified. */
  private static final List<String> ADDRESSES = List.of("email", "phone_number");

  /** Every ID token may have these, and none holds groups. */
  private static final Set<String> TECHNICAL =
      Set.of(
          "iss",
          "sub",
          "aud",
          "exp",
          "iat",
          "nbf",
          "nonce",
          "auth_time",
          "at_hash",
          "azp",
          "jti",
          "sid");

  private static final int MAX_LIST_CHARACTERS = 400;

  private final Map<String, Object> token;
  private final Map<String, Object> userInfo;
  private final String groupsClaim;

  PersonClaims(Map<String, Object> token, String groupsClaim) {
    this(token, Map.of(), groupsClaim);
  }

  private PersonClaims(
      Map<String, Object> token, Map<String, Object> userInfo, String groupsClaim) {
    this.token = token;
    this.userInfo = userInfo;
    this.groupsClaim = groupsClaim;
  }

  /** The same with the userinfo, which must be about the token's person. */
  PersonClaims with(Map<String, Object> more) throws NotSignedInException {
    if (!subject().equals(more.get("sub"))) {
      throw refusal("the provider's userinfo is about another person than its ID token");
    }
    return new PersonClaims(token, more, groupsClaim);
  }

  boolean isComplete() {
    return groups().isPresent()
        && !name().isEmpty()
        && (!ADDRESSES.contains(groupsClaim) || isVerified(groups().get()));
  }

  /**
   * The person by the ID token alone. AD FS refuses its userinfo, and firewalls often block Entra
   * ID's.
   */
  ProviderPerson personWithoutUserInfo(IOException failure) throws NotSignedInException {
    try {
      return person();
    } catch (NotSignedInException e) {
      throw refusal(
          e.getMessage()
              + ". Its userinfo did not help: "
              + Objects.requireNonNullElse(failure.getCause(), failure).getMessage());
    }
  }

  ProviderPerson person() throws NotSignedInException {
    Object stated = groups().orElseThrow(this::withoutGroups);
    // Some providers state a single group as a text. It is never split: a name may have a comma.
    List<?> listed = stated instanceof List<?> list ? list : List.of(stated);
    if (!listed.stream().allMatch(String.class::isInstance)) {
      throw refusal(
          "the claim " + groupsClaim + " is no list of texts: check admin.sign-on.groups-claim");
    }
    List<String> trusted =
        listed.stream().map(String.class::cast).filter(this::isVerified).toList();
    if (trusted.isEmpty() && !listed.isEmpty()) {
      throw refusal(
          "the provider does not say that it has verified the address in the claim "
              + groupsClaim
              + ", so that gives no role: verify it there, or have admin.sign-on.groups-claim name groups or roles");
    }
    ProviderPerson person = new ProviderPerson(subject(), name(), Set.copyOf(trusted));
    if (subject().isEmpty()
        || person.escapedSubject().length() > ProviderPerson.MAX_SUBJECT_CHARACTERS) {
      throw refusal(
          "the provider's subject is empty or too long, so the audit cannot name this person");
    }
    return person;
  }

  /** Another claim, such as a user name, may repeat an address that is said to be unverified. */
  private boolean isVerified(Object group) {
    boolean verified = !ADDRESSES.contains(groupsClaim);
    for (Map<String, Object> claims : List.of(token, userInfo)) {
      for (String address : ADDRESSES) {
        // Cognito states it as a text, and Entra ID under a name of its own.
        Object stated =
            claims.getOrDefault(
                address + "_verified", address.equals("email") ? claims.get("xms_edov") : null);
        if (stated != null
            && claims.get(address) instanceof String own
            && own.equalsIgnoreCase(group.toString())) {
          if (!stated.toString().equals("true")) {
            return false;
          }
          verified = true;
        }
      }
    }
    return verified;
  }

  private String claimNames() {
    String names =
        Stream.of(token, userInfo)
            .flatMap(claims -> claims.entrySet().stream())
            .filter(claim -> !TECHNICAL.contains(claim.getKey()))
            .flatMap(claim ->
                claim.getValue() instanceof Map<?, ?> inner
                    ? inner.keySet().stream().map(key -> claim.getKey() + "." + key)
                    : Stream.of(claim.getKey()))
            .distinct()
            .sorted()
            .collect(Collectors.joining(", "));
    return names.isEmpty()
        ? "no other claims about them"
        : "these claims: " + OneLine.of(names, MAX_LIST_CHARACTERS);
  }

  private NotSignedInException withoutGroups() {
    // Entra ID names a source in place of the groups when a person has too many.
    boolean overage =
        (token.get("_claim_names") instanceof Map<?, ?> elsewhere
                && elsewhere.containsKey(groupsClaim))
            || Boolean.TRUE.equals(token.get("hasgroups"));
    return refusal(
        overage
            ? "the provider has left this person's groups out, because they are too many: have it send only the groups or roles of this application"
            : "the provider names no groups of this person in the claim "
                + groupsClaim
                + ", so they have no role on this page: ask whoever runs it to check admin.sign-on.groups-claim. The provider sends "
                + claimNames());
  }

  private NotSignedInException refusal(String why) {
    return new NotSignedInException(
        new ProviderPerson(subject(), name(), Set.of()).withoutRole(), why);
  }

  private String subject() {
    return (String) Objects.requireNonNull(token.get("sub"));
  }

  /** Where an address gives the role, that is the name by which the operator would revoke it. */
  private String name() {
    return Stream.concat(
            groups().filter(any -> ADDRESSES.contains(groupsClaim)).stream(),
            Stream.of(token, userInfo).flatMap(claims -> NAMES.stream().map(claims::get)))
        .filter(value -> value instanceof String text && !text.isBlank())
        .map(String.class::cast)
        .findFirst()
        .orElse("");
  }

  private Optional<Object> groups() {
    return find(token, groupsClaim).or(() -> find(userInfo, groupsClaim));
  }

  /** A full stop steps into an object, or belongs to a name such as a URL. */
  private static Optional<Object> find(Map<?, ?> claims, String path) {
    Optional<Object> found = Optional.ofNullable(claims.get(path));
    for (int dot = path.indexOf('.');
        found.isEmpty() && dot >= 0;
        dot = path.indexOf('.', dot + 1)) {
      if (claims.get(path.substring(0, dot)) instanceof Map<?, ?> inner) {
        found = find(inner, path.substring(dot + 1));
      }
    }
    return found;
  }
}

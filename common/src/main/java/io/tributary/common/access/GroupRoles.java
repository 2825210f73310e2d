package io.tributary.common.access;

import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.SignOnConfig;
import io.tributary.common.config.SignOnConfig.Group;
import io.tributary.common.store.Sha256;
import java.time.Duration;
import java.util.Base64;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Turns a person's groups into one role. Of several, the strongest counts. Only groups with that
 * same role and site add their studies, so no group widens the role of another.
 *
 * <p>A pass holds no rights. It names groups by their places in the file, and counts only while
 * {@code admin.sign-on} stays as it was.
 */
public final class GroupRoles {
  private static final int MAX_QUOTED_CHARACTERS = 200;
  private static final List<Role> STRONGEST_FIRST =
      List.of(Role.OPERATOR, Role.AUDITOR, Role.STEWARD, Role.VIEWER);
  private static final Comparator<Group> RANK =
      Comparator.comparingInt((Group group) -> STRONGEST_FIRST.indexOf(Role.named(group.role())))
          .thenComparing(group -> Objects.toString(group.site(), ""));

  private final SignOnConfig config;
  private final String url;
  private final List<String> names;
  private final String stamp;

  /** Those of a page that people open at this URL. */
  public GroupRoles(SignOnConfig config, String url) {
    this.config = config;
    this.url = url;
    this.names = List.copyOf(config.groups().keySet());
    this.stamp = Sha256.hex(ConfigReader.toCanonicalJson(config));
  }

  /** Whether the page's address is stated, as it is behind a proxy, and is not on loopback. */
  boolean isBehindProxy() {
    return config.url() != null && !Loopback.isNamedBy(config.url());
  }

  String url() {
    return url;
  }

  boolean takesLinks() {
    return config.links();
  }

  Duration life() {
    return Duration.ofMinutes(config.sessionMinutes());
  }

  /** What a person's pass says: who, the stamp of the settings, and the groups that count. */
  List<String> holder(ProviderPerson person) throws NotSignedInException {
    List<String> known = names.stream().filter(person.groups()::contains).toList();
    Group strongest =
        known.stream()
            .map(this::group)
            .min(RANK)
            .orElseThrow(() ->
                new NotSignedInException(
                    person.withoutRole(),
                    person.label()
                        + " is in no group that has a role on this page: ask whoever runs it. The provider names "
                        + quoted(person.groups())));
    BitSet places = new BitSet();
    known.stream()
        .filter(name -> RANK.compare(group(name), strongest) == 0)
        .forEach(name -> places.set(names.indexOf(name)));
    String site = strongest.site() == null ? "" : " of " + strongest.site();
    return List.of(
        strongest.role() + " " + person.label() + site,
        stamp,
        Base64.getEncoder().encodeToString(places.toByteArray()));
  }

  /** The usual mistake is another spelling of a group, which only the provider's own shows. */
  private static String quoted(Set<String> groups) {
    return groups.isEmpty()
        ? "no groups"
        : OneLine.of(
            groups.stream().sorted().collect(Collectors.joining(", ", "the groups ", "")),
            MAX_QUOTED_CHARACTERS);
  }

  /** Nobody, if the pass was made under other settings. */
  Optional<Visitor> visitor(List<String> holder, @Nullable String address) {
    if (holder.size() != 3 || !holder.get(1).equals(stamp)) {
      return Optional.empty();
    }
    List<Group> groups =
        BitSet.valueOf(Base64.getDecoder().decode(holder.get(2))).stream()
            .mapToObj(place -> group(names.get(place)))
            .toList();
    Set<String> studies =
        groups.stream().anyMatch(group -> group.studies() == null)
            ? null
            : groups.stream()
                .flatMap(group -> group.studies().stream())
                .collect(Collectors.toUnmodifiableSet());
    Group any = groups.get(0);
    return Optional.of(
        new Visitor(holder.get(0), Role.named(any.role()), any.site(), address, studies));
  }

  private Group group(String name) {
    return Objects.requireNonNull(config.groups().get(name));
  }
}

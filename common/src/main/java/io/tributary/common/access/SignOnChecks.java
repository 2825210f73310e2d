package io.tributary.common.access;

import io.tributary.common.config.Checks;
import io.tributary.common.config.HttpsConfig;
import io.tributary.common.config.SignOnConfig;
import io.tributary.common.tls.SiteName;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Checks {@code admin.sign-on} against the page that it belongs to. */
public final class SignOnChecks {
  private static final String GROUPS = "admin.sign-on.groups.";

  private SignOnChecks() {}

  /** At the coordinator, a steward needs a site, and any group may be limited to studies. */
  public static void atCoordinator(SignOnConfig config, int port, @Nullable HttpsConfig https) {
    requireFixedAddress(config, port, https);
    config
        .groups()
        .forEach((name, group) -> {
          String key = GROUPS + name;
          if (role(key, group, List.of(Role.values())) == Role.STEWARD) {
            Checks.required(key + ".site", group.site(), "a steward at the coordinator");
            requireName(key + ".site", group.site());
          } else {
            Checks.absent(key + ".site", group.site(), "a steward");
          }
          if (group.studies() != null) {
            if (group.studies().isEmpty()) {
              throw new IllegalArgumentException(
                  key + ".studies is empty: name a study, or leave the key out to allow all");
            }
            group.studies().forEach(study -> requireName(key + ".studies", study));
          }
        });
  }

  /** A site's page has only stewards and viewers, who see all of it. */
  public static void atSite(SignOnConfig config, int port, @Nullable HttpsConfig https) {
    requireFixedAddress(config, port, https);
    config
        .groups()
        .forEach((name, group) -> {
          String key = GROUPS + name;
          var unused = role(key, group, List.of(Role.STEWARD, Role.VIEWER));
          Checks.absent(key + ".site", group.site(), "a coordinator's file");
          Checks.absent(key + ".studies", group.studies(), "a coordinator's file");
        });
  }

  private static void requireFixedAddress(
      SignOnConfig config, int port, @Nullable HttpsConfig https) {
    if (config.url() == null && https == null && port == 0) {
      throw new IllegalArgumentException(
          "admin.sign-on needs a fixed address to which the provider sends people back: set admin.https, or an admin.port other than 0");
    }
  }

  private static Role role(String key, SignOnConfig.@Nullable Group group, List<Role> known) {
    String stated = group == null ? null : group.role();
    return known.stream()
        .filter(role -> role.toString().equals(stated))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "%s.role is %s but must be one of %s"
                    .formatted(
                        key,
                        Objects.toString(stated, "missing"),
                        known.stream().map(Role::toString).collect(Collectors.joining(", ")))));
  }

  private static void requireName(String key, @Nullable String name) {
    if (name == null || SiteName.ifValid(name).isEmpty()) {
      throw new IllegalArgumentException(
          "%s has \"%s\", which is no valid name: use 1 to %d of a-z 0-9 . _ - and begin with a letter or a digit"
              .formatted(key, name, SiteName.MAX_CHARACTERS));
    }
  }
}

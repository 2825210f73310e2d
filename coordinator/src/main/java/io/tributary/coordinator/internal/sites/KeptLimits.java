package io.tributary.coordinator.internal.sites;

import io.tributary.common.config.OneLine;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.v1.SiteLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/**
 * The limits that each site last told: {@code site-limits/NAME} in the home. Format 1 is the
 * protocol's message {@code SiteLimits}. Confined to the owner's thread.
 */
public final class KeptLimits {
  public static final String DIRECTORY = "site-limits";

  private final Path directory;
  private final Map<SiteName, Optional<SiteLimits>> known = new HashMap<>();

  public KeptLimits(Path home) {
    this.directory = home.resolve(DIRECTORY);
  }

  /** Empty for a site of an older release, which tells none. */
  public Optional<SiteLimits> of(SiteName site) {
    return known.computeIfAbsent(site, this::read);
  }

  public void keep(SiteName site, Optional<SiteLimits> limits) {
    if (of(site).equals(limits)) {
      return;
    }
    known.put(site, limits);
    Path file = directory.resolve(site.value());
    try {
      if (limits.isEmpty()) {
        Files.deleteIfExists(file);
      } else {
        DurableFiles.createOwnerOnlyDirectories(directory);
        DurableFiles.writeOwnerOnly(file, limits.get().toByteArray());
      }
    } catch (IOException e) {
      LoggerFactory.getLogger(KeptLimits.class)
          .warn("site={} its limits will not be known after a restart: {}", site, OneLine.of(e));
    }
  }

  private Optional<SiteLimits> read(SiteName site) {
    try {
      return Optional.of(SiteLimits.parseFrom(Files.readAllBytes(directory.resolve(site.value()))));
    } catch (IOException e) {
      return Optional.empty(); // the site tells them again when it connects
    }
  }
}

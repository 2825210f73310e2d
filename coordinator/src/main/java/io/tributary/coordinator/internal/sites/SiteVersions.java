package io.tributary.coordinator.internal.sites;

import io.tributary.common.config.OneLine;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.SiteName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What each site's client could do when it last connected: {@code site-versions/NAME} in the home,
 * with a capability on each line. It only chooses defaults, so it is not forced to disk. Confined
 * to the owner's thread.
 */
public final class SiteVersions {
  private static final Logger LOG = LoggerFactory.getLogger(SiteVersions.class);

  private final Path directory;
  private final Map<SiteName, Optional<SiteVersion>> known = new HashMap<>();

  public SiteVersions(Path home) {
    this.directory = home.resolve("site-versions");
  }

  public Optional<SiteVersion> of(SiteName site) {
    return known.computeIfAbsent(site, this::read);
  }

  public void keep(SiteName site, List<String> capabilities) {
    Optional<SiteVersion> version = Optional.of(new SiteVersion(capabilities));
    if (of(site).equals(version)) {
      return;
    }
    known.put(site, version);
    Path file = directory.resolve(site.value());
    try {
      if (!Files.isDirectory(directory)) {
        DurableFiles.createOwnerOnlyDirectories(directory);
      }
      Files.deleteIfExists(file);
      DurableFiles.createOwnerOnly(file);
      Files.write(file, capabilities);
    } catch (IOException e) {
      LOG.warn("site={} its version will not be known after a restart: {}", site, OneLine.of(e));
    }
  }

  private Optional<SiteVersion> read(SiteName site) {
    try {
      return Optional.of(new SiteVersion(Files.readAllLines(directory.resolve(site.value()))));
    } catch (IOException e) {
      return Optional.empty(); // the site tells it again when it connects
    }
  }
}

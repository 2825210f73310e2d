package io.tributary.coordinator.sites;

import io.tributary.common.config.OneLine;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.v1.SiteLimits;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.LoggerFactory;

/**
 * What each site told of itself when it was last connected, in a file of its name. A plan only
 * reports that, so it is not forced to disk. Confined to the owner's thread.
 */
public final class KeptBySite<T> {
  public static final String VERSIONS = "site-versions";
  public static final String LIMITS = "site-limits";

  private interface Reader<T> {
    T read(Path file) throws IOException;
  }

  private final Path directory;
  private final Reader<T> reader;
  private final Function<T, byte[]> bytes;
  private final Map<SiteName, Optional<T>> known = new HashMap<>();

  private KeptBySite(Path directory, Reader<T> reader, Function<T, byte[]> bytes) {
    this.directory = directory;
    this.reader = reader;
    this.bytes = bytes;
  }

  /** A file has a capability on each line. */
  public static KeptBySite<SiteVersion> versions(Path home) {
    return new KeptBySite<>(
        home.resolve(VERSIONS),
        file -> new SiteVersion(Files.readAllLines(file)),
        version ->
            version.capabilities().stream()
                .map(each -> each + "\n")
                .collect(Collectors.joining())
                .getBytes(StandardCharsets.UTF_8));
  }

  /** A file has the protocol's message. */
  public static KeptBySite<SiteLimits> limits(Path home) {
    return new KeptBySite<>(
        home.resolve(LIMITS),
        file -> SiteLimits.parseFrom(Files.readAllBytes(file)),
        SiteLimits::toByteArray);
  }

  public Optional<T> of(SiteName site) {
    return known.computeIfAbsent(site, this::read);
  }

  public void keep(SiteName site, Optional<T> told) {
    if (of(site).equals(told)) {
      return;
    }
    known.put(site, told);
    Path file = directory.resolve(site.value());
    try {
      if (!Files.isDirectory(directory)) {
        DurableFiles.createOwnerOnlyDirectories(directory);
      }
      Files.deleteIfExists(file);
      if (told.isPresent()) {
        DurableFiles.createOwnerOnly(file);
        Files.write(file, bytes.apply(told.get()));
      }
    } catch (IOException e) {
      LoggerFactory.getLogger(KeptBySite.class)
          .warn("site={} {} will be out of date after a restart: {}", site, file, OneLine.of(e));
    }
  }

  private Optional<T> read(SiteName site) {
    try {
      return Optional.of(reader.read(directory.resolve(site.value())));
    } catch (IOException e) {
      return Optional.empty(); // the site tells it again when it connects
    }
  }
}

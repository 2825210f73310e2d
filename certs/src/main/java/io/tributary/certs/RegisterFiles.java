package io.tributary.certs;

import static io.tributary.common.config.UserErrorException.failed;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.time.Durations;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.SiteName;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The folders of a {@link SiteRegister}, and the lock by which its writers take turns. */
@NullMarked
final class RegisterFiles {
  private static final long LOCK_WAIT_MILLIS = 8_000;

  private static final long LOCK_POLL_MILLIS = 20;

  /** A process loses its lock on a file when it closes any channel to it. */
  private static final Object WRITER = new Object();

  private final Path directory;
  private final InheritedSites inherited;

  RegisterFiles(Path directory, InheritedSites inherited) {
    this.directory = directory;
    this.inherited = inherited;
  }

  Path invitations() {
    return directory.resolve("invitations");
  }

  Path issued() {
    return directory.resolve("issued");
  }

  Path revoked() {
    return directory.resolve("revoked");
  }

  /** Whether there is a register; a directory with certificates of another authority has none. */
  boolean exists() {
    return !Files.notExists(directory.resolve(CertificateFiles.ISSUER))
        || !Files.notExists(revoked());
  }

  /**
   * Whether the authority was made without an issuer and has none yet. One that was lost is not
   * replaced.
   */
  boolean awaitsIssuer() {
    return Files.notExists(directory.resolve(CertificateFiles.ISSUER))
        && inherited.root().isPresent()
        && (Files.notExists(issued()) || sites(issued(), ".pem").isEmpty());
  }

  Path invitationFile(SiteName site) {
    return invitations().resolve(site + ".open");
  }

  Path issuedFile(SiteName site) {
    return issued().resolve(site + ".pem");
  }

  /** {@code revoked} comes last: with it the register {@link #exists}. */
  void createFolders() throws IOException {
    for (Path each : List.of(invitations(), issued(), revoked())) {
      DurableFiles.createOwnerOnlyDirectories(each);
    }
  }

  /** Folders that root made would shut the owner's coordinator out, and so every site. */
  private void requireOwner() {
    try {
      String owner = Files.getOwner(directory.resolve(CertificateFiles.ROOT)).getName();
      if ("root".equals(System.getProperty("user.name")) && !owner.equals("root")) {
        throw failed(
            ("%s belongs to user %s, who could not read what root writes there:"
                    + " put `runuser -u %2$s --` before this command")
                .formatted(directory, owner));
      }
    } catch (IOException e) {
      throw unwritable(e);
    }
  }

  static List<SiteName> sites(Path folder, String ending) {
    return names(folder).stream()
        .filter(name -> name.endsWith(ending))
        .flatMap(
            name -> SiteName.ifValid(name.substring(0, name.length() - ending.length())).stream())
        .toList();
  }

  static Set<String> names(Path folder) {
    try (Stream<Path> files = Files.list(folder)) {
      return files
          .map(file -> file.getFileName().toString())
          .collect(Collectors.toCollection(TreeSet::new));
    } catch (IOException | UncheckedIOException e) {
      throw failed(
          "%s cannot be read (%s): check its permissions, or restore it from a backup"
              .formatted(folder, OneLine.of(e)),
          e);
    }
  }

  interface Change<T> {
    T make() throws IOException;
  }

  <T> T writing(Change<T> change) {
    if (awaitsIssuer()) {
      requireOwner();
    } else if (!exists()) {
      throw failed(
          "%s has no %s: name the directory that `tributary certs init` made, by --dir"
              .formatted(directory, CertificateFiles.ISSUER));
    }
    synchronized (WRITER) {
      try (FileChannel lock =
          FileChannel.open(
              directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
        for (long waited = 0; lock.tryLock() == null; waited += LOCK_POLL_MILLIS) {
          if (waited > LOCK_WAIT_MILLIS) {
            throw failed(
                "another process has held %s for %s: end it, and try again"
                    .formatted(directory.resolve("lock"), Durations.ofMillis(LOCK_WAIT_MILLIS)));
          }
          LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(LOCK_POLL_MILLIS));
        }
        if (!exists()) {
          createFolders();
        }
        return change.make();
      } catch (IOException e) {
        throw unwritable(e);
      }
    }
  }

  UserErrorException unwritable(IOException e) {
    return failed(
        "%s cannot be written (%s): check its permissions and its disk"
            .formatted(directory, OneLine.of(e)),
        e);
  }
}

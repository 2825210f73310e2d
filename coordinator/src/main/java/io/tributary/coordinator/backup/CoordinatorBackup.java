package io.tributary.coordinator.backup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.AtomicRename;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.HomeLock;
import io.tributary.common.store.NewTarget;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.ledger.LedgerException;
import io.tributary.coordinator.store.CoordinatorHome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongConsumer;

/**
 * A directory from which another machine goes on. It gets its name only when it is whole.
 *
 * @param jobs as they stand in the backup
 * @param notes what the operator should know about this backup
 */
public record CoordinatorBackup(String directory, List<Job> jobs, List<String> notes) {
  /** The configuration in a backup. */
  public static final String CONFIG = "coordinator.yaml";

  /** The digests of all its other files. */
  public static final String CHECKSUMS = "SHA256SUMS";

  static final String HOME = "home";
  private static final int MAX_ATTEMPTS = 20;

  /** A job, and how many of its rounds are published. */
  public record Job(String job, boolean ended, int round) {}

  /**
   * Writes a backup of the coordinator of a configuration file, whether it runs or not.
   *
   * @param out must not exist, or be empty
   * @param written hears how many bytes have been copied so far
   */
  public static CoordinatorBackup write(
      Path configFile, Path out, Clock clock, LongConsumer written) {
    CoordinatorConfig config = CoordinatorConfig.read(configFile);
    Path home = Path.of(config.home());
    Path target = out.toAbsolutePath().normalize();
    if (Files.notExists(CoordinatorHome.ledger(home))) {
      throw UserErrorException.failed(
          "no coordinator has run in state directory %s: start it once, or name another by --config"
              .formatted(home));
    }
    HomeLock.requireOwner(home);
    try (Audit audit = config.audit(clock)) {
      NewTarget.requireFreeDirectory(target);
      requireOutside(home, target);
      Files.createDirectories(target.getParent());
      audit.note(Audit.user(), "began-backup", "to", target);
      CoordinatorBackup backup =
          untilWhole(config, ConfigReader.readYamlKeys(configFile), target, written);
      audit.note(Audit.user(), "backed-up", "to", target);
      return backup;
    } catch (FileAlreadyExistsException e) {
      throw UserErrorException.refused(
          e.getFile() + " exists and is not overwritten: name another by --out", e);
    } catch (HomeCopy.IncompleteException e) {
      throw UserErrorException.failed(
          "no backup was made: %s. Keep the older backups, and try again. If it stays so, put that file back or stop that job"
              .formatted(e.getMessage()),
          e);
    } catch (IOException | UncheckedIOException | LedgerException e) {
      throw UserErrorException.failed(
          "no backup was made (%s): check that the coordinator's files can be read, and that there is room for %s"
              .formatted(OneLine.of(e), out),
          e);
    }
  }

  private static void requireOutside(Path home, Path target) throws IOException {
    for (Path above = target; above != null; above = above.getParent()) {
      if (Files.exists(above) && above.toRealPath().startsWith(home.toRealPath())) {
        throw UserErrorException.usage(
            "--out %s is inside the state directory %s: name a place outside it, best on another disk"
                .formatted(target, home));
      }
    }
  }

  private static CoordinatorBackup untilWhole(
      CoordinatorConfig config, ObjectNode stated, Path target, LongConsumer written)
      throws IOException {
    for (int attempt = 1; ; attempt++) {
      try (ScratchDirectory scratch = ScratchDirectory.in(target.getParent(), "unfinished-backup");
          HeldFiles held = new HeldFiles()) {
        AtomicBoolean cancelled = new AtomicBoolean();
        scratch.endFirst(() -> {
          synchronized (cancelled) {
            cancelled.set(true);
          }
        });
        Path unfinished = scratch.path();
        BackupFiles files = new BackupFiles(written);
        List<Job> jobs = new HomeCopy(config, unfinished.resolve(HOME), files, held).write();
        files.copyAudit(Path.of(config.home()), unfinished.resolve(HOME));
        String yaml = new SettingsCopy(config, unfinished, files).write(stated);
        DurableFiles.writeOwnerOnly(
            unfinished.resolve(CONFIG), yaml.getBytes(StandardCharsets.UTF_8));
        DurableFiles.writeOwnerOnly(
            unfinished.resolve(CHECKSUMS),
            files.checksums(unfinished).getBytes(StandardCharsets.UTF_8));
        synchronized (cancelled) { // after Ctrl-C, another thread is deleting these files
          if (cancelled.get()) {
            throw UserErrorException.failed("no backup was made: it was interrupted");
          }
          Files.deleteIfExists(target);
          AtomicRename.move(unfinished, target);
        }
        DurableFiles.syncDirectory(target.getParent());
        return new CoordinatorBackup(target.toString(), jobs, notes(config, files.damaged()));
      } catch (HomeCopy.IncompleteException e) {
        if (attempt == MAX_ATTEMPTS
            || (attempt > 1 && !CoordinatorHome.isInhabited(Path.of(config.home())))) {
          throw e;
        }
      }
    }
  }

  private static List<String> notes(CoordinatorConfig config, List<Path> damaged) {
    List<String> notes = new ArrayList<>();
    boolean hasRootKey = Files.exists(config.tls().authority().resolve(CertificateFiles.ROOT_KEY));
    notes.add(
        "It holds the coordinator's private keys"
            + (hasRootKey ? ", and the root's key" : "")
            + (config.spool().encrypt() ? ", and the key that decrypts the updates in it" : "")
            + ": keep it secret.");
    if (config.onEvent() != null) {
      notes.add("It has the command of on-event, but not the programs that this runs.");
    }
    damaged.forEach(file ->
        notes.add("WARNING: " + file + " is damaged, and so is its copy. Keep the older backups."));
    return notes;
  }
}

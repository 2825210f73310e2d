package io.tributary.client.analysis;

import io.tributary.client.home.Outbox;
import io.tributary.client.home.SiteHome;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.analysis.StateCodec;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The {@link UsedRows} of every exact release, in {@code used-rows/} of a site's home. The file
 * {@code RUN} has those that a run began with, and {@code RUN+last} those of a run whose data has
 * changed since. Earlier versions also wrote {@code RUN+HASH}.
 */
@NullMarked
record ReleaseFiles(Path directory) {
  private static final String LAST = "+last";
  private static final int MAX_BYTES = 8 << 20;
  private static final StateCodec<UsedRows> CODEC = StateCodec.json(UsedRows.class);

  /** An earlier run, and which of its sets differs by a few persons, in words for the site. */
  record Near(String run, String difference) {}

  /** Finds the newest other run whose rows differ from these by a few persons. */
  Optional<Near> near(String run, UsedRows rows, int leastCell) {
    Set<String> fresh = rows.parts();
    Set<Path> near = new HashSet<>();
    List<Path> files = files("*");
    for (Path file : files) {
      UsedRows earlier = read(file);
      // What has left once shows nothing new. But nobody was asked about a change within a run.
      if (runOf(file).equals(run) || !file.toString().endsWith(LAST)) {
        fresh.removeAll(rows.partsEqualTo(earlier));
      }
      if (!runOf(file).equals(run) && rows.smallDifference(earlier, leastCell).isPresent()) {
        near.add(file);
      }
    }
    return files.stream()
        .filter(near::contains)
        .flatMap(file ->
            rows
                .smallDifference(read(file), leastCell, fresh)
                .map(difference -> new Near(runOf(file), difference))
                .stream())
        .findFirst();
  }

  /** Returns what is known of a run's rows. */
  List<UsedRows> of(String run) {
    return files("{%s,%1$s+*}".formatted(run)).stream().map(ReleaseFiles::read).toList();
  }

  boolean has(String run) {
    return Files.exists(directory.resolve(run));
  }

  void keep(String run, UsedRows rows) throws IOException {
    Path first = directory.resolve(run);
    if (!has(run)) {
      DurableFiles.createOwnerOnlyDirectories(directory);
      SiteHome.requireRoom(directory, "sketches", "*");
      DurableFiles.syncDirectory(directory.getParent());
      DurableFiles.writeOwnerOnly(first, Outbox.sealed(CODEC.encode(rows)));
    } else if (!read(first).equals(rows)) {
      DurableFiles.writeOwnerOnly(directory.resolve(run + LAST), Outbox.sealed(CODEC.encode(rows)));
    }
  }

  private List<Path> files(String names) {
    try {
      return Files.notExists(directory)
          ? List.of()
          : SiteHome.newestFirst(directory, names).stream()
              .filter(file -> !file.toString().endsWith(DurableFiles.TEMPORARY_SUFFIX))
              .toList();
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  private static String runOf(Path file) {
    return String.valueOf(file.getFileName()).replaceFirst("\\+.*", "");
  }

  private static UsedRows read(Path file) {
    try {
      return CODEC.decode(Outbox.unsealed(BoundedFile.read(file, MAX_BYTES)));
    } catch (Outbox.DamagedException e) {
      throw new TaskRefusedException(
          "used-rows/"
              + file.getFileName()
              + " in this site's state directory is damaged: restore it",
          e);
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  private static TaskRefusedException unreadable(IOException cause) {
    return new TaskRefusedException(
        "used-rows/ in this site's state directory cannot be read: check its permissions", cause);
  }
}

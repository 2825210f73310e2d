package io.tributary.coordinator.store;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import io.tributary.coordinator.ledger.JobRow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Which jobs of a home have had their files deleted. An empty file {@code deleted/RUN} says so. The
 * directory {@code deleted/RUN.erasing} is there until the last of the job's files is gone.
 */
@NullMarked
public record DeletedJobs(Path home) {
  public boolean contains(JobRow job) {
    return Files.exists(directory().resolve(job.runId()));
  }

  /** Where the job's files are moved, to be erased there. */
  public Path trash(JobRow job) {
    return directory().resolve(job.runId() + ".erasing");
  }

  /** From now on the job counts as deleted, also after a crash. */
  public void add(JobRow job) throws IOException {
    DurableFiles.createOwnerOnlyDirectories(trash(job));
    DurableFiles.writeOwnerOnly(directory().resolve(job.runId()), new byte[0]);
  }

  /** Changes whenever a deletion begins or ends. */
  public Set<Path> marks() throws IOException {
    try (Stream<Path> files = Files.list(directory())) {
      return files.collect(Collectors.toSet());
    } catch (NoSuchFileException e) {
      return Set.of();
    }
  }

  /** The answer to whoever needs the files of such a job. */
  public static UserErrorException refusal(String job) {
    return UserErrorException.refused(
        "the files of job %s were deleted: its model or result may still be in a backup, or under finished/ in the state directory of a site that took part"
            .formatted(job));
  }

  private Path directory() {
    return home.resolve("deleted");
  }
}

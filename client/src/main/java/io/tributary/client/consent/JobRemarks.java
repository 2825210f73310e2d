package io.tributary.client.consent;

import io.tributary.client.home.SiteHome;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.OneLine;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.v1.JobRemark;
import io.tributary.common.wire.v1.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/**
 * Collects what a site has to say of jobs, also of ended ones: its steward's refusals, its
 * trainer's mixed seeds, and the labels that may leave.
 */
public final class JobRemarks implements Supplier<List<JobRemark>> {
  /** They share a frame with the catalogue. The newest come first. */
  private static final int MAX_BYTES = 100 << 10;

  /** The metric by which a trainer says that it drew secret numbers in spite of its own seed. */
  public static final String MIXED_SEED = "mixed-seed";

  private static final String SEEDS = ".seeds";

  private final Path directory;
  private final ApprovalFiles approvals;
  private final LabelFiles labels;

  public JobRemarks(Path home) {
    this.directory = home.resolve("jobs");
    this.approvals = new ApprovalFiles(home, Audit.NONE);
    this.labels = new LabelFiles(home, Audit.NONE);
  }

  public void seedWasMixed(Digest job) {
    if (Files.notExists(directory.resolve(job.hex() + SEEDS))) {
      ApprovalFiles.write(directory, job.hex() + SEEDS, new byte[0]);
    }
  }

  @Override
  public List<JobRemark> get() {
    List<JobRemark> all = new ArrayList<>();
    int bytes = 0;
    for (String digest : digests()) {
      JobRemark.Builder remark =
          JobRemark.newBuilder()
              .setJobDigest(Digest.fromHex(digest).toProto())
              .addAllLabels(labels.sent(digest))
              .setMixesSeeds(Files.exists(directory.resolve(digest + SEEDS)));
      approvals
          .decision(digest)
          .filter(any -> Files.exists(directory.resolve(digest + ApprovalFiles.REFUSED)))
          .ifPresent(made ->
              remark
                  .setVerdict(made.approved() ? Verdict.VERDICT_AGREES : Verdict.VERDICT_REFUSES)
                  .setReason(Objects.toString(made.reason(), "")));
      int size = remark.build().getSerializedSize();
      if (bytes + size <= MAX_BYTES) {
        bytes += size;
        all.add(remark.build());
      }
    }
    return all;
  }

  private List<String> digests() {
    try {
      return !Files.isDirectory(directory)
          ? List.of()
          : SiteHome.newestFirst(
                  directory,
                  "*{" + ApprovalFiles.REFUSED + "," + LabelFiles.SENT + "," + SEEDS + "}")
              .stream()
              .map(file -> String.valueOf(file.getFileName()).replaceFirst("\\..*", ""))
              .filter(name -> name.matches("[0-9a-f]{64}"))
              .distinct()
              .toList();
    } catch (IOException e) {
      LoggerFactory.getLogger(JobRemarks.class)
          .warn("withdrawals and labels cannot be read: {}", OneLine.of(e));
      return List.of();
    }
  }
}

package io.tributary.client.log;

import io.tributary.client.home.SiteHome;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.receipts.CertifiedVerifier;
import io.tributary.common.receipts.LogFile;
import io.tributary.common.receipts.StatementVerifier;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.wire.TaskId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The runs of a federation that the site has left. Their receipts and logs stay where they are,
 * because the guards against repeated sums read them. {@code former/RUN.pem} in the home is the
 * root that verifies them, and nothing else.
 */
public final class FormerRuns {
  private static final String SUFFIX = ".pem";
  private final Path directory;

  /** Those of the home that has this directory of receipts or of logs. */
  public FormerRuns(Path receiptsOrLogs) {
    this.directory = receiptsOrLogs.resolveSibling("former");
  }

  /** Binds the home's runs to the root that it leaves. A second call changes nothing. */
  public static void leave(SiteHome home, X509Certificate left) throws IOException {
    FormerRuns former = new FormerRuns(home.log());
    DurableFiles.createOwnerOnlyDirectories(former.directory);
    for (String run : runsOf(home)) {
      if (!former.has(run)) {
        DurableFiles.writeOwnerOnly(former.file(run), PemFiles.pem(List.of(left)));
      }
    }
    DurableFiles.syncDirectory(former.directory.resolve(".."));
  }

  private static List<String> runsOf(SiteHome home) throws IOException {
    List<String> runs = new ArrayList<>();
    for (Path place : List.of(home.receipts(), home.log())) {
      for (Path file : Files.exists(place) ? SiteHome.newestFirst(place, "*") : List.<Path>of()) {
        runs.add(
            file.getFileName().toString().replaceFirst(Pattern.quote(LogFile.SUFFIX) + "$", ""));
      }
    }
    return runs.stream().filter(TaskId::isRunId).distinct().toList();
  }

  /** A site that comes back to a root takes up its runs again. */
  public static void rejoin(SiteHome home, X509Certificate root) throws IOException {
    FormerRuns former = new FormerRuns(home.log());
    for (String run : runsOf(home)) {
      if (former.has(run) && former.root(run).equals(root)) {
        Files.delete(former.file(run));
        DurableFiles.syncDirectory(former.directory);
      }
    }
  }

  boolean has(String run) {
    return Files.exists(file(run));
  }

  /** The verifier of a run: the current one, unless the run is a former one. */
  public StatementVerifier verifier(String run, StatementVerifier current) throws IOException {
    return has(run) ? new CertifiedVerifier(root(run)) : current;
  }

  private X509Certificate root(String run) throws IOException {
    try {
      return PemFiles.certificates(file(run)).get(0);
    } catch (UserErrorException e) {
      throw new IOException(file(run) + " is damaged: copy the former ca.pem there", e);
    }
  }

  private Path file(String run) {
    return directory.resolve(run + SUFFIX);
  }
}

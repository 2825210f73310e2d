package io.tributary.client.scoring;

import static io.tributary.common.model.ModelDirectory.JOB_FILE;

import io.tributary.client.SiteConfig;
import io.tributary.client.consent.Approvals;
import io.tributary.client.home.SiteHome;
import io.tributary.client.log.FormerRuns;
import io.tributary.client.log.SiteLog;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.JobStudy;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.receipts.CertifiedVerifier;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.receipts.LogFile;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.receipts.StatementVerifier;
import io.tributary.common.stated.FileDigests;
import io.tributary.common.store.Sha256;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.usage.Require;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A job whose finished model is in a site's home. Reading it changes nothing, so the client may run
 * meanwhile.
 *
 * @param rounds how many the federation completed
 */
public record FinishedJob(JobSpec job, ModelDirectory model, int rounds, Instant began) {

  /** The job that a site has kept with a model. Earlier releases kept none. */
  public static Optional<JobSpec> beside(Path model) {
    try {
      return json(model.resolve(JOB_FILE)).map(JobSpec::fromJson);
    } catch (UserErrorException e) {
      throw UserErrorException.failed(
          model.resolve(JOB_FILE) + " cannot be used (" + e.getMessage() + "): move it away", e);
    }
  }

  private static Optional<byte[]> json(Path file) {
    try {
      return Files.exists(file)
          ? Optional.of(BoundedFile.read(file, ConfigReader.MAX_CONFIG_BYTES))
          : Optional.empty();
    } catch (IOException e) {
      throw UserErrorException.failed(
          file + " cannot be read (" + OneLine.of(e) + "): check its permissions", e);
    }
  }

  /**
   * Finds a job by its name or its run. The job must have the digest that the signed log names.
   *
   * @param stated the job, for a home that has not kept it
   */
  public static FinishedJob find(SiteConfig site, String name, @Nullable JobSpec stated)
      throws IOException {
    SiteHome home = SiteHome.at(site.homePath());
    Path model = directory(home, name);
    List<LogEntry> log = log(site, home, String.valueOf(model.getFileName()));
    String digest = log.get(0).jobDigest().hex();
    Stream<byte[]> kept =
        Stream.of(
                model.resolve(JOB_FILE), site.homePath().resolve("jobs").resolve(digest + ".json"))
            .flatMap(file -> json(file).stream());
    Stream<byte[]> candidates =
        stated == null ? kept : Stream.concat(Stream.of(JobStudy.without(stated).toJson()), kept);
    JobSpec job =
        candidates
            .filter(json -> Sha256.hex(json).equals(digest))
            .map(JobSpec::fromJson)
            .filter(ran -> stated == null || isOfFile(ran, stated))
            .findFirst()
            .orElseThrow(() ->
                UserErrorException.usage(
                    "%s the job that the signed log of %s names: ask the operator for the job as its report prints it, and name that file by --job"
                        .formatted(
                            stated == null ? "this site has not kept" : "--job is not", name)));
    // The log of a solved head also has an entry for each exchange.
    int rounds = Math.min(job.rounds(), log.size() - 1);
    return new FinishedJob(job, new ModelDirectory(model), rounds, log.get(0).publishedAt());
  }

  private static boolean isOfFile(JobSpec ran, JobSpec file) {
    String digest = FileDigests.of(file);
    return digest.equals(FileDigests.of(ran)) || FileDigests.covering(ran).contains(digest);
  }

  /** Returns a finished job as its steward's files would list it, whether or not they do. */
  public static Approvals.Entry entry(SiteConfig site, String name) throws IOException {
    SiteHome home = SiteHome.at(site.homePath());
    Path model = directory(home, name);
    return new Approvals.Entry(
        new ModelDirectory(model).description().run(),
        log(site, home, String.valueOf(model.getFileName())).get(0).jobDigest().hex(),
        "approved",
        null,
        null,
        null,
        null,
        null,
        null);
  }

  private static List<LogEntry> log(SiteConfig site, SiteHome home, String run) {
    Path file = SiteLog.fileOf(home.log(), run);
    CertifiedVerifier current =
        new CertifiedVerifier(TlsMaterial.loadRoot(Path.of(site.tls().ca())));
    List<LogEntry> entries = new ArrayList<>();
    try {
      StatementVerifier verifier = new FormerRuns(home.log()).verifier(run, current);
      LogFile.read(file, entry -> entries.add(verifier.entry(entry)));
      if (entries.isEmpty()) {
        throw new IOException("it is empty");
      }
    } catch (IOException | StatementException e) {
      throw UserErrorException.failed(
          "the signed log "
              + file
              + " cannot be used ("
              + OneLine.of(e)
              + "): restore it from a backup",
          e);
    }
    return entries;
  }

  private static Path directory(SiteHome home, String name) throws IOException {
    SortedMap<String, String> jobs = new TreeMap<>(); // by run
    for (Path path :
        Files.notExists(home.finished())
            ? List.<Path>of()
            : SiteHome.newestFirst(home.finished(), "*")) {
      String run = String.valueOf(path.getFileName());
      if (run.equals(name)) {
        return path;
      }
      if (Files.exists(path.resolve(ModelDirectory.DESCRIPTION_FILE))) {
        jobs.put(run, new ModelDirectory(path).description().run());
      }
    }
    List<String> runs = jobs.keySet().stream().filter(run -> name.equals(jobs.get(run))).toList();
    Require.that(
        !runs.isEmpty(),
        "this site has no finished model of a job %s, %s. A model arrives when its job completes, or when the client next connects"
            .formatted(
                name,
                jobs.isEmpty()
                    ? "nor of any other"
                    : "only of " + String.join(", ", new TreeSet<>(jobs.values()))));
    Require.that(
        runs.size() == 1,
        "%s stands for %d runs: name one of %s".formatted(name, runs.size(), runs));
    return home.finished().resolve(runs.get(0));
  }
}

package io.tributary.simulation.virtual;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Json;
import io.tributary.coordinator.AdminClient;
import io.tributary.simulation.custom.ServerFunctions;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.engine.Precision;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The directory of one simulation, and what it is a simulation of.
 *
 * <pre>
 *   OUT/simulation.json   what was asked for: only the same simulation goes on here
 *      /rounds.csv        one row an attempt at a round
 *      /rounds.jsonl      the same with every site
 *      /certs             a throw-away authority, whose receipt key signs the log
 *      /sites             what each site keeps from round to round, if the job has such state
 *      /coordinator       a coordinator's home: ledger, model, spools
 * </pre>
 */
public final class OutDirectory {
  private static final String IDENTITY = "simulation.json";
  private static final int FIRST_FORMAT = 1;

  /** Only runs that deal by targets have it. */
  private static final int TARGETS_FORMAT = 2;

  /** Only runs that name their sites' policy have it. */
  private static final int FORMAT = 3;

  private static final String POLICY = "--policy";
  private static final String DEALING = "format of the partition";

  private static final String TEXTS = "texts";
  private static final String PRECISION = "--precision";
  private static final String THREADS = "--threads";

  /** The same in directories of older versions. */
  private static final String OLD_THREADS = "TRIBUTARY_THREADS";

  private static final int MAX_IDENTITY_BYTES = 1 << 20;
  private static final int MOST_DIFFERENCES = 6;

  private final Path path;

  private OutDirectory(Path path) {
    this.path = path;
  }

  /**
   * Makes the directory, or takes one up that holds the same simulation.
   *
   * @throws UserErrorException of kind REFUSED if something else is there, naming the difference
   */
  static OutDirectory open(SimulationOptions options, boolean onCluster) throws IOException {
    Path path = options.out().toAbsolutePath().normalize();
    Path file = path.resolve(IDENTITY);
    ObjectNode wanted = identity(options);
    if (onCluster) {
      wanted.put("--cluster", "given"); // its spools hold tickets
    }
    if (Files.exists(file)) {
      ObjectNode found = read(file);
      if (found.path("format").asInt() > FORMAT) {
        throw new UserErrorException(
            Kind.REFUSED,
            "--out %s has format %s, but this program knows formats up to %s: use the newer program that wrote it. Nothing was changed"
                .formatted(path, found.get("format"), FORMAT));
      }
      if (holdsJob(path, options.job())) { // the ledger's reader knows the job's stored forms
        found.set("job", wanted.get("job"));
      }
      if (found.has(POLICY) != wanted.has(POLICY)) { // the formats then differ only because of that
        Stream.of(found, wanted).forEach(run -> run.remove(List.of("format", DEALING)));
      }
      requireSame(path, found, wanted);
    } else {
      requireEmpty(path);
      Files.createDirectories(path);
      DurableFiles.write(file, Json.MAPPER.writeValueAsBytes(wanted));
    }
    return new OutDirectory(path);
  }

  /** Whether a simulation has begun in this directory. */
  public static boolean hasRun(Path out) {
    return Files.exists(out.resolve(IDENTITY));
  }

  private static boolean holdsJob(Path out, JobSpec job) {
    try {
      return AdminClient.orHome(out.resolve("coordinator")).spec(job.name()).equals(job);
    } catch (UserErrorException notSubmittedYet) {
      return false;
    }
  }

  /** A new run of a study follows those that have begun, or its table would mix two partitions. */
  static boolean hasFirstFormat(Path out, JobSpec job, String dataDigest) throws IOException {
    if (Files.exists(out.resolve(IDENTITY))) {
      JsonNode run = read(out.resolve(IDENTITY));
      return run.path(run.has(DEALING) ? DEALING : "format").asInt() == FIRST_FORMAT;
    }
    JsonNode objective = Json.MAPPER.readTree(job.toJson()).path("objective");
    return anyOfStudy(
        out,
        run ->
            run.path("format").asInt() == FIRST_FORMAT
                && run.path(TEXTS).asText().equals(dataDigest)
                && run.at("/job/objective").equals(objective)
                && Partition.parse(run.path("--partition").asText()).skewsClasses());
  }

  /**
   * Returns what a simulation computes in. If it or its study began before int8 existed, {@code
   * auto} keeps the meaning that it had then.
   */
  static Precision precision(SimulationOptions options) throws IOException {
    Precision stated = Precision.of(PRECISION, options.precision());
    if (stated != Precision.AUTO) {
      return stated;
    }
    Path file = options.out().resolve(IDENTITY);
    boolean withoutInt8 =
        options.job().files().isEmpty()
            || (Files.exists(file)
                ? beganBeforeInt8(read(file))
                : anyOfStudy(options.out(), OutDirectory::beganBeforeInt8));
    return withoutInt8 ? Precision.AUTO_WITHOUT_INT8 : stated;
  }

  /** Whether a run, or its study of the same sites, began without naming a policy. */
  public static boolean beganWithoutPolicy(Path out, String dataName, int sites)
      throws IOException {
    return Files.exists(out.resolve(IDENTITY))
        ? !read(out.resolve(IDENTITY)).has(POLICY)
        : anyOfStudy(
            out,
            run ->
                !run.has(POLICY)
                    && run.path("--partition").asText().equals("by-file")
                    && run.path("--sites").asInt() == sites
                    && run.path("--data").asText().equals(dataName));
  }

  private static boolean beganBeforeInt8(JsonNode run) {
    return run.at("/job/model").hasNonNull("base") && !run.has(PRECISION);
  }

  private static boolean anyOfStudy(Path out, Predicate<JsonNode> test) throws IOException {
    File[] study =
        out.toString().endsWith(".out")
            ? out.toAbsolutePath().getParent().toFile().listFiles()
            : null;
    for (File other : study == null ? new File[0] : study) {
      Path file = other.toPath().resolve(IDENTITY);
      if (Files.exists(file) && test.test(read(file))) {
        return true;
      }
    }
    return false;
  }

  static OptionalInt contextLength(Path out) throws IOException {
    Path file = out.resolve(IDENTITY);
    return Files.exists(file)
        ? OptionalInt.of(read(file).at("/job/model/context-length").asInt())
        : OptionalInt.empty();
  }

  private static ObjectNode identity(SimulationOptions options) throws IOException {
    ObjectNode identity = Json.MAPPER.createObjectNode();
    int dealing = options.data().dealsByTargets() ? TARGETS_FORMAT : FIRST_FORMAT;
    identity.put("format", dealing);
    if (options.terms().asked() != null) {
      identity.put("format", FORMAT).put(DEALING, dealing).put(POLICY, options.terms().asked());
    }
    identity.put("--sites", options.sites());
    identity.put("--partition", options.partition().toString());
    identity.put("--dropout", options.dropout());
    identity.put(THREADS, options.threadsPerWorker());
    identity.put("--data", options.dataName());
    if (options.liars().sites() > 0) { // absent, as in the directories of older versions
      identity.put("--attackers", options.liars().sites());
      identity.put("--factor", options.liars().factor());
      if (options.liars().weight() > 0) {
        identity.put("--weight", options.liars().weight());
      }
    }
    if (precision(options) != Precision.AUTO_WITHOUT_INT8) {
      identity.put(PRECISION, options.precision());
    }
    if (options.job().model().base() != null && BackendKind.ofProcess() != BackendKind.ofBuild()) {
      identity.put("TRIBUTARY_BACKEND", BackendKind.ofProcess().toString());
    }
    if (options.masks()) {
      identity.put("--masks", true);
    }
    ServerFunctions functions = options.functions();
    if (options.job().evaluatesOnTest() || (functions != null && functions.test() != null)) {
      identity.put("the SHA-256 of --test", options.testDigest());
    }
    if (functions != null && functions.select() != null) {
      identity.put("select", functions.select());
    }
    identity.set("job", Json.MAPPER.readTree(options.job().toJson()));
    identity.put(TEXTS, options.data().digest());
    return identity;
  }

  private static ObjectNode read(Path file) throws IOException {
    try {
      JsonNode found = Json.MAPPER.readTree(BoundedFile.read(file, MAX_IDENTITY_BYTES));
      if (found instanceof ObjectNode identity) {
        JsonNode threads = identity.remove(OLD_THREADS);
        return threads == null ? identity : identity.set(THREADS, threads);
      }
    } catch (com.fasterxml.jackson.core.JsonProcessingException e) {
      throw unreadable(file, e);
    }
    throw unreadable(file, null);
  }

  private static UserErrorException unreadable(Path file, Exception cause) {
    return new UserErrorException(
        Kind.REFUSED,
        file + " is damaged: nothing is changed there; name another --out, or delete that one",
        cause);
  }

  private static void requireSame(Path path, JsonNode found, JsonNode wanted) {
    List<String> differences = new ArrayList<>();
    compare("", found, wanted, differences);
    if (!differences.isEmpty()) {
      int shown = Math.min(MOST_DIFFERENCES, differences.size());
      throw new UserErrorException(
              Kind.REFUSED,
              "--out "
                  + path
                  + " holds another simulation: "
                  + String.join("; ", differences.subList(0, shown))
                  + (differences.size() > shown ? "; …" : "")
                  + ": name another --out, or give the command that began it")
          .about(UserErrorException.Topic.OTHER_SIMULATION);
    }
  }

  private static void compare(
      String name, JsonNode found, JsonNode wanted, List<String> differences) {
    if (found.isObject() && wanted.isObject()) {
      TreeSet<String> keys = new TreeSet<>();
      found.fieldNames().forEachRemaining(keys::add);
      wanted.fieldNames().forEachRemaining(keys::add);
      for (String key : keys) {
        compare(
            name.isEmpty() ? key : name + "." + key,
            found.path(key),
            wanted.path(key),
            differences);
      }
    } else if (!found.toString().equals(wanted.toString())) {
      differences.add(
          name.equals(TEXTS)
              ? "the texts are not the same, or the table is not"
              : wanted.isContainerNode() || found.isContainerNode()
                  ? name + " is not the same"
                  : name + " is " + said(wanted) + " but was " + said(found) + " there");
    }
  }

  private static String said(JsonNode value) {
    return value.isMissingNode() || value.isNull() ? "absent" : value.asText();
  }

  private static void requireEmpty(Path path) throws IOException {
    if (Files.exists(path) && !Files.isDirectory(path)) {
      throw new UserErrorException(Kind.REFUSED, "--out " + path + " is a file: name a directory");
    }
    if (Files.isDirectory(path)) {
      try (Stream<Path> files = Files.list(path)) {
        if (files
            .map(file -> file.getFileName().toString())
            .anyMatch(name ->
                !(name.startsWith(IDENTITY) && name.endsWith(DurableFiles.TEMPORARY_SUFFIX)))) {
          throw new UserErrorException(
              Kind.REFUSED,
              "--out "
                  + path
                  + " holds something that is no simulation: name an empty or new directory");
        }
      }
    }
  }

  Path path() {
    return path;
  }

  Path csv() {
    return path.resolve("rounds.csv");
  }

  Path jsonLines() {
    return path.resolve("rounds.jsonl");
  }

  Path certificates() {
    return path.resolve("certs");
  }

  Path coordinatorHome() {
    return path.resolve("coordinator");
  }
}

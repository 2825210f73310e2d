package io.tributary.client.log;

import com.google.protobuf.InvalidProtocolBufferException;
import io.tributary.client.home.SiteHome;
import io.tributary.client.terms.ReadyUpdate;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.receipts.CertifiedVerifier;
import io.tributary.common.receipts.Receipt;
import io.tributary.common.receipts.StatementBodies;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.receipts.StatementVerifier;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.SignedStatement;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What the coordinator has signed for this site's updates: one receipt a round, kept for ever.
 *
 * <pre>
 *   receipts/RUN/ROUND.receipt              bytes of the SignedStatement, as they came
 *   receipts/RUN/ROUND.conflict-N.receipt   one that promises something else: evidence
 * </pre>
 *
 * <p>Nothing here is ever overwritten or deleted, and nothing is valid because it lies here: a
 * receipt is verified to the root when it comes and whenever it is read.
 */
public final class ReceiptStore {
  /** Most receipts kept beside that of a round. */
  static final int MAX_CONFLICTS = 8;

  private static final String SUFFIX = ".receipt";
  private static final Pattern NAME =
      Pattern.compile("([0-9]{1,9})(\\.conflict-[0-9]+)?\\.receipt");
  private static final int MAX_RECEIPT_BYTES =
      StatementBodies.MAX_BODY_BYTES + CertifiedVerifier.MAX_CERTIFICATE_BYTES + 1024;

  private final Path directory;
  private final SiteName site;
  private final StatementVerifier verifier;
  private final FormerRuns former;

  public ReceiptStore(Path directory, SiteName site, StatementVerifier verifier) {
    this.directory = directory;
    this.site = site;
    this.verifier = verifier;
    this.former = new FormerRuns(directory);
  }

  /** What became of a receipt; in each case it is durable. */
  public enum Kept {
    /** It is the round's first. */
    NEW,
    /** The round has one that promises the same. */
    KNOWN,
    /** The round has one that promises something else: this one is kept beside it. */
    CONFLICT
  }

  /**
   * A file of the store.
   *
   * @param file where
   * @param run as its directory is named
   * @param round as it is named
   * @param conflict whether it was kept beside another one
   */
  public record Entry(Path file, String run, int round, boolean conflict) {}

  /**
   * Verifies the receipt of an update.
   *
   * @throws StatementException if it does not bind the coordinator to this update, with its weight
   */
  public static Receipt check(
      SignedStatement statement, ReadyUpdate update, SiteName site, StatementVerifier verifier)
      throws StatementException {
    Receipt receipt = verifier.receipt(statement);
    require("site", site, receipt.site());
    require("task", update.task(), receipt.task());
    require("update", update.manifest().digest(), receipt.updateDigest());
    require("weight", update.weight(), receipt.weight());
    return receipt;
  }

  private static void require(String what, Object sent, Object signed) throws StatementException {
    if (!sent.equals(signed)) {
      throw new StatementException("it is for " + what + " " + signed + ", not for " + sent);
    }
  }

  /**
   * Keeps a verified receipt, durably.
   *
   * @throws IOException if it cannot be kept; nothing that was there has changed
   */
  public Kept keep(SignedStatement statement, TaskId task) throws IOException {
    byte[] bytes = statement.toByteArray();
    Path run = directory.resolve(task.runId());
    if (!Files.exists(run)) {
      SiteHome.requireRoom(directory, "receipts", "*");
    }
    DurableFiles.createOwnerOnlyDirectories(run);
    DurableFiles.syncDirectory(directory);
    Path file = run.resolve(task.round() + SUFFIX);
    for (int n = 0; n <= MAX_CONFLICTS; n++) {
      if (n > 0) {
        file = run.resolve(task.round() + ".conflict-" + n + SUFFIX);
      }
      if (!Files.exists(file)) {
        DurableFiles.writeOwnerOnly(file, bytes);
        return n == 0 ? Kept.NEW : Kept.CONFLICT;
      }
      if (Arrays.equals(BoundedFile.read(file, MAX_RECEIPT_BYTES), bytes)
          || promisesTheSame(file, statement)) {
        DurableFiles.syncDirectory(run); // the process that wrote it may have died before that
        return n == 0 ? Kept.KNOWN : Kept.CONFLICT;
      }
    }
    throw new IOException(
        "round %s of run %s has %s contradicting receipts already, the most that are kept"
            .formatted(task.round(), task.runId(), MAX_CONFLICTS));
  }

  private boolean promisesTheSame(Path kept, SignedStatement statement) throws IOException {
    try {
      return verifier.receipt(statement(kept)).promisesTheSameAs(verifier.receipt(statement));
    } catch (StatementException e) {
      return false; // damaged, or forged: it promises nothing
    }
  }

  /** Whether an update of that round has got a receipt. */
  public boolean has(String run, int round) {
    return Files.exists(directory.resolve(run).resolve(round + SUFFIX));
  }

  /** The receipt of a round as it came, if it is there and sound. */
  Optional<SignedStatement> signed(String run, int round) throws IOException {
    try {
      SignedStatement statement = statement(directory.resolve(run).resolve(round + SUFFIX));
      verifier.receipt(statement);
      return Optional.of(statement);
    } catch (StatementException | NoSuchFileException e) {
      return Optional.empty();
    }
  }

  /** Whether the receipt of this update is kept already. */
  public boolean holdsReceiptOf(ReadyUpdate update) throws IOException {
    Path file = directory.resolve(update.task().runId()).resolve(update.task().round() + SUFFIX);
    if (!Files.exists(file)) {
      return false;
    }
    try {
      check(statement(file), update, site, verifier);
      return true;
    } catch (StatementException e) {
      return false; // of another attempt, or damaged: the coordinator is asked
    }
  }

  /** This site's name in a run's log, as any of its sound receipts says. */
  public Optional<String> pseudonym(String run) throws IOException, StatementException {
    List<Path> files =
        Files.exists(directory.resolve(run))
            ? SiteHome.newestFirst(directory.resolve(run), "*" + SUFFIX)
            : List.of();
    StatementException damage = null;
    for (Path file : files) {
      try {
        return Optional.of(former.verifier(run, verifier).receipt(statement(file)).pseudonym());
      } catch (StatementException e) {
        damage = e;
      }
    }
    if (damage != null) {
      throw damage;
    }
    return Optional.empty();
  }

  /**
   * The newest round with a receipt, of the runs whose receipts came last. Those of a former
   * federation are left out: this coordinator must not hear of them.
   *
   * @param most runs
   */
  public Map<String, Integer> newestRounds(int most) throws IOException {
    List<Path> runs =
        SiteHome.newestFirst(directory, "*").stream()
            .filter(run -> TaskId.isRunId(run.getFileName().toString()) && Files.isDirectory(run))
            .filter(run -> !former.has(run.getFileName().toString()))
            .limit(most)
            .toList();
    Map<String, Integer> newest = new LinkedHashMap<>();
    for (Path run : runs) {
      for (Entry entry : list(run)) {
        newest.merge(entry.run(), entry.round(), Math::max);
      }
    }
    return newest;
  }

  /** Every file of the store, by run and round. */
  public List<Entry> list() throws IOException {
    List<Entry> entries = new ArrayList<>();
    if (!Files.exists(directory)) {
      return entries;
    }
    try (DirectoryStream<Path> runs = Files.newDirectoryStream(directory, Files::isDirectory)) {
      for (Path run : runs) {
        entries.addAll(list(run));
      }
    }
    entries.sort(
        Comparator.comparing(Entry::run)
            .thenComparingInt(Entry::round)
            .thenComparing(entry -> entry.file().toString()));
    return entries;
  }

  private static List<Entry> list(Path run) throws IOException {
    List<Entry> entries = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(run)) {
      for (Path file : files) {
        Matcher name = NAME.matcher(file.getFileName().toString());
        if (name.matches()) { // a file of ours
          int round = Integer.parseInt(name.group(1));
          entries.add(new Entry(file, run.getFileName().toString(), round, name.group(2) != null));
        }
      }
    }
    return entries;
  }

  /**
   * Reads a receipt and verifies it.
   *
   * @throws StatementException if it is invalid, or is another site's or round's
   */
  public Receipt read(Entry entry) throws IOException, StatementException {
    Receipt receipt = former.verifier(entry.run(), verifier).receipt(statement(entry.file()));
    require("site", site, receipt.site());
    require("run", entry.run(), receipt.task().runId());
    require("round", entry.round(), receipt.task().round());
    return receipt;
  }

  private static SignedStatement statement(Path file) throws IOException, StatementException {
    if (Files.size(file) > MAX_RECEIPT_BYTES) {
      throw new StatementException("it has " + Files.size(file) + " bytes: no receipt is so long");
    }
    try {
      return SignedStatement.parseFrom(BoundedFile.read(file, MAX_RECEIPT_BYTES));
    } catch (InvalidProtocolBufferException e) {
      throw new StatementException("its bytes are no receipt", e);
    }
  }
}

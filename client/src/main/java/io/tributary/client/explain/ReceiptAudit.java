package io.tributary.client.explain;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.tributary.client.SiteConfig;
import io.tributary.client.home.SiteHome;
import io.tributary.client.log.FormerRuns;
import io.tributary.client.log.ReceiptStore;
import io.tributary.client.log.SiteLog;
import io.tributary.common.algorithm.Counted;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.receipts.CertifiedVerifier;
import io.tributary.common.receipts.LogChain;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.receipts.LogFile;
import io.tributary.common.receipts.Receipt;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.receipts.StatementVerifier;
import io.tributary.common.tls.CertificateRole;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.PeerRefusedException;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.v1.SignedStatement;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Holds the coordinator to what it signed: was each update of this site that it gave a receipt for
 * counted once, with its weight? The content of {@code tributary client receipts verify}.
 *
 * <p>Reads the home only, and changes nothing in it, so the agent may run meanwhile. Everything is
 * verified to the root: each receipt, and each log whole, entry by entry.
 */
public final class ReceiptAudit {
  /** What became of an update with a receipt; from good to bad. */
  public enum Verdict {
    /** The log holds it once, with the receipt's digest and weight. */
    COUNTED,
    /** The log does not reach its round: not published yet, not received yet, or no model came. */
    PENDING,
    /** This site's own file, of the receipt or of the log, is damaged: that says nothing of it. */
    UNCHECKED,
    /** What the coordinator signed contradicts itself. */
    CONTRADICTION
  }

  /**
   * One receipt and what became of it.
   *
   * @param run run id
   * @param round whose update
   * @param attempt of the round; null when the receipt cannot be read
   * @param updateDigest digest of the update's manifest; null when the receipt cannot be read
   * @param weight that this site claimed; null when the receipt cannot be read
   * @param counted for how much the update counted; null when the log does not say
   * @param pseudonym this site's name in the run's log; null when the receipt cannot be read
   * @param committedAt by the coordinator's clock, ISO 8601; null when the receipt cannot be read
   * @param verdict what became of it; null when only listed
   * @param detail in words
   */
  public record Finding(
      String run,
      int round,
      Integer attempt,
      String updateDigest,
      Long weight,
      Counted counted,
      String pseudonym,
      String committedAt,
      Verdict verdict,
      String detail) {}

  private final SiteName site;
  private final SiteHome home;
  private final StatementVerifier verifier;
  private final ReceiptStore receipts;

  /** For a site with this name and home. */
  ReceiptAudit(SiteName site, Path home, StatementVerifier verifier) {
    this.site = site;
    this.home = SiteHome.at(home);
    this.verifier = verifier;
    this.receipts = new ReceiptStore(this.home.receipts(), site, verifier);
  }

  /**
   * Reads a site's name and its federation's root. Neither needs to be in date: a receipt proves as
   * much in ten years.
   *
   * @throws UserErrorException if they cannot be read
   */
  public static ReceiptAudit of(SiteConfig config) {
    String ca = config.tls().ca();
    List<X509Certificate> root = PemFiles.certificates(Path.of(ca));
    if (root.size() != 1) {
      throw new UserErrorException(
          UserErrorException.Kind.FAILED,
          ca + " has " + root.size() + " certificates but must have the federation's root alone");
    }
    return new ReceiptAudit(
        nameIn(config.tls().certificate()), config.homePath(), new CertifiedVerifier(root.get(0)));
  }

  private static SiteName nameIn(String file) {
    X509Certificate certificate = PemFiles.certificates(Path.of(file)).get(0);
    try {
      return ((PeerIdentity.Site) PeerIdentity.of(certificate, CertificateRole.SITE)).name();
    } catch (PeerRefusedException e) {
      throw UserErrorException.failed(file + ": this certificate " + e.getMessage(), e);
    }
  }

  /** Whose receipts. */
  public SiteName site() {
    return site;
  }

  /**
   * Every receipt, verified by itself only.
   *
   * @throws IOException if the home cannot be read
   */
  public List<Finding> list() throws IOException {
    List<Finding> findings = new ArrayList<>();
    for (ReceiptStore.Entry entry : receipts.list()) {
      try {
        findings.add(finding(entry, receipts.read(entry), null, null, "valid"));
      } catch (StatementException e) {
        findings.add(unbelievable(entry, e));
      }
    }
    return findings;
  }

  /**
   * Every receipt, held against the log of its run.
   *
   * @throws IOException if the home cannot be read
   */
  public List<Finding> verify() throws IOException {
    Map<String, List<ReceiptStore.Entry>> byRun =
        receipts.list().stream()
            .collect(groupingBy(ReceiptStore.Entry::run, TreeMap::new, toList()));
    List<Finding> findings = new ArrayList<>();
    for (Map.Entry<String, List<ReceiptStore.Entry>> run : byRun.entrySet()) {
      findings.addAll(verifyRun(run.getKey(), run.getValue()));
    }
    return findings;
  }

  private List<Finding> verifyRun(String run, List<ReceiptStore.Entry> entries) throws IOException {
    List<Finding> findings = new ArrayList<>();
    Map<ReceiptStore.Entry, Receipt> valid = new LinkedHashMap<>();
    for (ReceiptStore.Entry entry : entries) {
      try {
        valid.put(entry, receipts.read(entry));
      } catch (StatementException e) {
        findings.add(unbelievable(entry, e));
      }
    }
    JobAudit audit =
        new JobAudit(
            run,
            home,
            new FormerRuns(home.log()).verifier(run, verifier),
            List.copyOf(valid.values()));
    valid.forEach((entry, receipt) ->
        findings.add(audited(entry, receipt, isSecond(entry, valid.keySet()), audit)));
    findings.sort(Comparator.comparingInt(Finding::round));
    return findings;
  }

  /** One that came again because this disk had spoilt the first is no second one. */
  private static boolean isSecond(ReceiptStore.Entry entry, Set<ReceiptStore.Entry> valid) {
    return entry.conflict()
        && valid.stream().anyMatch(one -> one.round() == entry.round() && !one.equals(entry));
  }

  private static Finding audited(
      ReceiptStore.Entry entry, Receipt receipt, boolean second, JobAudit audit) {
    Optional<String> contradiction =
        second
            ? Optional.of("the coordinator signed another receipt for this round before")
            : Optional.ofNullable(audit.contradictions.get(receipt)).or(() -> audit.logIsWrong);
    if (contradiction.isPresent()) {
      return finding(entry, receipt, null, Verdict.CONTRADICTION, contradiction.get());
    }
    if (receipt.task().round() >= audit.entries) {
      return audit
          .damage
          .map(damage -> finding(entry, receipt, null, Verdict.UNCHECKED, damage))
          .orElseGet(
              () -> finding(entry, receipt, null, Verdict.PENDING, audit.whyNotYet(receipt)));
    }
    Counted claimed = new Counted(receipt.weight(), 1);
    Counted counted = audit.counted.get(receipt);
    String detail =
        counted == null || counted.equals(claimed)
            ? "counted once with " + claimed
            : "counted once with %s, where it claimed %s: the job bounds what one site counts for"
                .formatted(counted, claimed);
    return finding(entry, receipt, counted, Verdict.COUNTED, detail);
  }

  private static Finding finding(
      ReceiptStore.Entry entry, Receipt receipt, Counted counted, Verdict verdict, String detail) {
    return new Finding(
        entry.run(),
        entry.round(),
        receipt.task().attempt(),
        receipt.updateDigest().hex(),
        receipt.weight(),
        counted,
        receipt.pseudonym(),
        receipt.committedAt().toString(),
        verdict,
        detail);
  }

  /** None such is ever kept ({@link ReceiptStore#check}): it was damaged, or put there, here. */
  private static Finding unbelievable(ReceiptStore.Entry entry, StatementException why) {
    return new Finding(
        entry.run(),
        entry.round(),
        null,
        null,
        null,
        null,
        null,
        null,
        Verdict.UNCHECKED,
        "not a valid receipt of this site: " + why.getMessage() + " (" + entry.file() + ")");
  }

  /** What the transparency log of one run says of this site's receipts; read once. */
  private static final class JobAudit {
    private final String run;
    private final StatementVerifier verifier;
    private final LogChain chain;
    private final List<Receipt> receipts;
    private final Map<Receipt, String> contradictions = new HashMap<>();
    private final Map<Receipt, Counted> counted = new HashMap<>(); // where the log says so
    private int entries;
    private Optional<String> logIsWrong = Optional.empty(); // against every receipt
    private Optional<String> damage = Optional.empty(); // what keeps the log from saying more
    private boolean cut;

    /**
     * Reads the log of a run.
     *
     * @param receipts of this site in this run, each valid by itself
     */
    JobAudit(String run, SiteHome home, StatementVerifier verifier, List<Receipt> receipts)
        throws IOException {
      this.run = run;
      this.verifier = verifier;
      this.chain = new LogChain(verifier);
      this.receipts = receipts;
      if (receipts.isEmpty()) {
        return;
      }
      Path forks = SiteLog.forksOf(home.log(), run);
      if (Files.exists(forks)) {
        logIsWrong =
            Optional.of("the coordinator has signed two histories of this run: see " + forks);
      }
      Path file = SiteLog.fileOf(home.log(), run);
      try {
        LogFile.read(file, this::take);
      } catch (NoSuchFileException e) {
        return; // no entry has come yet
      } catch (StatementException e) {
        if (e.getCause() instanceof EOFException) {
          cut = true;
        } else {
          damage =
              Optional.of(
                  "cannot be checked now: this site's own log is damaged at entry %s (%s): %s"
                      .formatted(entries, e.getMessage(), file));
        }
      }
    }

    /**
     * Only what the coordinator signed for this very place can contradict; all else that does not
     * follow is damage of this site's disk.
     */
    private void take(SignedStatement statement) throws StatementException {
      LogEntry entry;
      try {
        entry = chain.append(statement);
      } catch (StatementException e) {
        entry = verifier.entry(statement);
        if (entry.sequence() == entries && entry.runId().equals(run)) {
          logIsWrong =
              logIsWrong.or(
                  () -> Optional.of("entry " + entries + " of this site's log: " + e.getMessage()));
        }
        throw e;
      }
      if (!entry.runId().equals(run)) {
        throw new StatementException("it is of run " + entry.runId());
      }
      take(entry);
    }

    private void take(LogEntry entry) {
      entries++;
      for (Receipt receipt : receipts) {
        if (receipt.task().round() == entry.sequence()) {
          objection(receipt, entry).ifPresent(why -> contradictions.put(receipt, why));
          entry.folded().stream()
              .filter(folded -> folded.pseudonym().equals(receipt.pseudonym()))
              .flatMap(folded -> folded.counted().stream())
              .forEach(said -> counted.put(receipt, said));
        } else if (isCountedAgain(receipt, entry)) {
          contradictions.put(receipt, "its update is counted again in round " + entry.sequence());
        }
      }
    }

    /** The same update in another round, for which this site has no receipt of its own. */
    private boolean isCountedAgain(Receipt receipt, LogEntry entry) {
      boolean there =
          entry.folded().stream()
              .anyMatch(folded ->
                  folded.pseudonym().equals(receipt.pseudonym())
                      && folded.updateDigest().equals(receipt.updateDigest()));
      return there
          && receipts.stream()
              .noneMatch(other ->
                  other.task().round() == entry.sequence()
                      && other.updateDigest().equals(receipt.updateDigest()));
    }

    private static Optional<String> objection(Receipt receipt, LogEntry entry) {
      if (!entry.baseDigest().equals(receipt.baseDigest())) {
        return Optional.of(
            "the receipt is for a round from model %s, the log's round is from %s"
                .formatted(receipt.baseDigest(), entry.baseDigest()));
      }
      for (LogEntry.Folded folded : entry.folded()) {
        if (!folded.pseudonym().equals(receipt.pseudonym())) {
          continue;
        }
        if (!folded.updateDigest().equals(receipt.updateDigest())) {
          return Optional.of("the log counts update " + folded.updateDigest() + " in its place");
        }
        return folded.weight() == receipt.weight()
            ? Optional.empty()
            : Optional.of(
                "the log counts it with weight %s, the receipt says %s"
                    .formatted(folded.weight(), receipt.weight()));
      }
      return entry.dropped().stream()
          .filter(dropped -> dropped.pseudonym().equals(receipt.pseudonym()))
          .map(dropped ->
              "the log says %s (%s), although a receipt promises that it counts"
                  .formatted(dropped.state(), dropped.reason()))
          .findFirst()
          .or(() -> Optional.of("a model was published for its round without it"));
    }

    /** Why the log says nothing of a receipt. */
    String whyNotYet(Receipt receipt) {
      String said =
          entries == 0
              ? "no log of this run has come yet"
              : ("the log ends with entry %s: round %s is not published yet, its entry has not come"
                      + " yet, or it ended without a model")
                  .formatted(entries - 1, receipt.task().round());
      return cut
          ? said
              + "; an entry is being written, or was cut off by a crash or by damage: the client"
              + " asks for it again at its next start"
          : said;
    }
  }
}

package io.tributary.coordinator.job;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tributary.common.algorithm.AggregationRefusedException;
import io.tributary.common.algorithm.FoldInput;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.masks.MaskedRound;
import io.tributary.common.masks.MaskedSum;
import io.tributary.common.masks.Members;
import io.tributary.common.masks.SiteVerifier;
import io.tributary.common.program.RoundStep;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.receipts.Pseudonyms;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.common.wire.v1.SiteKeyBody;
import io.tributary.common.wire.v1.UploadOffer;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.LedgerException;
import io.tributary.coordinator.ledger.MaskRow;
import io.tributary.coordinator.round.RoundPlan;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the coordinator knows of one masked job: the keys that sites have stated, the committee, and
 * the key of each upload. All of it stands in the ledger. Confined to the owner's thread, but for
 * the static methods.
 */
public final class JobMasks {
  /** Most keys of one site in a run: it makes another only when it has lost its home. */
  private static final int MAX_KEYS = 10;

  private static final Logger LOG = LoggerFactory.getLogger(JobMasks.class);

  final SiteVerifier verifier;
  final Executor disk;
  private final JobRow job;
  private final Ledger ledger;
  private final Map<ByteString, SignedStatement> statements = new HashMap<>();
  private final Map<SiteName, List<ByteString>> keys = new TreeMap<>(); // the oldest first
  private final Map<SiteName, ByteString> lastStated = new HashMap<>();
  private final Set<SiteName> joining = new HashSet<>(); // late for a solve, in its open step
  private Optional<Members> members;

  /** Reads what the ledger has. */
  public JobMasks(JobRow job, Ledger ledger, SiteVerifier verifier, Executor disk) {
    this.job = job;
    this.ledger = ledger;
    this.verifier = verifier;
    this.disk = disk;
    this.members = members(ledger, job);
    for (MaskRow row : ledger.masks(job.runId(), 0, MaskRow.Kind.SITE_KEY)) {
      try {
        remember(SignedStatement.parseFrom(row.value()));
      } catch (InvalidProtocolBufferException e) {
        throw new LedgerException("a site's key of job " + job.name() + " is not readable", e);
      }
    }
  }

  private void remember(SignedStatement statement) {
    SiteKeyBody body = Members.claim(statement);
    statements.put(body.getX25519(), statement);
    keys.computeIfAbsent(new SiteName(body.getSite()), any -> new ArrayList<>())
        .add(body.getX25519());
  }

  /**
   * A site states its key; a new one is durable on return.
   *
   * @return why it is refused, if it is
   */
  Optional<String> stated(SiteName site, SignedStatement statement) {
    ByteString key = Members.claim(statement).getX25519();
    List<ByteString> known = keys.getOrDefault(site, List.of());
    if (!known.contains(key)) {
      try {
        if (!Members.verified(statement, job.runId(), verifier).getSite().equals(site.value())
            || statements.containsKey(key)) {
          return Optional.of("it announces the key of another site");
        }
      } catch (StatementException e) {
        return Optional.of(e.getMessage());
      }
      if (known.size() >= MAX_KEYS) {
        return Optional.of(
            "it has announced " + MAX_KEYS + " keys in this run already: keep its state directory");
      }
      ledger.keepMask(
          job.runId(),
          new MaskRow(
              0, MaskRow.Kind.SITE_KEY, site + " " + known.size(), statement.toByteString()));
      remember(statement);
      members
          .flatMap(all -> all.row(site))
          .ifPresent(row ->
              LOG.warn(
                  "job={} member {} has lost its key: it counts as away, and only contributes",
                  job.name(),
                  site));
    }
    lastStated.put(site, key);
    return Optional.empty();
  }

  /** Whether the job cannot begin without a key that this site has yet to state. */
  boolean needsKeyOf(SiteName site) {
    List<SiteName> named = named(job.spec());
    return !keys.containsKey(site)
        && (named.isEmpty() ? keys.size() < job.spec().round().quorum() : named.contains(site));
  }

  SignedStatement statement(ByteString key) {
    return statements.get(key);
  }

  /** The members that the job names, if it names any. */
  public static List<SiteName> named(JobSpec job) {
    return Objects.requireNonNullElse(job.privacy().members(), List.<String>of()).stream()
        .map(SiteName::new)
        .toList();
  }

  /**
   * Founds the committee of the whole run, unless it has one; by default of the first ten sites
   * that take part. Any other site contributes without being a member.
   */
  void found(CrashPoint crash, Predicate<SiteName> takesPart) throws StatementException {
    if (members.isPresent()) {
      return;
    }
    Collection<SiteName> names =
        named(job.spec()).isEmpty()
            ? keys.keySet().stream().filter(takesPart).limit(PrivacyRules.MOST_MEMBERS).toList()
            : named(job.spec());
    List<SiteName> missing =
        names.stream().filter(site -> !keys.containsKey(site) || !takesPart.test(site)).toList();
    if (!missing.isEmpty()) {
      throw new StatementException(
          "the members "
              + missing
              + " gave no key in round 0: see why they refused or were away, or raise"
              + " round.evaluation-deadline-millis and round.rejoin-grace-millis");
    }
    Members founded =
        Members.found(
            job.runId(),
            job.spec(),
            job.jobDigest(),
            names.stream()
                .map(keys::get)
                .map(own -> statements.get(own.get(own.size() - 1)))
                .toList(),
            verifier);
    ledger.keepMask(
        job.runId(),
        new MaskRow(0, MaskRow.Kind.COMMITTEE, "", founded.committee().toByteString()));
    members = Optional.of(founded);
    LOG.info(
        "job={} sums are opened by {} of the members {}",
        job.name(),
        founded.threshold(),
        founded.names());
    crash.reached(CrashMoment.COMMITTEE_FOUNDED);
  }

  Members members() {
    return members.orElseThrow();
  }

  RoundPlan.Masks plan() {
    SortedSet<SiteName> withKeys = new TreeSet<>(members().names());
    withKeys.removeIf(site ->
        lastStated.containsKey(site)
            && !lastStated.get(site).equals(members().row(site).orElseThrow().getX25519()));
    return new RoundPlan.Masks(
        withKeys, members().threshold(), job.spec().round().longestOpeningMillis());
  }

  MaskedRound after(ModelReference base) {
    return new MaskedRound(
        job.runId(), base.round() + 1, Digest.fromHex(base.digest()), job.jobDigest(), members());
  }

  /**
   * Finds the key with which a site has masked its upload, and keeps it.
   *
   * @return why the upload is refused, if it is
   */
  Optional<String> offered(SiteName site, ModelReference base, UploadOffer offer) {
    return (offer.hasSiteKey() ? stated(site, offer.getSiteKey()) : Optional.<String>empty())
        .or(() -> {
          MaskedRound round = after(base);
          List<ByteString> known = keys.getOrDefault(site, List.of());
          for (ByteString key : known) {
            if (round.context(key).toProto().equals(offer.getContext())) {
              if (known.size() > 1) {
                ledger.keepMask(
                    job.runId(),
                    new MaskRow(round.round(), MaskRow.Kind.UPLOAD_KEY, site.value(), key));
              }
              return Optional.empty();
            }
          }
          return Optional.of(
              "site "
                  + site
                  + " has masked for another model, job or committee, or with a key that it has"
                  + " not announced: its update would spoil the sum");
        });
  }

  /** The key of each site's upload in a round. */
  Map<SiteName, ByteString> uploadKeys(int round) {
    Map<SiteName, ByteString> used = new HashMap<>();
    keys.forEach((site, own) -> used.put(site, own.get(0)));
    ledger
        .masks(job.runId(), round, MaskRow.Kind.UPLOAD_KEY)
        .forEach(row -> used.put(new SiteName(row.name()), row.value()));
    return used;
  }

  // ---- for whoever folds, publishes, replays or shows a round ----

  /** A job's committee; none before round 1, and where a simulation leaves the masks out. */
  public static Optional<Members> members(Ledger ledger, JobRow job) {
    return row(ledger, job, 0, MaskRow.Kind.COMMITTEE)
        .map(row -> {
          try {
            return Members.read(row.value());
          } catch (StatementException e) {
            throw new LedgerException("the committee of job " + job.name() + " is not readable", e);
          }
        });
  }

  static Optional<MaskRow> row(Ledger ledger, JobRow job, int round, MaskRow.Kind kind) {
    return job.spec().masksUpdates()
        ? ledger.masks(job.runId(), round, kind).stream().findFirst()
        : Optional.empty();
  }

  /** The sum of a round that was opened. */
  public static MaskedSum sum(
      Ledger ledger, JobRow job, RoundStep step, Digest base, List<FoldInput> uploads) {
    int round = step.sequence();
    MaskedRound masks =
        members(ledger, job)
            .map(all -> new MaskedRound(job.runId(), round, base, job.jobDigest(), all))
            .orElse(null);
    MaskedSum sum = step.summed().orElseThrow().sum(masks, uploads);
    return masks == null
        ? sum
        : sum.with(
            row(ledger, job, round, MaskRow.Kind.OPENED)
                .orElseThrow(() ->
                    new AggregationRefusedException(
                        "the ledger has no opened key of round " + round))
                .value());
  }

  /** What the log says of a round's opening. */
  public static Optional<LogEntry.Opened> opened(Ledger ledger, JobRow job, int round) {
    return row(ledger, job, round, MaskRow.Kind.OPENED)
        .map(row ->
            new LogEntry.Opened(
                members(ledger, job).orElseThrow().digest(),
                Digest.sha256(row.value().toByteArray()),
                Stream.of(row.name().split(" ", -1))
                    .map(SiteName::new)
                    .map(new Pseudonyms(job.pseudonymKey())::of)
                    .sorted()
                    .toList()));
  }

  Set<SiteName> joining() {
    return joining;
  }
}

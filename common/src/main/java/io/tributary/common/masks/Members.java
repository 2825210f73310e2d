package io.tributary.common.masks;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.v1.Committee;
import io.tributary.common.wire.v1.CommitteeBody;
import io.tributary.common.wire.v1.CommitteeMember;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.common.wire.v1.SiteKeyBody;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * The committee of a run: the sites among which every update's key is shared.
 *
 * @param committee as it is offered
 * @param digest of its body
 * @param threshold t: so many must agree on a set, and answer
 * @param rows members 1 to c
 */
public record Members(
    Committee committee, Digest digest, int threshold, List<CommitteeMember> rows) {
  /** Longest key statement, with its certificates. */
  private static final int MAX_STATEMENT_BYTES = 8 * 1024;

  private static final int FORMAT = 1;
  private static final ByteString SITE_KEY = ByteString.copyFromUtf8("tributary site key v1\0");
  private static final ByteString COMMITTEE = ByteString.copyFromUtf8("tributary committee v1\0");

  /** A site's statement of its key in a run. */
  public static SignedStatement state(
      String run,
      SiteName site,
      MaskKey key,
      Instant now,
      Function<ByteString, SignedStatement> signer) {
    ByteString body =
        SiteKeyBody.newBuilder()
            .setFormat(FORMAT)
            .setRunId(run)
            .setSite(site.value())
            .setX25519(key.publicKey())
            .setMadeAtMillis(now.toEpochMilli())
            .build()
            .toByteString();
    return signer.apply(SITE_KEY.concat(body)).toBuilder().setBody(body).build();
  }

  /** What a key statement claims; nothing, in all fields, if it is none. */
  public static SiteKeyBody claim(SignedStatement statement) {
    try {
      return SiteKeyBody.parseFrom(statement.getBody());
    } catch (InvalidProtocolBufferException e) {
      return SiteKeyBody.getDefaultInstance();
    }
  }

  /** Verifies a key statement; returns the row that its site would have as a member. */
  public static CommitteeMember verified(
      SignedStatement statement, String run, SiteVerifier verifier) throws StatementException {
    SiteKeyBody body = claim(statement);
    require(
        statement.getSerializedSize() <= MAX_STATEMENT_BYTES
            && body.getFormat() == FORMAT
            && body.getRunId().equals(run)
            && SiteName.ifValid(body.getSite()).isPresent(),
        "a key statement is none of run " + run);
    SiteName site = new SiteName(body.getSite());
    ByteString key =
        verifier.certifiedKey(
            statement.getCertificate(), site, Instant.ofEpochMilli(body.getMadeAtMillis()));
    require(
        verifier.holds(key, SITE_KEY.concat(statement.getBody()), statement.getSignature()),
        "the key statement of " + site + " is not signed by its certificate's key");
    require(MaskKey.isUsable(body.getX25519()), "the key of " + site + " is no usable X25519 key");
    return CommitteeMember.newBuilder()
        .setSite(body.getSite())
        .setX25519(body.getX25519())
        .setPublicKey(key)
        .build();
  }

  /** The one committee that these statements, in the order of their names, make for a job. */
  public static Members found(
      String run,
      JobSpec job,
      Digest jobDigest,
      List<SignedStatement> statements,
      SiteVerifier verifier)
      throws StatementException {
    int size = statements.size();
    require(
        size >= PrivacyRules.FEWEST_MEMBERS && size <= PrivacyRules.MOST_MEMBERS,
        "%d sites have given a key, but a committee has 3 to 10: see why the others refused or were away, and name the members in privacy.members"
            .formatted(size));
    CommitteeBody.Builder body =
        CommitteeBody.newBuilder()
            .setFormat(FORMAT)
            .setRunId(run)
            .setJobDigest(jobDigest.toProto())
            .setThreshold(threshold(size, job));
    for (SignedStatement statement : statements) {
      body.addMembers(verified(statement, run, verifier));
    }
    Members members =
        read(
            Committee.newBuilder()
                .setBody(body.build().toByteString())
                .addAllMembers(statements)
                .build()
                .toByteString());
    List<String> names = members.names().stream().map(SiteName::value).toList();
    require(
        names.equals(
            Objects.requireNonNullElse(job.privacy().members(), List.copyOf(new TreeSet<>(names)))),
        "the members " + names + " are not those of privacy.members, each once and in order");
    require(
        members.rows.stream().map(CommitteeMember::getX25519).distinct().count() == size,
        "two members have one key");
    return members;
  }

  /** Checks an offered committee by founding it again. */
  public static Members checked(
      Committee offered, String run, JobSpec job, Digest jobDigest, SiteVerifier verifier)
      throws StatementException {
    Members right = found(run, job, jobDigest, offered.getMembersList(), verifier);
    Members said = read(offered.toByteString());
    require(
        said.threshold == right.threshold,
        "the committee's threshold is %d but must be %d"
            .formatted(said.threshold, right.threshold));
    require(
        said.rows.equals(right.rows),
        "the committee's rows are not what its members have announced");
    require(
        said.digest.equals(right.digest),
        "the committee is of another run, or of other bytes of the job");
    return right;
  }

  /** Reads a committee without checking it. */
  public static Members read(ByteString bytes) throws StatementException {
    try {
      Committee committee = Committee.parseFrom(bytes);
      CommitteeBody body = CommitteeBody.parseFrom(committee.getBody());
      return new Members(
          committee,
          Digest.sha256(COMMITTEE.concat(committee.getBody()).toByteArray()),
          body.getThreshold(),
          body.getMembersList());
    } catch (InvalidProtocolBufferException e) {
      throw new StatementException("the bytes are no committee", e);
    }
  }

  /** How many of so many members must agree and answer. */
  public static int threshold(int members, JobSpec job) {
    return hasOneSet(job) ? 2 : 2 * members / 3 + 1;
  }

  /**
   * How many of so many members a site must know to be real, so that invented ones alone open no
   * second sum.
   */
  public static int fewestTrusted(int members, JobSpec job) {
    return 2 * (members - threshold(members, job)) + 1;
  }

  /** Whether every set of a job is its three named members. */
  public static boolean hasOneSet(JobSpec job) {
    List<String> named = job.privacy().members();
    return named != null && named.size() == 3 && job.round().selectedSites() == 3;
  }

  /** Most bytes of a job's upload after its values, before its committee is known. */
  public static int mostTrailerBytes(JobSpec job) {
    if (!job.masksUpdates()) {
      return 0;
    }
    int members =
        job.privacy().members() == null
            ? PrivacyRules.MOST_MEMBERS
            : job.privacy().members().size();
    return trailerBytes(members, threshold(members, job));
  }

  private static int trailerBytes(int members, int threshold) {
    return MaskedRound.NONCE_BYTES + Ring.PACKED_BYTES * (members - threshold + 1);
  }

  /** Bytes of an upload after its values. */
  public int trailerBytes() {
    return trailerBytes(rows.size(), threshold);
  }

  /** Members 1 to c. */
  public List<SiteName> names() {
    return rows.stream().map(row -> new SiteName(row.getSite())).toList();
  }

  /** A site's row, if it is a member. */
  public Optional<CommitteeMember> row(SiteName site) {
    return rows.stream().filter(row -> row.getSite().equals(site.value())).findFirst();
  }

  private static void require(boolean holds, String otherwise) throws StatementException {
    if (!holds) {
      throw new StatementException(otherwise);
    }
  }
}

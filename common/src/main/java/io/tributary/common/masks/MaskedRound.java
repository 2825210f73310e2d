package io.tributary.common.masks;

import com.google.protobuf.ByteString;
import io.tributary.common.algorithm.MaskFormat;
import io.tributary.common.privacy.SecretStream;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.v1.Contribution;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.ObjIntConsumer;
import java.util.random.RandomGenerator;

/**
 * All that a round's masks depend on, and what sites compute from it. Who is shown another model,
 * job or committee makes pads that fit nobody's.
 *
 * @param run its id
 * @param round from 1
 * @param base SHA-256 of the weights that sites train on
 * @param job SHA-256 of the job's JSON as it was offered
 * @param members of the run
 */
public record MaskedRound(String run, int round, Digest base, Digest job, Members members) {
  /** Of an upload's nonce. */
  public static final int NONCE_BYTES = 16;

  /** Low bits of a masked value, which are not sent. */
  static final int DROPPED_BITS = 10;

  private ByteString text(String purpose, ByteString... parts) {
    return ByteString.copyFromUtf8("tributary " + purpose + " v1\0" + run + "\0")
        .concat(ByteString.copyFrom(List.of(parts)));
  }

  private ByteString number() {
    return ByteString.copyFrom(ByteBuffer.allocate(Integer.BYTES).putInt(round).flip());
  }

  private ByteString bound(String purpose, ByteString keys) {
    return text(purpose, number(), base.toProto(), job.toProto(), members.digest().toProto(), keys);
  }

  /** What a site's upload offer says, so that a mistake shows before the sum is spoilt. */
  public Digest context(ByteString siteKey) {
    return Digest.sha256(bound("mask context", siteKey).toByteArray());
  }

  /** What members sign. */
  public ByteString set(List<Contribution> contributions) {
    return text(
        "opened set",
        number(),
        base.toProto(),
        members.digest().toProto(),
        ByteString.copyFrom(
            contributions.stream()
                .map(each ->
                    each.getSiteKey().concat(each.getNonce()).concat(each.getUpdateDigest()))
                .toList()));
  }

  /** Stream j gives the public polynomial of the values from 2048 j on. */
  SecretStream polynomials() {
    return new SecretStream(
        Digest.sha256(text("mask ring", members.digest().toProto(), number()).toByteArray())
            .bytes());
  }

  /** The pad of a site's upload with a member; the key is that of either. */
  long[] pad(MaskKey own, ByteString site, ByteString member, ByteString nonce) {
    byte[] seed =
        own.derive(
            own.publicKey().equals(site) ? member : site,
            nonce,
            bound("mask pad", site.concat(member)));
    SecretStream words = new SecretStream(seed);
    Arrays.fill(seed, (byte) 0);
    return Ring.residues(words, new long[Ring.N]);
  }

  /** A member's answer: the sum of its pads over a set. */
  public ByteString answer(MaskKey member, List<Contribution> contributions) {
    long[] sum = new long[Ring.N];
    for (Contribution each : contributions) {
      long[] pad = pad(member, each.getSiteKey(), member.publicKey(), each.getNonce());
      Ring.add(sum, pad, 1);
      Arrays.fill(pad, 0);
    }
    return Ring.pack(sum);
  }

  /**
   * Writes an upload: masked values, nonce, corrections. Every call draws its own seed: two uploads
   * with one would give their difference away.
   */
  public void mask(
      MaskKey site,
      MaskFormat format,
      LongSupplier counted,
      int values,
      RandomGenerator secrets,
      OutputStream out)
      throws IOException {
    byte[] seed = new byte[SecretStream.KEY_BYTES];
    byte[] nonce = new byte[NONCE_BYTES];
    secrets.nextBytes(seed);
    secrets.nextBytes(nonce);
    SecretStream small = new SecretStream(seed);
    Arrays.fill(seed, (byte) 0);
    long[] key = new long[Ring.N];
    Arrays.setAll(key, i -> Ring.small(small));
    long[] prepared = Ring.prepare(key);
    SecretStream polynomials = polynomials();
    int gapBits = format.gapBits();
    Map<Integer, long[]> shares = new HashMap<>(Map.of(0, key));
    try {
      write(
          values,
          (block, at) -> {
            Ring.multiply(Ring.residues(polynomials.at(at / Ring.N), block), prepared);
            SecretStream errors = small.at(1L + at / Ring.N);
            for (int i = 0; i < Math.min(Ring.N, values - at); i++) {
              long masked =
                  Ring.reduce(block[i] + Ring.small(errors) + (counted.getAsLong() << gapBits));
              block[i] = (masked + (1 << (DROPPED_BITS - 1))) >> DROPPED_BITS;
            }
          },
          out);
      out.write(nonce);
      for (int x = 1; x <= members.rows().size(); x++) {
        long[] pad =
            pad(
                site,
                site.publicKey(),
                members.rows().get(x - 1).getX25519(),
                ByteString.copyFrom(nonce));
        if (x < members.threshold()) {
          shares.put(x, pad);
        } else {
          long[] correction = Ring.interpolate(shares, x);
          Ring.add(correction, pad, -1);
          Arrays.fill(pad, 0);
          Ring.pack(correction).writeTo(out);
        }
      }
    } finally {
      Arrays.fill(prepared, 0);
      shares.values().forEach(secret -> Arrays.fill(secret, 0));
    }
  }

  /**
   * Writes the numbers themselves, for an analysis without masks and a simulation that leaves them
   * out.
   */
  public static void leaveOut(LongSupplier counted, int values, OutputStream out)
      throws IOException {
    write(
        values,
        (block, at) -> {
          for (int i = 0; i < Math.min(Ring.N, values - at); i++) {
            block[i] = counted.getAsLong();
          }
        },
        out);
  }

  private static void write(int values, ObjIntConsumer<long[]> fill, OutputStream out)
      throws IOException {
    long[] block = new long[Ring.N];
    ByteBuffer bytes =
        ByteBuffer.allocate(Ring.N * MaskFormat.VALUE_BYTES + Long.BYTES)
            .order(ByteOrder.LITTLE_ENDIAN);
    try {
      for (long at = 0; at < values; at += Ring.N) {
        int length = (int) Math.min(Ring.N, values - at);
        fill.accept(block, (int) at);
        for (int i = 0; i < length; i++) {
          bytes.putLong(i * MaskFormat.VALUE_BYTES, block[i]);
        }
        out.write(bytes.array(), 0, length * MaskFormat.VALUE_BYTES);
      }
    } finally {
      Arrays.fill(block, 0);
    }
  }
}

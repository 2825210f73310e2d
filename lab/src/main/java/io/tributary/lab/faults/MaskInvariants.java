package io.tributary.lab.faults;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.tributary.client.ports.ClientPorts;
import io.tributary.common.masks.MaskedRound;
import io.tributary.common.masks.SiteVerifier;
import io.tributary.common.store.FloatFile;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireConnection;
import io.tributary.common.wire.WireListener;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.OpenAnswer;
import io.tributary.common.wire.v1.OpenRequest;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.coordinator.job.JobMasks;
import io.tributary.lab.faults.Violation.Promise;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * What must hold of a masked job. It stands in for the sites' certificates, so it sees every
 * signature, and it lies to members now and then.
 */
final class MaskInvariants implements SiteVerifier {
  private static final ByteString SET = ByteString.copyFromUtf8("tributary opened set v1\0");

  /** Lies carry this attempt, so the real coordinator ignores their answers. */
  private static final int LIARS_ATTEMPT = 999;

  private final Simulation world;
  private final Map<String, ByteString> sets = new HashMap<>(); // by member and round
  private final Map<ByteString, Set<SiteName>> signers = new HashMap<>();
  private final Set<Long> plain = new HashSet<>(); // any 8 bytes from where a value begins
  private final BitSet plainEnds = new BitSet(); // their last 20 bits: most bytes need no look-up

  MaskInvariants(Simulation world) {
    this.world = world;
  }

  ClientPorts.Masks ports(SimulatedClient client, Path home) {
    ByteString key = ByteString.copyFromUtf8(client.site.value());
    return new ClientPorts.Masks(
        home.resolve("masks"),
        text -> {
          if (text.startsWith(SET)) {
            ByteString set = Digest.sha256(text.toByteArray()).toProto();
            signers.computeIfAbsent(set, any -> new HashSet<>()).add(client.site);
            vouched(
                client,
                text.substring(SET.size() + run().length() + 1).asReadOnlyByteBuffer().getInt(),
                set);
          }
          return SignedStatement.newBuilder()
              .setCertificate(key)
              .setSignature(Digest.sha256(key.concat(text).toByteArray()).toProto())
              .build();
        },
        this,
        new SplittableRandom(world.events.random().nextLong()));
  }

  @Override
  public ByteString certifiedKey(ByteString chain, SiteName site, Instant at) {
    return chain;
  }

  @Override
  public boolean holds(ByteString key, ByteString text, ByteString signature) {
    return Digest.sha256(key.concat(text).toByteArray()).toProto().equals(signature);
  }

  private String run() {
    return world.rows.jobs().get(0).runId();
  }

  private void vouched(SimulatedClient member, int round, ByteString set) {
    require(
        sets.computeIfAbsent(member + " " + round, any -> set).equals(set),
        Promise.ONE_SET,
        member + " vouches for two sets of round " + round);
    require(
        new String(
                member.disk.durableContent("/home/masks/" + run()).orElse(new byte[0]),
                StandardCharsets.ISO_8859_1)
            .contains(set.toString(StandardCharsets.ISO_8859_1)),
        Promise.SET_IS_DURABLE,
        member + " could forget the set of round " + round);
  }

  /** A site sends a message. */
  void said(SimulatedClient site, Envelope message) {
    scan(message.toByteArray(), "a message");
    OpenAnswer answer = message.getOpenAnswer();
    require(
        !answer.getForGood() || answer.getKey().getAttempt() == LIARS_ATTEMPT,
        Promise.ROUND_ENDS,
        site + " refuses an honest coordinator for good");
    if (!answer.getPads().isEmpty()) {
      vouched(site, answer.getKey().getRound(), answer.getSetDigest());
      require(
          signers.getOrDefault(answer.getSetDigest(), Set.of()).size()
              >= JobMasks.members(world.rows, world.rows.jobs().get(0)).orElseThrow().threshold(),
          Promise.SET_IS_AGREED,
          site + " answers for a set that too few have signed");
    }
  }

  /** An update was trained: neither its floats nor its whole numbers may be seen from now on. */
  void trained(SiteName site, int round, float[] delta) {
    ByteBuffer floats = FloatFile.bytes(delta);
    long[] counted = world.oracle(world.schedule.job()).counted(site, round, delta);
    for (int i = 0; i + 1 < delta.length; i++) {
      for (long bytes :
          new long[] {
            floats.order(ByteOrder.LITTLE_ENDIAN).getLong(Float.BYTES * i),
            (counted[i] & 0xFF_FFFF_FFFFL) | (counted[i + 1] << 40)
          }) {
        plain.add(bytes);
        plainEnds.set((int) bytes & 0xFFFFF);
      }
    }
  }

  void scan(byte[] bytes, Object where) {
    long window = 0;
    for (byte each : bytes) {
      window = (window >>> Byte.SIZE) | ((long) each << 56);
      if (plainEnds.get((int) window & 0xFFFFF) && plain.contains(window)) {
        world.report(new Violation(Promise.NOTHING_PLAIN, where + " holds values of an update"));
        return;
      }
    }
  }

  /**
   * Scans the chunks that a listener gets. Before a request it may get a lie: forged agreements, or
   * once it has signed another set.
   */
  WireListener watching(String host, WireListener real) {
    return new WireListener() {
      @Override
      public void opened(WireConnection connection) {
        real.opened(connection);
      }

      @Override
      public void control(WireConnection connection, Envelope message) {
        if (message.hasOpenRequest() && world.events.random().nextInt(4) == 0) {
          Envelope.Builder lie = message.toBuilder();
          OpenRequest.Builder request = lie.getOpenRequestBuilder().clearAgreed();
          if (sets.containsKey(
              host + " " + request.getKeyBuilder().setAttempt(LIARS_ATTEMPT).getRound())) {
            request
                .getContributionsBuilder(0)
                .setNonce(ByteString.copyFrom(new byte[MaskedRound.NONCE_BYTES]));
          } else {
            request.addAllAgreed(request.getCommittee().getMembersList());
          }
          real.control(connection, lie.build());
        }
        real.control(connection, message);
      }

      @Override
      public void chunk(WireConnection connection, TaskId task, int index, ByteBuf data) {
        scan(ByteBufUtil.getBytes(data), "a chunk");
        real.chunk(connection, task, index, data);
      }

      @Override
      public void closed(WireConnection connection, String reason) {
        real.closed(connection, reason);
      }
    };
  }

  private void require(boolean holds, Promise promise, String otherwise) {
    if (!holds) {
      world.report(new Violation(promise, otherwise));
    }
  }
}

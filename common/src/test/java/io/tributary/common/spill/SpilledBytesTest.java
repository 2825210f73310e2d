package io.tributary.common.spill;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class SpilledBytesTest {
  @Property(tries = 4, seed = "99")
  void itHoldsWhatAnArrayWouldAlsoAfterBytesAreTakenBack(@ForAll long seed) {
    Random random = new Random(seed);
    SpilledBytes spilled = new SpilledBytes();
    ByteBuffer plain = ByteBuffer.allocate(13 << 20);
    while (plain.position() < 10 << 20) {
      byte[] piece = new byte[1 + random.nextInt(2 << 20)];
      random.nextBytes(piece);
      spilled.append(ByteBuffer.wrap(piece));
      plain.put(piece).position(plain.position() - random.nextInt(piece.length));
      spilled.truncate(plain.position());
    }

    assertThat(spilled.size()).isEqualTo(plain.position());
    assertThat(Arrays.mismatch(spilled.read(0, spilled.size()), plain.array()))
        .isEqualTo(plain.position());
    for (int at : random.ints(200, 0, plain.position() - 4).toArray()) {
      assertThat(spilled.get(at)).isEqualTo(plain.get(at));
      assertThat(spilled.getInt(at & -4)).isEqualTo(plain.getInt(at & -4));
    }
  }
}

package io.tributary.coordinator.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Digest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** See {@link SpoolEncryptionTest} for the keys at work. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "a wrapping key needs POSIX permissions")
class RoundKeysTest {
  @TempDir private Path directory;

  @Test
  void aKeyThatAKilledProcessWasAboutToNameIsDestroyedWithItsRound() throws IOException {
    RoundKeys keys = new RoundKeys(directory, "job.00000001", SpoolEncryption.NONE);
    Path unnamed = Files.write(directory.resolve("3.key.1234.tmp"), new byte[72]);
    Path other = Files.write(directory.resolve("4.key.5678.tmp"), new byte[72]);

    assertThat(keys.rounds()).isEmpty();
    assertThat(keys.unnamedRounds()).containsExactly(3, 4);
    keys.destroy(3);

    assertThat(unnamed).doesNotExist();
    assertThat(other).exists();
    assertThat(keys.unnamedRounds()).containsExactly(4);
  }

  @Test
  void derivesKeysAsTheStandardSaysSoThatSpoolsOfEveryVersionStayReadable() {
    byte[] secret = new byte[22];
    Arrays.fill(secret, (byte) 0x0b);
    assertThat(RoundKeys.derived(secret, "")) // test case 3 of RFC 5869
        .isEqualTo(
            HexFormat.of()
                .parseHex("8da4e775a563c18f715f802a063c5a31b8a11f5c5ee1879ec3454e5f3c738d2d"));
  }

  /** Key file and spool bytes are those of release b11c14c, under a wrapping key of zeros. */
  @Test
  void whatTheFirstReleaseEncipheredIsRead(@TempDir Path keys) throws IOException {
    Path wrapping = keys.resolve("wrapping");
    DurableFiles.writeOwnerOnly(wrapping, new byte[SpoolEncryption.WRAPPING_KEY_BYTES]);
    Files.write(
        keys.resolve("3.key"),
        HexFormat.of()
            .parseHex(
                "54534b01c37a38059319af3ff8b71a3a63ed2e6a91e1a1f4510e3cf235d44a69"
                    + "3bae5dd98fed53786957ba7bed51a8c7f501c764893c82866607a880380b8bb8"));
    byte[] spooled = HexFormat.of().parseHex("560294f0221552ef2b6e33602dc64f90d47d");
    new RoundKeys(keys, "job-1", SpoolEncryption.withWrappingKey(wrapping, new SecureRandom()))
        .forReading(3, 2, new SiteName("north"), Digest.fromHex("ab".repeat(32)))
        .apply(1000, ByteBuffer.wrap(spooled));
    assertThat(spooled).asString(StandardCharsets.US_ASCII).isEqualTo("an update of north");
  }
}

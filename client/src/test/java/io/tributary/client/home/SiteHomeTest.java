package io.tributary.client.home;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.tributary.common.config.UserErrorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

final class SiteHomeTest {
  @TempDir private Path directory;

  @Test
  void keepsEverythingButUnfinishedModels() throws Exception {
    SiteHome home = SiteHome.open(directory.resolve("home"));
    Path receipt = Files.writeString(home.receipts().resolve("1.receipt"), "kept");
    Path log = Files.writeString(home.log().resolve("run.tlog"), "kept");
    Path model = Files.writeString(home.models().resolve("0.model"), "kept");
    Path unfinished = Files.writeString(home.models().resolve("0.model.x.tmp"), "unfinished");

    SiteHome.open(directory.resolve("home"));

    assertThat(unfinished).doesNotExist();
    assertThat(model).exists();
    assertThat(receipt).exists();
    assertThat(log).exists();
  }

  @Test
  void aHomeOfAnEarlierLayoutGetsTodaysAndKeepsWhatIsThere() throws Exception {
    Path receipt = SiteHome.open(directory).receipts().resolve("1.receipt");
    Files.writeString(receipt, "kept");
    for (int layout = 2; layout <= 7; layout++) {
      Files.writeString(directory.resolve("layout"), "tributary-site-" + layout + "\n");

      SiteHome.open(directory);

      assertThat(directory.resolve("layout")).hasContent("tributary-site-8");
      assertThat(receipt).hasContent("kept");
    }
  }

  @Test
  void refusesAHomeOfAnotherLayoutAndTouchesNothingInIt() throws Exception {
    Files.writeString(directory.resolve("layout"), "tributary-site-1\n");

    assertThatThrownBy(() -> SiteHome.open(directory))
        .isInstanceOfSatisfying(
            UserErrorException.class,
            e -> assertThat(e.kind()).isEqualTo(UserErrorException.Kind.REFUSED))
        .hasMessageContaining("has layout tributary-site-1 but this program writes")
        .hasMessageContaining("choose another directory");
    try (var left = Files.list(directory)) {
      assertThat(left).containsExactly(directory.resolve("layout"));
    }
  }

  @Test
  void saysThatADamagedLayoutMayBeDeletedAndKeepsWhatIsThere() throws Exception {
    Path receipt = SiteHome.open(directory).receipts().resolve("1.receipt");
    Files.writeString(receipt, "kept");
    Path layout = directory.resolve("layout");
    byte[] damaged = Files.readAllBytes(layout);
    damaged[3] ^= (byte) 0x80;
    Files.write(layout, damaged);

    assertThatThrownBy(() -> SiteHome.open(directory))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContainingAll(layout + " is damaged", "delete this one file and start again")
        .hasMessageNotContaining("choose another");
    Files.delete(layout);
    SiteHome.open(directory);
    assertThat(receipt).hasContent("kept");
  }

  @Test
  void hasAnIdOfItsOwnThatStaysAlsoWhenAnOlderVersionMadeIt() {
    Random random = new Random(5);
    Path home = directory.resolve("home");
    SiteHome.open(home); // as older versions left it: without an id
    ByteString id = SiteHome.id(home, random);

    assertThat(id.size()).isEqualTo(16);
    assertThat(SiteHome.id(home, random)).isEqualTo(id);
    SiteHome.open(directory.resolve("other"));
    assertThat(SiteHome.id(directory.resolve("other"), random)).isNotEqualTo(id);
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs POSIX permissions")
  void keepsItsFilesToTheOwner() throws Exception {
    SiteHome home = SiteHome.open(directory.resolve("home"));
    for (Path kept : new Path[] {home.outbox(), home.receipts(), home.log(), home.models()}) {
      assertThat(Files.getPosixFilePermissions(kept))
          .isEqualTo(PosixFilePermissions.fromString("rwx------"));
    }
  }
}

package io.tributary.training.pretrained;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.training.pretrained.formats.SourceFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class BaseCopiesTest {
  @TempDir Path directory;
  private Path model;

  @BeforeEach
  void write() throws IOException {
    model = TinyCheckpoints.write("gpt2", directory.resolve("model"));
    // This makes it a base of its own, which no other test has in the cache.
    Files.writeString(model.resolve("chat_template.jinja"), directory.toString());
  }

  private BaseModel imported() {
    return BaseImport.of(model, "model", null, null).model().base();
  }

  /** Files have no stamp just after a change. */
  private String stamp() {
    Optional<String> stamp = Optional.empty();
    while (stamp.isEmpty()) {
      stamp = SourceFiles.in(model).stamp();
    }
    return stamp.get();
  }

  private static void flipABit(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length - 4] ^= 1;
    Files.write(file, bytes);
  }

  @Test
  void aChangeThatKeepsLengthAndDateChangesTheStamp() throws IOException {
    String before = stamp();
    assertThat(stamp()).isEqualTo(before);
    Path weights = model.resolve("model.safetensors");
    FileTime date = Files.getLastModifiedTime(weights);
    flipABit(weights);
    Files.setLastModifiedTime(weights, date);
    assertThat(stamp()).isNotEqualTo(before);
  }

  @Test
  void theCachedFileHasTheDigestAndLengthOfTheJobAndIsMendedWhenItIsDamaged() throws IOException {
    BaseModel base = imported();
    Path cached = base.in(BaseFiles.cache());
    byte[] sound = Files.readAllBytes(cached);
    assertThat(cached).hasDigest("SHA-256", base.digest()).hasSize(base.bytes());
    flipABit(cached);
    Files.setLastModifiedTime(cached, FileTime.fromMillis(1_000));
    assertThat(imported()).isEqualTo(base);
    assertThat(cached).hasBinaryContent(sound);
  }

  @Test
  void aDamagedCopyIsNotTakenForALinkToAVerifiedFile() throws IOException {
    BaseModel base = imported();
    Path cached = base.in(BaseFiles.cache());
    Path copy = Files.copy(cached, base.in(directory));
    flipABit(copy);
    Files.setLastModifiedTime(copy, Files.getLastModifiedTime(cached));
    assertThat(BaseFiles.holds(copy, base)).isFalse();
  }
}

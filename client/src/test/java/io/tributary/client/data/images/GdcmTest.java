package io.tributary.client.data.images;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** How the program is run, with scripts in its place. {@code DicomOracleTest} runs the real one. */
@Tag("slow")
@EnabledOnOs(value = OS.LINUX, disabledReason = "the scripts need Linux's tools")
class GdcmTest {
  private static final Codestream FRAME =
      new Codestream(TransferSyntax.JPEG_2000, ByteBuffer.allocate(9), 3, 1, 1, 16, true);

  @TempDir Path directory;

  /** The script notes its process, its directory and that directory's mode. */
  private Gdcm running(String script, Duration limit) throws IOException {
    Path program =
        Files.writeString(
            directory.resolve("gdcmconv"),
            "#!/bin/sh\n{ echo $$; dirname \"$2\"; stat -c %%a .; } >> '%s/seen'\n%s\n"
                .formatted(directory, script));
    Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
    return new Gdcm(directory + File.pathSeparator + System.getenv("PATH"), limit);
  }

  private void assertOneRunThatLeftNothing() throws IOException {
    List<String> seen = Files.readAllLines(directory.resolve("seen"));
    assertThat(seen).hasSize(3).endsWith("700");
    assertThat(ProcessHandle.of(Long.parseLong(seen.get(0)))).isEmpty();
    assertThat(Path.of(seen.get(1))).doesNotExist();
  }

  @Test
  void shouldNameThePackageWhereTheProgramIsMissing() {
    assertThatIOException()
        .isThrownBy(() -> new Gdcm(directory.toString(), Duration.ZERO).decode(FRAME))
        .withMessageContainingAll("JPEG 2000", "gdcmconv", "libgdcm-tools");
  }

  @Test
  void shouldDecodeAFrameOnceInAPrivateDirectory() throws IOException {
    Path answer = Files.write(directory.resolve("answer"), ImagesTest.dicom(new byte[0], 7, 8, 9));
    Gdcm gdcm = running("cp '" + answer + "' \"$3\"", Duration.ofMinutes(1));
    assertThat(gdcm.decode(FRAME).getShort(2)).isEqualTo((short) 8);
    assertThat(gdcm.decode(FRAME).getShort(4)).isEqualTo((short) 9);
    assertOneRunThatLeftNothing();
  }

  @Test
  void shouldEndAProgramThatHangs() throws IOException {
    Gdcm gdcm = running("exec tail -f /dev/null", Duration.ofSeconds(2));
    assertThatIOException().isThrownBy(() -> gdcm.decode(FRAME)).withMessageContaining("2 s");
    assertOneRunThatLeftNothing();
  }

  @Test
  void shouldRefuseMoreOutputThanTheFrameHas() throws IOException {
    Path answer = Files.write(directory.resolve("answer"), ImagesTest.dicom(new byte[0], 7, 8, 9));
    Gdcm gdcm =
        running("cat '" + answer + "' /dev/zero | head -c 999999 > \"$3\"", Duration.ofMinutes(1));
    assertThatIOException()
        .isThrownBy(() -> gdcm.decode(FRAME))
        .withMessage("GDCM cannot decode its JPEG 2000 data");
    assertOneRunThatLeftNothing();
  }
}

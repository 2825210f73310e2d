package io.tributary.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tributary.client.data.images.Images;
import io.tributary.client.data.images.Pixels;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** JPEG 2000 and JPEG-LS through the real GDCM, against pydicom. */
@Tag("slow")
@Timeout(300)
class DicomOracleTest {
  @TempDir static Path directory;

  @BeforeAll
  static void writeFiles() throws IOException, InterruptedException {
    assumeTrue(
        Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
            .anyMatch(folder -> new File(folder, "gdcmconv").canExecute()),
        "no gdcmconv (libgdcm-tools) on the PATH");
    Process oracle =
        new ProcessBuilder(
                TrainersIT.python("pydicom, PIL, numpy"),
                "src/test/python/compressed_dicom.py",
                directory.toString())
            .redirectErrorStream(true)
            .start();
    String said = new String(oracle.getInputStream().readAllBytes(), UTF_8);
    assertThat(oracle.waitFor()).as("%s", said).isZero();
  }

  private static List<Path> files(String folder) throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve(folder))) {
      return files.sorted().toList();
    }
  }

  @Test
  void shouldShowEveryFrameAsPydicomDoes() throws IOException {
    assertThat(files("good")).hasSize(13);
    for (Path file : files("good")) {
      FloatBuffer theirs =
          ByteBuffer.wrap(Files.readAllBytes(directory.resolve(file.getFileName())))
              .order(ByteOrder.LITTLE_ENDIAN)
              .asFloatBuffer();
      List<Pixels> frames = new ArrayList<>();
      Images.read(file, (frame, number) -> frames.add(frame));
      double largest = 0;
      for (Pixels frame : frames) {
        for (int i = 0; i < frame.width() * frame.height() * frame.channels(); i++) {
          double ours = Math.max(0, Math.min(1, frame.values().applyAsDouble(i)));
          largest = Math.max(largest, Math.abs(ours - theirs.get()));
        }
      }
      // pydicom rounds the RGB that it computes from YCbCr to 8 bits.
      double allowed = file.getFileName().toString().startsWith("ybr") ? 0.51 / 255 : 1e-5;
      assertThat(largest).as("%s", file).isLessThan(allowed);
      assertThat(theirs.remaining()).as("%s", file).isZero();
    }
  }

  @Test
  void shouldRefuseACutFrameAndDecodeNoOtherThanTheWantedOne() throws IOException {
    assertThat(files("cut")).hasSize(4);
    for (Path file : files("cut")) {
      byte[] bytes = Images.bytes(file);
      assertThat(Images.frame(bytes, 1).width()).isEqualTo(41);
      assertThatIOException().as("%s", file).isThrownBy(() -> Images.frame(bytes, 2));
    }
  }
}

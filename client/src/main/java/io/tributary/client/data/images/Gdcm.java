package io.tributary.client.data.images;

import static io.tributary.client.data.images.ImageLimits.require;

import io.tributary.client.data.files.ImageFiles;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.store.Sha256;
import io.tributary.common.time.Durations;
import java.io.File;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.ref.SoftReference;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Decodes JPEG 2000 and JPEG-LS with the program {@code gdcmconv}, because Java has no maintained
 * decoder of them under a free licence.
 *
 * <p>The program needs files. It gets one frame in a DICOM file of our making, which has no tag of
 * the original, in a temporary directory that only this user can open.
 */
final class Gdcm {
  static final Gdcm INSTALLED =
      new Gdcm(Objects.toString(System.getenv("PATH"), ""), Duration.ofMinutes(2));

  private static final int MAX_HEADER_BYTES = 1 << 16;
  private static final String SECONDARY_CAPTURE = "1.2.840.10008.5.1.4.1.1.7";

  private final String searchPath;
  private final Duration timeLimit;

  /** Training reads a frame in every pass, so the first ones stay, by their stream's digest. */
  private final Map<ByteBuffer, SoftReference<ByteBuffer>> kept = new ConcurrentHashMap<>();

  private final AtomicLong roomBytes = new AtomicLong(Runtime.getRuntime().maxMemory() / 8);

  Gdcm(String searchPath, Duration timeLimit) {
    this.searchPath = searchPath;
    this.timeLimit = timeLimit;
  }

  /** The program, or an error that says what to install. */
  Path program(TransferSyntax syntax) throws IOException {
    return find("gdcmconv")
        .or(() -> find("gdcmconv.exe"))
        .orElseThrow(() ->
            new IOException(
                "%s needs GDCM's gdcmconv on the PATH; install the package libgdcm-tools"
                    .formatted(name(syntax))));
  }

  /**
   * The frame's values, each in {@link Codestream#allocated} bits. JPEG 2000's own colour transform
   * is undone, and no other is applied.
   */
  ByteBuffer decode(Codestream frame) throws IOException {
    byte[] file = asDicom(frame);
    ByteBuffer key = ByteBuffer.wrap(Sha256.begin().digest(file));
    SoftReference<ByteBuffer> known = kept.get(key);
    ByteBuffer values = known == null ? null : known.get();
    if (values == null) {
      values = convert(file, frame);
      // A frame also costs its entry and the header that came with it.
      if (known != null || roomBytes.addAndGet(-values.limit() - 1024L) >= 0) {
        kept.put(key, new SoftReference<>(values));
      }
    }
    return values;
  }

  private ByteBuffer convert(byte[] file, Codestream frame) throws IOException {
    long size = (long) frame.values() * frame.allocated() / 8;
    String failure = "GDCM cannot decode its " + name(frame.syntax()) + " data";
    try (ScratchDirectory scratch = ScratchDirectory.create("frame")) {
      Path in = Files.write(scratch.path().resolve("in.dcm"), file);
      Path out = scratch.path().resolve("out.dcm");
      List<String> command = new ArrayList<>(bounds(size));
      command.addAll(
          List.of(program(frame.syntax()).toString(), "--raw", in.toString(), out.toString()));
      require(
          run(command, scratch) == 0
              && Files.exists(out)
              && Files.size(out) <= size + MAX_HEADER_BYTES,
          failure);
      DicomItem decoded = DicomParser.parse(Files.readAllBytes(out));
      ByteBuffer values = decoded.bytes(DicomTag.PIXELS);
      require(values.limit() == size + size % 2 && decoded.whole(DicomTag.PLANAR) == 0, failure);
      return values;
    }
  }

  /** On Linux, bounds the program's output and memory. A core dump would hold the pixels. */
  private List<String> bounds(long decodedBytes) {
    return find("prlimit")
        .map(prlimit ->
            List.of(
                prlimit.toString(),
                "--core=0",
                "--fsize=" + (decodedBytes + MAX_HEADER_BYTES),
                "--data=" + ((1L << 30) + 16 * decodedBytes),
                "--"))
        .orElse(List.of());
  }

  private int run(List<String> command, ScratchDirectory scratch) throws IOException {
    Process process =
        new ProcessBuilder(command)
            .directory(scratch.path().toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    Runnable end = () -> process.destroyForcibly().onExit().join();
    scratch.endFirst(end);
    try {
      require(
          process.waitFor(timeLimit.toMillis(), TimeUnit.MILLISECONDS),
          "GDCM has not decoded a frame of it within " + Durations.of(timeLimit));
      return process.exitValue();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("its decoding was stopped");
    } finally {
      end.run();
    }
  }

  private Optional<Path> find(String program) {
    for (String directory : searchPath.split(File.pathSeparator, -1)) {
      File file = new File(directory, program);
      // A relative entry could name a file among the data.
      if (file.isAbsolute() && file.isFile() && file.canExecute()) {
        return Optional.of(file.toPath());
      }
    }
    return Optional.empty();
  }

  private static String name(TransferSyntax syntax) {
    return syntax == TransferSyntax.JPEG_LS ? "JPEG-LS" : "JPEG 2000";
  }

  /** Describes the stream exactly, and calls all colours RGB, so that GDCM converts nothing. */
  private static byte[] asDicom(Codestream frame) {
    int length = frame.bytes().limit();
    ByteBuffer file = ByteBuffer.allocate(length + 512).order(ByteOrder.LITTLE_ENDIAN);
    file.position(ImageFiles.DICOM_HEAD_BYTES - 4).put(ascii("DICM"));
    String syntax = frame.syntax() == TransferSyntax.JPEG_LS ? "81" : "91";
    text(file, 0x00020010, "UI", "1.2.840.10008.1.2.4." + syntax);
    text(file, 0x00080016, "UI", SECONDARY_CAPTURE + "\0");
    text(file, 0x00080018, "UI", "2.25.1");
    number(file, 0x00280002, frame.channels());
    text(file, 0x00280004, "CS", frame.channels() == 1 ? "MONOCHROME2 " : "RGB ");
    number(file, 0x00280006, 0);
    number(file, 0x00280010, frame.height());
    number(file, 0x00280011, frame.width());
    number(file, 0x00280100, frame.allocated());
    number(file, 0x00280101, frame.precision());
    number(file, 0x00280102, frame.precision() - 1);
    number(file, 0x00280103, frame.signed() ? 1 : 0);
    tag(file, 0x7fe00010).put(ascii("OB\0\0")).putInt(DicomParser.UNDEFINED);
    tag(file, DicomParser.ITEM).putInt(0); // no table of offsets
    tag(file, DicomParser.ITEM).putInt(length + length % 2);
    file.put(frame.bytes().slice()).put(new byte[length % 2]);
    tag(file, DicomParser.SEQUENCE_END).putInt(0);
    return Arrays.copyOf(file.array(), file.position());
  }

  private static void text(ByteBuffer file, int tag, String kind, String text) {
    tag(file, tag).put(ascii(kind)).putShort((short) text.length()).put(ascii(text));
  }

  private static void number(ByteBuffer file, int tag, int number) {
    tag(file, tag).put(ascii("US")).putShort((short) 2).putShort((short) number);
  }

  private static ByteBuffer tag(ByteBuffer file, int tag) {
    return file.putShort((short) (tag >> 16)).putShort((short) tag);
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }
}

package io.tributary.training.pretrained.formats;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.config.UserErrorException;
import io.tributary.training.pretrained.Mutation;
import io.tributary.training.pretrained.SafetensorsWriter;
import io.tributary.training.pretrained.TorchWriter;
import io.tributary.training.pretrained.TorchWriter.Format;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AfterProperty;
import net.jqwik.api.lifecycle.BeforeProperty;

class TorchFileTest {
  private Path file;

  @BeforeProperty
  void create() throws IOException {
    file = Files.createTempFile("pytorch_model", ".bin");
  }

  @AfterProperty
  void delete() throws IOException {
    Files.delete(file);
  }

  private static float[] counting(int count) {
    float[] values = new float[count];
    for (int i = 0; i < count; i++) {
      values[i] = i;
    }
    return values;
  }

  private static byte[] latin(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  private static ByteBuffer little(int bytes) {
    return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  private static byte[] sample(Format format) {
    return new TorchWriter(format)
        .floats(counting(8))
        .tensor("transposed", 2, List.of(2L, 3L), List.of(1L, 2L))
        .tensor("shared", 7, List.of(), List.of())
        .tensor("empty", 0, List.of(0L, 3L), List.of(3L, 1L))
        .storage("Half", 3, new byte[] {1, 2, 3, 4, 5, 6})
        .tensor("half", 0, List.of(2L), List.of(2L))
        .storage("BFloat16", 1, new byte[] {7, 8})
        .tensor("brain", 0, List.of(1L), List.of(1L))
        .storage("Double", 2, little(16).putDouble(0.1).putDouble(-3).array())
        .tensor("double", 0, List.of(2L), List.of(1L))
        .storage("Long", 1, little(8).putLong(5).array())
        .tensor("position_ids", 0, List.of(1L, 2L), List.of(0L, 0L))
        .bytes();
  }

  private void assertRefused(byte[] bytes, String... words) throws IOException {
    Files.write(file, bytes);
    assertThatThrownBy(() -> WeightFormat.open(file).close())
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining(file.toString())
        .hasMessageContainingAll(words);
  }

  private void assertPickleRefused(String pickle, String... words) throws IOException {
    assertRefused(new TorchWriter(Format.ZIP).floats(1, 2).zip(latin(pickle)), words);
  }

  /** The digests of base models depend on these bytes. */
  @Property
  void everyFormatBecomesTheSameSafetensorsToTheByte(@ForAll Format format) throws IOException {
    String header =
        """
        {"__metadata__":{"format":"pt"},\
        "transposed":{"dtype":"F32","shape":[2,3],"data_offsets":[0,24]},\
        "shared":{"dtype":"F32","shape":[],"data_offsets":[24,28]},\
        "empty":{"dtype":"F32","shape":[0,3],"data_offsets":[28,28]},\
        "half":{"dtype":"F16","shape":[2],"data_offsets":[28,32]},\
        "brain":{"dtype":"BF16","shape":[1],"data_offsets":[32,34]},\
        "double":{"dtype":"F32","shape":[2],"data_offsets":[34,42]},\
        "position_ids":{"dtype":"I64","shape":[1,2],"data_offsets":[42,58]}}\
        """;
    ByteBuffer data = ByteBuffer.allocate(58).order(ByteOrder.LITTLE_ENDIAN);
    List.of(2, 4, 6, 3, 5, 7, 7).forEach(value -> data.putFloat(value.floatValue()));
    data.put(new byte[] {1, 2, 5, 6, 7, 8}).putFloat(0.1f).putFloat(-3).putLong(5).putLong(5);
    ByteArrayOutputStream converted = new ByteArrayOutputStream();
    try (TorchFile torch = TorchFile.open(Files.write(file, sample(format)))) {
      torch.writeTo(converted);
    }
    assertThat(converted.toByteArray()).isEqualTo(SafetensorsWriter.bytes(header, data.array()));
  }

  @Property(seed = "1", tries = 150)
  void anyRangeOfAViewHasTheValuesThatItsStridesName(@ForAll Format format, @ForAll long seed)
      throws IOException {
    Random random = new Random(seed);
    List<Long> shape = new ArrayList<>();
    List<Long> strides = new ArrayList<>();
    int offset = random.nextInt(9);
    List<Integer> places = List.of(offset);
    for (int axes = random.nextInt(5); axes > 0; axes--) {
      int size = 1 + random.nextInt(4);
      int stride = random.nextInt(random.nextBoolean() ? 5 : 900);
      shape.add((long) size);
      strides.add((long) stride);
      List<Integer> wider = new ArrayList<>();
      for (int place : places) {
        for (int i = 0; i < size; i++) {
          wider.add(place + i * stride);
        }
      }
      places = wider;
    }
    TorchWriter writer =
        new TorchWriter(format).floats(counting(places.get(places.size() - 1) + 1));
    Files.write(file, writer.tensor("t", offset, shape, strides).bytes());
    int first = random.nextInt(places.size());
    float[] found = new float[1 + random.nextInt(places.size() - first)];
    try (TensorFile tensors = WeightFormat.open(file)) {
      assertThat(tensors.shape("t")).contains(shape);
      tensors.readValues("t", first, found, found.length);
    }
    for (int i = 0; i < found.length; i++) {
      assertThat((int) found[i]).isEqualTo(places.get(first + i));
    }
  }

  @Example
  void aTransposedMatrixOfSeveralBlocksIsReadWhole() throws IOException {
    int rows = 1500;
    int columns = 701;
    TorchWriter writer = new TorchWriter(Format.LEGACY).floats(counting(rows * columns));
    writer.tensor("t", 0, List.of((long) rows, (long) columns), List.of(1L, (long) rows));
    float[] expected = new float[rows * columns];
    for (int i = 0; i < expected.length; i++) {
      int place = i / columns + i % columns * rows;
      expected[i] = (float) place;
    }
    float[] found = new float[expected.length];
    try (TensorFile tensors = WeightFormat.open(Files.write(file, writer.bytes()))) {
      tensors.readValues("t", 0, found, found.length);
    }
    assertThat(Arrays.mismatch(found, expected)).isEqualTo(-1);
  }

  @Property(seed = "2", tries = 1000)
  void aDamagedFileIsReadOrRefusedInBoundedMemory(@ForAll Format format, @ForAll long seed)
      throws IOException {
    WeightFormat.open(Files.write(file, sample(format))).close(); // Loading classes allocates too.
    Files.write(file, Mutation.of(sample(format), seed));
    long before = Mutation.allocatedBytes();
    try (TorchFile torch = TorchFile.open(file);
        TensorFile tensors = torch.tensors()) {
      assertThat(tensors.tensors()).hasSizeLessThan(9);
      assertThat(torch.writeTo(OutputStream.nullOutputStream())).isLessThan(2 << 20);
    } catch (UserErrorException refusal) {
      assertThat(refusal.getMessage()).startsWith(file + ": ").doesNotContain("\n", "null");
    }
    assertThat(Mutation.allocatedBytes() - before).isLessThan(8 << 20);
  }

  @Property(seed = "3", tries = 200)
  void aFileThatIsCutOffIsAlwaysRefused(@ForAll Format format, @ForAll long seed)
      throws IOException {
    byte[] whole = sample(format);
    assertRefused(
        Arrays.copyOf(whole, new Random(seed).nextInt(whole.length)), "fetch the file again");
  }

  @Property(seed = "4", tries = 500)
  void anyInstructionsGiveAnEmptyDictionaryOrOurOwnError(@ForAll long seed) throws IOException {
    String[] instructions =
        ("( ( ( ) ] } } t a e s u b R Q N K\1 U\1k q\0 h\0 \205 \206 \223 \224"
                + " ccollections\nOrderedDict\n ctorch._utils\n_rebuild_tensor_v2\n"
                + " (U\7storagectorch\nFloatStorage\nU\0010NK\2tQ")
            .split(" ", -1);
    Random random = new Random(seed);
    StringBuilder pickle = new StringBuilder("}q\0");
    random
        .ints(random.nextInt(12), 0, instructions.length)
        .forEach(i -> pickle.append(instructions[i]));
    Files.write(file, new TorchWriter(Format.ZIP).floats(1, 2).zip(latin(pickle + ".")));
    try (TensorFile tensors = WeightFormat.open(file)) {
      assertThat(tensors.tensors()).isEmpty();
    } catch (UserErrorException refusal) {
      assertThat(refusal.getMessage()).startsWith(file + ": ");
    }
  }

  @Example
  void whatIsNoTensorAndNoContainerIsRefusedByItsName() throws IOException {
    assertPickleRefused("cbuiltins\nprint\n)R.", "asks for builtins.print", "no code is run");
    assertPickleRefused("U\5torchU\4load\223)R.", "asks for torch.load");
    assertPickleRefused("(ifractions\nFraction\n.", "instruction 0x69 at byte 1");
    assertPickleRefused("ctorch\nFloatStorage\n)R.", "a call that makes no tensor");
    assertPickleRefused("}U\5epochK\3s.", "entry epoch is no tensor", "state_dict()");
    assertPickleRefused("]q\0h\0a.", "no dictionary of tensors");
    assertPickleRefused("}]Ns.", "neither a text nor a whole number");
    assertPickleRefused("}(U\1aNU\1aNu.", "a key is repeated");
  }

  @Example
  void nestingAndLengthsAreBounded() throws IOException {
    assertPickleRefused("(".repeat(33), "more than 32 deep");
    assertPickleRefused("N" + "\205".repeat(33) + ".", "more than 32 deep");
    assertPickleRefused("X\377\377\377\177", "a text has more than 65536 bytes");
    assertPickleRefused("c" + "a".repeat(300), "a name has more than 256 bytes");
    assertPickleRefused("N".repeat(Pickle.MAX_STEPS + 1), "more than 1000000 instructions");
  }

  @Example
  void aTensorStaysInsideItsStorageAndCannotGrowWithoutBound() throws IOException {
    TorchWriter writer = new TorchWriter(Format.ZIP).floats(1, 2);
    assertRefused(writer.tensor("t", 1, List.of(2L), List.of(1L)).bytes(), "beyond its storage");
    assertRefused(writer.tensor("t", 1, List.of(2L), List.of(-1L)).bytes(), "at least 0");
    assertRefused(writer.tensor("t", 0, List.of(1L << 40), List.of(0L)).bytes(), "16 times");
    assertRefused(
        writer.tensor("t", 0, List.of(5L), List.of(1L << 62)).bytes(), "larger than any file");
    writer.storage("Float", 3, new byte[8]).tensor("t", 0, List.of(3L), List.of(1L));
    assertRefused(writer.bytes(), "has 8 bytes but needs 12");
  }

  @Example
  void filesThatWouldBeMisreadAreToldWhatTheyAre() throws IOException {
    assertRefused(latin("version https://git-lfs.github.com/spec/v1\n"), "git lfs pull");
    String zip = new String(sample(Format.ZIP), StandardCharsets.ISO_8859_1);
    assertRefused(latin(zip.replace("little", "bigger")), "little-endian");
    ByteArrayOutputStream deflated = new ByteArrayOutputStream();
    try (ZipOutputStream out = new ZipOutputStream(deflated)) {
      out.putNextEntry(new ZipEntry("archive/data.pkl"));
      out.write(latin("}."));
    }
    assertRefused(deflated.toByteArray(), "archive/data.pkl is compressed");
  }
}

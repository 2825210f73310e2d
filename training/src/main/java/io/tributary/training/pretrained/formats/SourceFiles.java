package io.tributary.training.pretrained.formats;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.EmbeddedHistory;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Sha256;
import io.tributary.training.tokens.TokenizerFile;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The files of a Hugging Face model that are ever read: weights, JSON and the tokenizer's texts.
 * They lie in a directory, or packed in the one file of a base model:
 *
 * <pre>
 * "TRIBUTARY BASE 1\n", int32 count, count × (uint16 length, name, int64 bytes), then the contents
 * </pre>
 *
 * A model of images has {@code preprocessor_config.json} in place of a tokenizer, and the number 2.
 * Numbers are big-endian and files are in the order of their names, so that equal models have equal
 * digests. PyTorch's files are packed as the safetensors that a {@link TorchFile} shows, and an old
 * BERT's configuration with its {@code model_type}, so that every release reads the base model.
 */
public final class SourceFiles {
  public static final String CONFIG = "config.json";
  public static final String TOKENIZER = ModelDirectory.TOKENIZER_FILE;
  public static final String TOKENIZER_CONFIG = "tokenizer_config.json";

  public static final String PROCESSOR = "preprocessor_config.json";

  /** The name stays in a base model's file, and tells there that an adapter was merged. */
  public static final String MERGED_ADAPTER = "merged-adapter.safetensors";

  private static final String DENSE = "2_Dense/";
  private static final String DENSE_WEIGHTS = DENSE + WeightFormat.SAFETENSORS.whole();
  private static final List<String> SMALL =
      List.of(
          CONFIG,
          TOKENIZER,
          TOKENIZER_CONFIG,
          "special_tokens_map.json",
          "added_tokens.json",
          "vocab.txt",
          "vocab.json",
          "merges.txt",
          "generation_config.json",
          "chat_template.jinja",
          "modules.json",
          "sentence_bert_config.json",
          "config_sentence_transformers.json",
          "1_Pooling/config.json",
          DENSE + CONFIG,
          DENSE_WEIGHTS);
  private static final byte[] MAGIC = "TRIBUTARY BASE 1\n".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] MAGIC_OF_IMAGES =
      "TRIBUTARY BASE 2\n".getBytes(StandardCharsets.US_ASCII);
  private static final List<String> SMALL_OF_IMAGES = List.of(CONFIG, PROCESSOR);
  private static final int MAX_FILES = 512;
  private static final int COPY_BYTES = 256 << 10;

  /** More than the steps of a file system's clock, with and without fractions of a second. */
  private static final Duration FINE_TICK = Duration.ofMillis(50);

  private static final Duration COARSE_TICK = Duration.ofSeconds(3);

  /** A range of bytes in a file. */
  public record Slice(Path file, long start, long bytes) {}

  private final Path place;
  private final Map<String, Slice> slices = new TreeMap<>();

  /** The slices that are PyTorch's files, and are read as the safetensors of their name. */
  private final Set<String> converted = new TreeSet<>();

  private byte[] madeTokenizer; // where the source has only a vocabulary
  private byte[] changedConfig; // where the source's lacks its model_type, or has a history

  private SourceFiles(Path place) {
    this.place = place;
  }

  /** Those of a directory. Their lengths alone refuse a model that is too large. */
  public static SourceFiles in(Path directory) {
    SourceFiles files = ofAnySize(directory);
    files.requireSize(files.slices.values().stream().mapToLong(Slice::bytes).sum());
    return files;
  }

  private void requireSize(long bytes) {
    BaseModel.objectionToSize("the model in " + place, bytes)
        .ifPresent(why -> {
          throw UserErrorException.usage(why);
        });
  }

  public static SourceFiles ofAnySize(Path directory) {
    SourceFiles files = new SourceFiles(directory);
    files.add(CONFIG);
    if (files.json(CONFIG).has(EmbeddedHistory.KEY)) {
      files.changedConfig = EmbeddedHistory.removedFrom(files.read(CONFIG));
    }
    HuggingFaceConfig config = files.json(CONFIG);
    if (config.isCompleted()) {
      files.changedConfig = config.keys().toString().getBytes(StandardCharsets.UTF_8);
    }
    if (Modality.of(config) == Modality.IMAGES) {
      requireProcessor(directory);
      files.add(PROCESSOR);
    } else {
      SMALL.stream().filter(name -> Files.exists(directory.resolve(name))).forEach(files::add);
    }
    files.addWeights();
    return files;
  }

  /** Refuses a model of images that does not say how they are prepared. */
  public static void requireProcessor(Path directory) {
    if (!Files.exists(directory.resolve(PROCESSOR))) {
      throw Malformed.unsupported(
          directory.resolve(PROCESSOR),
          "it is missing, and says how the model's images are prepared: save the image processor there, by its save_pretrained");
    }
  }

  /** Whether they are those of a model of images, which has no tokenizer. */
  public boolean readsImages() {
    return has(PROCESSOR);
  }

  private List<String> knownSmall() {
    return readsImages() ? SMALL_OF_IMAGES : SMALL;
  }

  /** Only the small files that a directory has. */
  public static SourceFiles withoutWeights(Path directory) {
    SourceFiles files = new SourceFiles(directory);
    SMALL.stream().filter(name -> Files.exists(files.path(name))).forEach(files::add);
    return files;
  }

  /** Only the settings that lie beside a tokenizer. */
  public static SourceFiles beside(Path tokenizer) {
    SourceFiles files = new SourceFiles(tokenizer.resolveSibling(""));
    ModelDirectory.TOKENIZER_SETTINGS.stream()
        .filter(name -> Files.exists(files.path(name)))
        .forEach(files::add);
    return files;
  }

  private void add(String name) {
    slices.put(name, whole(name));
  }

  private Slice whole(String name) {
    Path file = place.resolve(name);
    if (!Files.isRegularFile(file)) {
      throw Malformed.file(file, "is not a file");
    }
    return new Slice(file, 0, file.toFile().length());
  }

  private void addWeights() {
    if (holds(WeightFormat.SAFETENSORS) || !holds(WeightFormat.PYTORCH)) {
      shards(WeightFormat.SAFETENSORS).forEach(this::add);
      return;
    }
    for (String shard : shards(WeightFormat.PYTORCH)) {
      addConverted(shard.replaceFirst("\\.bin$", WeightFormat.SAFETENSORS.suffix()), shard);
    }
    String dense = DENSE + WeightFormat.PYTORCH.whole();
    if (has(DENSE + CONFIG) && !has(DENSE_WEIGHTS) && Files.exists(path(dense))) {
      addConverted(DENSE_WEIGHTS, dense);
    }
  }

  private void addConverted(String name, String source) {
    slices.put(name, whole(source));
    converted.add(name);
  }

  private boolean holds(WeightFormat format) {
    return Files.exists(path(format.whole())) || Files.exists(path(format.index()));
  }

  private Set<String> shards(WeightFormat format) {
    if (Files.exists(path(format.whole())) || !Files.exists(path(format.index()))) {
      return Set.of(format.whole()); // which may then be reported as missing
    }
    HuggingFaceConfig index = HuggingFaceConfig.read(path(format.index()));
    Set<String> names = new TreeSet<>();
    index.group("weight_map").node().forEach(name -> names.add(name.asText()));
    if (names.isEmpty()
        || names.size() > MAX_FILES - SMALL.size()
        || !names.stream().allMatch(format::isShard)) {
      throw index.refused(
          "weight_map",
          "it must name 1 to %d files NAME%s beside it"
              .formatted(MAX_FILES - SMALL.size(), format.suffix()));
    }
    return Collections.unmodifiableSet(names);
  }

  /**
   * Those of a base model's file. Their names are checked, because an export writes files by them.
   */
  public static SourceFiles packedIn(Path file) {
    SourceFiles files = new SourceFiles(file);
    try (FileChannel channel = FileChannel.open(file)) {
      DataInputStream in = new DataInputStream(Channels.newInputStream(channel));
      byte[] magic = in.readNBytes(MAGIC.length);
      boolean images = Arrays.equals(magic, MAGIC_OF_IMAGES);
      int count = images || Arrays.equals(magic, MAGIC) ? in.readInt() : 0;
      if (count < 1 || count > MAX_FILES) {
        throw Malformed.unsupported(
            file,
            "it is no base model of format 1 or 2: use the version of tributary that made it");
      }
      Map<String, Long> sizes = new LinkedHashMap<>();
      for (int i = 0; i < count; i++) {
        sizes.put(in.readUTF(), in.readLong());
      }
      long at = channel.position();
      for (Map.Entry<String, Long> each : sizes.entrySet()) {
        if (!((images ? SMALL_OF_IMAGES : SMALL).contains(each.getKey())
                || WeightFormat.SAFETENSORS.isShard(each.getKey()))
            || each.getValue() < 0
            || each.getValue() > channel.size() - at) {
          throw Malformed.file(
              file, "its entry " + Malformed.shown(each.getKey()) + " is unknown or cut off");
        }
        files.slices.put(each.getKey(), new Slice(file, at, each.getValue()));
        at += each.getValue();
      }
      if (at != channel.size() || files.slices.size() == files.small().size()) {
        throw Malformed.file(file, "its entries do not add up to a model");
      }
    } catch (IOException e) {
      throw Malformed.file(file, "cannot be read (" + OneLine.of(e) + ")", e);
    }
    return files;
  }

  /**
   * Writes the file of a base model. That of a model of texts always has a {@code tokenizer.json}.
   */
  public void pack(OutputStream to) throws IOException {
    Map<String, Slice> all = packedSlices();
    to.write(header(all));
    for (Map.Entry<String, Slice> each : all.entrySet()) {
      if (isPackedFromMemory(each.getKey())) {
        to.write(read(each.getKey()));
      } else if (write(each.getKey(), to) != each.getValue().bytes()) {
        throw Malformed.file(each.getValue().file(), "it was changed while it was read");
      }
    }
  }

  private boolean isPackedFromMemory(String name) {
    return name.equals(TOKENIZER) || (name.equals(CONFIG) && changedConfig != null);
  }

  private long write(String name, OutputStream to) throws IOException {
    Path file = slices.get(name).file();
    if (!converted.contains(name)) {
      return copy(file, to);
    }
    try (TorchFile torch = TorchFile.open(file)) {
      return torch.writeTo(to);
    }
  }

  /** In larger pieces than {@link Files#copy}, which makes a system call for every 8 KiB. */
  private static long copy(Path file, OutputStream to) throws IOException {
    byte[] buffer = new byte[COPY_BYTES];
    long copied = 0;
    try (InputStream in = Files.newInputStream(file)) {
      for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
        to.write(buffer, 0, count);
        copied += count;
      }
    }
    return copied;
  }

  /** The length of what {@link #pack} writes. */
  public long packedBytes() {
    Map<String, Slice> all = packedSlices();
    long bytes = header(all).length + all.values().stream().mapToLong(Slice::bytes).sum();
    requireSize(bytes);
    return bytes;
  }

  private Map<String, Slice> packedSlices() {
    Map<String, Slice> all = new TreeMap<>(slices);
    if (!readsImages()) {
      all.computeIfAbsent(TOKENIZER, made -> new Slice(place, 0, read(made).length));
    }
    if (changedConfig != null) {
      all.put(CONFIG, new Slice(path(CONFIG), 0, changedConfig.length));
    }
    for (String name : converted) {
      Path file = slices.get(name).file();
      try (TorchFile torch = TorchFile.open(file)) {
        all.put(name, new Slice(file, 0, torch.length()));
      }
    }
    return all;
  }

  private static byte[] header(Map<String, Slice> all) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream header = new DataOutputStream(bytes)) {
      header.write(all.containsKey(PROCESSOR) ? MAGIC_OF_IMAGES : MAGIC);
      header.writeInt(all.size());
      for (Map.Entry<String, Slice> each : all.entrySet()) {
        header.writeUTF(each.getKey());
        header.writeLong(each.getValue().bytes());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e); // memory does not fail so
    }
    return bytes.toByteArray();
  }

  /**
   * What the file system knows of the files, with the time of each one's last change of status,
   * which no program can set back. It is empty where a change might go unnoticed: on a system
   * without that time, and just after a change, when the next might get the same time.
   */
  public Optional<String> stamp() {
    // A tokenizer that is made of a vocabulary may differ between versions of this program.
    StringBuilder stamp =
        new StringBuilder(has(TOKENIZER) || readsImages() ? "" : Sha256.hex(read(TOKENIZER)));
    try {
      for (Map.Entry<String, Slice> each : slices.entrySet()) {
        Path file = each.getValue().file().toRealPath();
        Map<String, Object> facts =
            new TreeMap<>(Files.readAttributes(file, "unix:dev,ino,size,lastModifiedTime,ctime"));
        Instant changed = ((FileTime) facts.get("ctime")).toInstant();
        Duration tick =
            changed.equals(changed.truncatedTo(ChronoUnit.SECONDS)) ? COARSE_TICK : FINE_TICK;
        if (changed.plus(tick).isAfter(Instant.now())) {
          return Optional.empty();
        }
        stamp.append('\n').append(List.of(each.getKey(), file, facts));
      }
    } catch (IOException | UnsupportedOperationException | IllegalArgumentException e) {
      return Optional.empty();
    }
    return Optional.of(stamp.toString());
  }

  /** Equal as long as no file is changed. */
  public String fingerprint() {
    return slices.values().stream()
        .map(slice ->
            slice.file().toAbsolutePath()
                + " "
                + slice.bytes()
                + " "
                + slice.file().toFile().lastModified())
        .toList()
        .toString();
  }

  /** The names of all files but the weights. */
  public List<String> small() {
    return knownSmall().stream().filter(this::has).toList();
  }

  public boolean has(String name) {
    return slices.containsKey(name);
  }

  /** How messages call a file. */
  public Path path(String name) {
    return place.resolve(name);
  }

  /** The content of a small file. */
  public byte[] read(String name) {
    Slice slice = slices.get(name);
    if (slice == null && name.equals(TOKENIZER)) {
      if (madeTokenizer == null) {
        madeTokenizer = VocabularyTokenizer.of(this);
      }
      return madeTokenizer;
    } else if (name.equals(CONFIG) && changedConfig != null) {
      return changedConfig;
    } else if (slice == null || slice.bytes() > TokenizerFile.MAX_BYTES) {
      throw Malformed.file(
          path(name), "is missing, or has more than " + TokenizerFile.MAX_BYTES + " bytes");
    }
    try (FileChannel channel = FileChannel.open(slice.file())) {
      if (converted.contains(name)) {
        ByteArrayOutputStream safetensors = new ByteArrayOutputStream();
        write(name, safetensors);
        return safetensors.toByteArray();
      }
      ByteBuffer content = ByteBuffer.allocate((int) slice.bytes());
      DurableFiles.readFully(channel, slice.start(), content, slice.file());
      return content.array();
    } catch (IOException e) {
      throw Malformed.file(path(name), "cannot be read (" + OneLine.of(e) + ")", e);
    }
  }

  /** The keys of a JSON file; none if there is no such file. */
  public HuggingFaceConfig json(String name) {
    return HuggingFaceConfig.of(path(name), has(name) ? read(name) : new byte[] {'{', '}'});
  }

  /** How a job names the tokenizer. A model of images has none, and names bytes. */
  public String tokenizerDigest() {
    return readsImages() ? TextModelConfig.BYTES : TokenizerFile.digest(read(TOKENIZER));
  }

  /** The contents of all files but the weights, by name. */
  public SortedMap<String, byte[]> smallContents() {
    SortedMap<String, byte[]> all = new TreeMap<>();
    small().forEach(name -> all.put(name, read(name)));
    return all;
  }

  /** Whether the weights are safetensors only once they are packed. */
  public boolean needsConversion() {
    return !converted.isEmpty();
  }

  public List<Slice> weights() {
    return slices.keySet().stream()
        .filter(WeightFormat.SAFETENSORS::isShard)
        .map(slices::get)
        .toList();
  }

  /** Opens the tensors of all shards. */
  public TensorFile tensors() {
    List<Slice> shards = weights();
    TensorFile all = open(shards.get(0));
    try {
      shards.subList(1, shards.size()).forEach(shard -> all.add(open(shard)));
      return all;
    } catch (RuntimeException e) {
      all.close();
      throw e;
    }
  }

  private TensorFile open(Slice shard) {
    return needsConversion()
        ? TorchFile.open(shard.file()).tensors()
        : SafetensorsFile.open(shard.file(), shard.start(), shard.bytes());
  }
}

package io.tributary.training.pretrained.formats;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.store.Json;
import io.tributary.training.pretrained.formats.TorchObjects.StorageType;
import io.tributary.training.pretrained.formats.TorchObjects.Tensor;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Shows a file of {@code torch.save} as the safetensors file with the same tensors, whose bytes are
 * computed as they are read. A base model is packed in that form, so sites and the PyTorch engine
 * never meet a pickle.
 *
 * <p>These bytes decide the digests of base models. They must never change, or jobs cannot resume.
 */
@NullMarked
final class TorchFile implements ByteSource {
  /** Shared storages are written out for each tensor. T5 has its embedding four times. */
  static final int MAX_GROWTH = 16;

  private static final int FREE_GROWTH_BYTES = 1 << 20;
  private static final int COPY_BYTES = 256 << 10;

  private record Block(long start, ByteBuffer bytes) {
    static final Block NONE = new Block(-1, ByteBuffer.allocate(0));
  }

  private final Path path;
  private final FileChannel channel;
  private final ByteSource file;
  private final Block header;

  /** By their first byte, counted from the end of the header. */
  private final TreeMap<Long, StridedTensor> tensors = new TreeMap<>();

  private long dataBytes;

  // Two blocks are kept, because a tied head is compared with the embedding piece by piece.
  private Block newer = Block.NONE;
  private Block older = Block.NONE;

  private TorchFile(Path path, FileChannel channel) throws IOException {
    this.path = path;
    this.channel = channel;
    this.file = ByteSource.of(channel);
    TorchContents contents = new TorchContents(path, channel);
    long maxBytes = MAX_GROWTH * channel.size() + FREE_GROWTH_BYTES;
    ObjectNode entries = Json.MAPPER.createObjectNode();
    entries.putObject(SafetensorsFile.METADATA).put("format", "pt");
    for (Map.Entry<String, Tensor> each : contents.tensors().entrySet()) {
      Tensor tensor = each.getValue();
      StorageType type = tensor.storage().type();
      if (tensor.size() > (maxBytes - dataBytes) / type.convertedBytes()) {
        throw refused(
            "its tensors repeat their values, and take more than %d times the file's size"
                .formatted(MAX_GROWTH));
      }
      ObjectNode entry = entries.putObject(each.getKey()).put("dtype", type.inSafetensors);
      tensor.shape().forEach(entry.putArray("shape")::add);
      long first = dataBytes;
      if (tensor.size() > 0) {
        add(each.getKey(), new StridedTensor(file, tensor, contents.start(tensor.storage())));
      }
      entry.putArray("data_offsets").add(first).add(dataBytes);
    }
    byte[] json = entries.toString().getBytes(StandardCharsets.UTF_8);
    ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES + json.length).order(ByteOrder.LITTLE_ENDIAN);
    this.header = new Block(0, bytes.putLong(json.length).put(json));
  }

  private void add(String name, StridedTensor tensor) {
    if (tensor.rowBytes() > StridedTensor.MAX_ROW_BYTES) {
      throw refused(
          "tensor %s is not contiguous, and its rows have more than %d bytes"
              .formatted(Malformed.shown(name), StridedTensor.MAX_ROW_BYTES));
    }
    tensors.put(dataBytes, tensor);
    dataBytes += tensor.bytes();
  }

  private RuntimeException refused(String why) {
    return Malformed.unsupported(path, why + ": " + TorchObjects.ADVICE);
  }

  /**
   * Opens a file and checks all but its tensors' values.
   *
   * @throws io.tributary.common.config.UserErrorException naming the file and what is wrong with it
   */
  static TorchFile open(Path path) {
    if (!Files.isRegularFile(path)) {
      throw Malformed.file(path, "is not a file");
    }
    FileChannel channel = null;
    try {
      channel = FileChannel.open(path);
      TorchFile file = new TorchFile(path, channel);
      channel = null;
      return file;
    } catch (IOException e) {
      throw Malformed.file(path, "cannot be read (" + OneLine.of(e) + ")", e);
    } finally {
      if (channel != null) {
        SafetensorsFile.closeQuietly(channel);
      }
    }
  }

  /** Its tensors, which take over this file. */
  TensorFile tensors() {
    return SafetensorsFile.open(path, this, 0, length());
  }

  /** The length of the safetensors file. */
  long length() {
    return header.bytes().capacity() + dataBytes;
  }

  /** Writes the safetensors file, and returns its length. */
  long writeTo(OutputStream out) throws IOException {
    ByteBuffer piece = ByteBuffer.allocate((int) Math.min(COPY_BYTES, length()));
    for (long at = 0; at < length(); at += piece.limit()) {
      read(at, piece.clear().limit((int) Math.min(piece.capacity(), length() - at)));
      out.write(piece.array(), 0, piece.limit());
    }
    return length();
  }

  @Override
  public void read(long from, ByteBuffer into) throws IOException {
    Objects.checkFromIndexSize(from, into.remaining(), length());
    long start = from - into.position();
    while (into.hasRemaining()) {
      readSome(start + into.position(), into);
    }
  }

  /** Reads no further than the end of the header, or of a tensor. */
  private void readSome(long at, ByteBuffer into) throws IOException {
    Map.Entry<Long, StridedTensor> found = tensors.floorEntry(at - header.bytes().capacity());
    if (found == null) {
      copy(header, at, into);
      return;
    }
    StridedTensor tensor = found.getValue();
    long first = header.bytes().capacity() + found.getKey();
    long within = at - first;
    if (tensor.isStoredInOrder()) {
      int count = (int) Math.min(into.remaining(), tensor.bytes() - within);
      file.read(tensor.start() + within, into.slice(into.position(), count));
      into.position(into.position() + count);
      return;
    }
    long start = first + tensor.blockStart(within);
    if (newer.start() != start) {
      Block wanted =
          older.start() == start
              ? older
              : new Block(start, ByteBuffer.wrap(tensor.block(start - first)));
      older = newer;
      newer = wanted;
    }
    copy(newer, at, into);
  }

  private static void copy(Block block, long at, ByteBuffer into) {
    int skipped = (int) (at - block.start());
    int count = Math.min(into.remaining(), block.bytes().capacity() - skipped);
    into.put(block.bytes().slice(skipped, count));
  }

  @Override
  public void close() {
    SafetensorsFile.closeQuietly(channel);
  }
}

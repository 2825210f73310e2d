package io.tributary.client.data.formats;

import io.airlift.compress.lz4.Lz4Decompressor;
import io.airlift.compress.snappy.SnappyDecompressor;
import io.airlift.compress.zstd.ZstdDecompressor;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.util.Objects;
import java.util.zip.CRC32;
import java.util.zip.GZIPInputStream;
import org.apache.parquet.bytes.BytesInput;
import org.apache.parquet.column.Encoding;
import org.apache.parquet.column.page.DataPage;
import org.apache.parquet.column.page.DataPageV1;
import org.apache.parquet.column.page.DataPageV2;
import org.apache.parquet.column.page.DictionaryPage;
import org.apache.parquet.column.page.PageReader;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.CompressionCodec;
import org.apache.parquet.format.DataPageHeader;
import org.apache.parquet.format.DataPageHeaderV2;
import org.apache.parquet.format.PageHeader;
import org.apache.parquet.format.Util;

/**
 * The pages of one column in one row group, of which one is held at a time. The codecs are pure
 * Java, so that nothing is loaded from a temporary directory.
 */
final class ParquetPages implements PageReader {
  private static final String HELD = "the unpacked pages of its columns";
  private static final int BYTES_A_DICTIONARY_ENTRY = 24;

  private final FileChannel file;
  private final ColumnMetaData chunk;
  private final FormatLimits limits;
  private long position;
  private long unpacked;
  private int pageBytes;

  ParquetPages(FileChannel file, ColumnMetaData chunk, FormatLimits limits) {
    this.file = file;
    this.chunk = chunk;
    this.limits = limits;
    long dictionary = chunk.getDictionary_page_offset();
    position =
        dictionary > 0
            ? Math.min(dictionary, chunk.getData_page_offset())
            : chunk.getData_page_offset();
  }

  @Override
  public long getTotalValueCount() {
    return chunk.getNum_values();
  }

  @Override
  public DictionaryPage readDictionaryPage() {
    try {
      PageHeader header = header();
      if (!header.isSetDictionary_page_header()) {
        return null;
      }
      int entries = header.getDictionary_page_header().getNum_values();
      int size = header.getUncompressed_page_size();
      if (entries < 0 || entries > size) {
        throw new EOFException();
      }
      limits.hold((long) entries * BYTES_A_DICTIONARY_ENTRY, HELD);
      return new DictionaryPage(
          unpack(chunk.getCodec(), body(header), 0, size), entries, Encoding.PLAIN);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public DataPage readPage() {
    try {
      PageHeader header = header();
      limits.hold(-pageBytes, HELD);
      pageBytes = header.getUncompressed_page_size();
      byte[] body = body(header);
      DataPage page =
          header.isSetData_page_header()
              ? page(header.getData_page_header(), body)
              : page(header.getData_page_header_v2(), body);
      return page.getValueCount() == 0 ? readPage() : page;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private DataPage page(DataPageHeader page, byte[] body) throws IOException {
    return new DataPageV1(
        unpack(chunk.getCodec(), body, 0, pageBytes),
        page.getNum_values(),
        pageBytes,
        null,
        Encoding.valueOf(page.getRepetition_level_encoding().name()),
        Encoding.valueOf(page.getDefinition_level_encoding().name()),
        Encoding.valueOf(page.getEncoding().name()));
  }

  private DataPage page(DataPageHeaderV2 page, byte[] body) throws IOException {
    int repetitions = page.getRepetition_levels_byte_length();
    int levels = repetitions + page.getDefinition_levels_byte_length();
    Objects.checkFromToIndex(repetitions, levels, body.length);
    return DataPageV2.uncompressed(
        page.getNum_rows(),
        page.getNum_nulls(),
        page.getNum_values(),
        BytesInput.from(body, 0, repetitions),
        BytesInput.from(body, repetitions, levels - repetitions),
        Encoding.valueOf(page.getEncoding().name()),
        unpack(
            page.isIs_compressed() ? chunk.getCodec() : CompressionCodec.UNCOMPRESSED,
            body,
            levels,
            pageBytes - levels),
        null);
  }

  /** Leaves the file at the page's body. */
  private PageHeader header() throws IOException {
    return Util.readPageHeader(Channels.newInputStream(file.position(position)));
  }

  private byte[] body(PageHeader header) throws IOException {
    int size = header.getUncompressed_page_size();
    int packed = header.getCompressed_page_size();
    unpacked += size;
    if (size < 0 || packed > chunk.getTotal_compressed_size()) {
      throw new EOFException();
    }
    FormatLimits.atMost(unpacked, FormatLimits.MAX_UNPACKED_BYTES, "unpacked bytes");
    limits.hold(size, HELD);
    byte[] body = Channels.newInputStream(file).readNBytes(packed);
    position = file.position();
    CRC32 sum = new CRC32();
    sum.update(body);
    if (body.length < packed || (header.isSetCrc() && header.getCrc() != (int) sum.getValue())) {
      throw new IOException("a page is damaged");
    }
    return body;
  }

  private static BytesInput unpack(CompressionCodec codec, byte[] body, int from, int size)
      throws IOException {
    int length = body.length - from;
    if (codec == CompressionCodec.UNCOMPRESSED || size == 0) {
      return BytesInput.from(body, from, size);
    }
    byte[] page = new byte[size];
    int filled =
        switch (codec) {
          case SNAPPY -> new SnappyDecompressor().decompress(body, from, length, page, 0, size);
          case ZSTD -> new ZstdDecompressor().decompress(body, from, length, page, 0, size);
          case LZ4_RAW -> new Lz4Decompressor().decompress(body, from, length, page, 0, size);
          case GZIP -> {
            try (InputStream in =
                new GZIPInputStream(new ByteArrayInputStream(body, from, length))) {
              yield in.readNBytes(page, 0, size) + in.readNBytes(1).length;
            }
          }
          default ->
              throw new RefusedTableException(
                  "the Parquet file is compressed with "
                      + codec
                      + ": write it with snappy, zstd or gzip");
        };
    if (filled != size) {
      throw new EOFException();
    }
    return BytesInput.from(page);
  }
}

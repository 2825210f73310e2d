package io.tributary.client.data.formats;

import com.epam.parso.Column;
import com.epam.parso.SasFileProperties;
import com.epam.parso.SasFileReader;
import com.epam.parso.date.OutputDateType;
import com.epam.parso.impl.SasFileReaderImpl;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The rows of a SAS data set (sas7bdat). Parso passes over damage, so sizes are checked here. */
final class SasRows implements TypedRows {
  private final InputStream in;
  private final SasFileReader reader;
  private long rowsLeft;

  private SasRows(InputStream in, long bytes) throws IOException {
    this.in = in;
    reader = new SasFileReaderImpl(in, null, OutputDateType.JAVA_TEMPORAL);
    SasFileProperties file = reader.getSasFileProperties();
    if (reader.getColumns().isEmpty()
        || file.getHeaderLength() + file.getPageCount() * file.getPageLength() > bytes) {
      throw new EOFException();
    }
    if (file.getDeletedRowCount() > 0) {
      throw new RefusedTableException(
          "the SAS data set has rows that are marked as deleted: copy it in a DATA step, or export it as CSV");
    }
    rowsLeft = file.getRowCount();
    FormatLimits.atMost(file.getRowLength(), FormatLimits.MAX_ROW_BYTES, "bytes in one row");
    FormatLimits.atMost(
        Math.multiplyExact(rowsLeft, file.getRowLength()),
        FormatLimits.MAX_UNPACKED_BYTES,
        "unpacked bytes");
  }

  static TypedRows open(Path file) throws IOException {
    InputStream in = new BufferedInputStream(Files.newInputStream(file));
    return GuardedRows.owning(in, () -> new SasRows(in, Files.size(file)));
  }

  @Override
  public String description() {
    return "SAS data set";
  }

  @Override
  public Optional<List<String>> names() {
    return Optional.of(reader.getColumns().stream().map(Column::getName).toList());
  }

  @Override
  public Optional<Object[]> next() throws IOException {
    if (rowsLeft == 0) {
      return Optional.empty();
    }
    rowsLeft--;
    Object[] row = reader.readNext();
    if (row == null) {
      throw new EOFException();
    }
    return Optional.of(row);
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}

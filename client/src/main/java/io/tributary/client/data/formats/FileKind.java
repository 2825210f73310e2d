package io.tributary.client.data.formats;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

/** What a file is, by its first bytes, and how users get a table out of it. */
enum FileKind {
  ZIP("PK[\\x03\\x05\\x07]", "a zip archive", "unpack it, and name the table in it"),
  PARQUET("PAR1\\x15", "a Parquet file", "unpack it"),
  SAS(
      "\\x00{12}\\xc2\\xea\\x81\\x60",
      "a SAS data set",
      "in SAS, export it with `proc export dbms=csv`"),
  ENCRYPTED_PARQUET("PARE.{0,3}\\x00", "an encrypted Parquet file", "write it without encryption"),
  OFFICE(
      "\\xd0\\xcf\\x11\\xe0",
      "an Excel 97-2003 workbook (xls), a workbook encrypted with a password, or another Office file",
      "in Excel, save it as .xlsx without a password, or as CSV"),
  SPSS(
      "\\$FL[23]@|.{0,220}ASCII SPSS PORT FILE",
      "an SPSS file",
      "in SPSS, choose File > Export > CSV Data or Excel"),
  STATA(
      "<stata_dta>|[\\x66-\\x73][\\x01\\x02]\\x01\\x00",
      "a Stata file",
      "in Stata, run `export delimited using data.csv`"),
  SAS_TRANSPORT(
      "HEADER RECORD\\*{7}LIB|\\*\\*COMPRESSED\\*\\* ",
      "a SAS transport file", "in SAS, export it with `proc export dbms=csv`"),
  R(
      "RD[XAB][23]\\n[XAB]\\n|X\\n\\x00{3}[\\x02\\x03]",
      "an R data file (RData or rds)",
      "in R, export it with `write.csv(table, \"data.csv\", row.names = FALSE)`"),
  SQLITE(
      "SQLite format 3\\x00",
      "an SQLite database",
      "read it with a query (docs/reference/data.md), or export the table as CSV"),
  ACCESS("\\x00\\x01\\x00\\x00Standard ", "an Access database", "export the table as .xlsx or CSV"),
  ARROW("ARROW1\\x00|FEA1\\x00", "an Arrow (Feather) file", "export it as Parquet or CSV"),
  HDF("\\x89HDF|MATLAB \\d\\.\\d MAT-file", "an HDF5 or MATLAB file", "export the table as CSV"),
  PYTHON(
      "\\x93NUMPY|\\x80[\\x02-\\x05][\\x95c\\]}(]",
      "a NumPy array or a Python pickle",
      "export the table as Parquet or CSV"),
  PDF(
      "%PDF-\\d",
      "a PDF document", "export the data as CSV or plain text from the program that made it"),
  IMAGE(
      "\\x89PNG|\\xff\\xd8\\xff|II\\*\\x00|MM\\x00\\*|.{128}DICM\\x02",
      "an image",
      "keep images in folders of their own (docs/reference/images.md)"),
  ARCHIVE(
      "BZh\\d1AY&SY|\\xfd7zXZ|7z\\xbc\\xaf|Rar!\\x1a|\\x28\\xb5\\x2f\\xfd|.{256}\\x00ustar",
      "an archive (tar, bzip2, xz, zstd, 7z or rar)",
      "unpack it, and name the table in it"),
  MARKUP(
      null, "HTML or XML under the name of an Excel workbook", "in Excel, save it as .xlsx or CSV"),
  GZIPPED_BINARY(null, "a binary file inside gzip", "unpack it with gunzip"),
  UNKNOWN(null, "a binary file of an unknown format", "export the data as CSV, .xlsx or Parquet"),
  TEXT(null, "text", "read it as CSV");

  private static final int HEAD_BYTES = 4096;
  private static final Pattern BYTE_ORDER_MARK =
      Pattern.compile("\\xff\\xfe|\\xfe\\xff|\\x00\\x00\\xfe\\xff|\\xef\\xbb\\xbf");

  private final Pattern signature;
  private final String what;
  private final String remedy;

  FileKind(String signature, String what, String remedy) {
    this.signature = signature == null ? null : Pattern.compile(signature, Pattern.DOTALL);
    this.what = what;
    this.remedy = remedy;
  }

  IOException refusal() {
    return new IOException(advice());
  }

  String advice() {
    return "it is " + what + ": " + remedy;
  }

  static FileKind of(Path file) throws IOException {
    byte[] head;
    try (InputStream in = Files.newInputStream(file)) {
      head = in.readNBytes(HEAD_BYTES);
    }
    String start = new String(head, StandardCharsets.ISO_8859_1);
    if (start.startsWith("\u001f\u008b")) {
      return insideGzip(file);
    }
    boolean markup =
        file.toString().matches("(?is).*\\.xlsx?")
            && start.matches("(?is).{0,3}\\s*<(html|table|\\?xml|!doctype).*");
    return markup ? MARKUP : of(head);
  }

  private static FileKind of(byte[] head) {
    String start = new String(head, StandardCharsets.ISO_8859_1);
    for (FileKind kind : values()) {
      if (kind.signature != null && kind.signature.matcher(start).lookingAt()) {
        return kind;
      }
    }
    // Of random bytes, one in twelve is a control character. A stray one leaves text text.
    boolean text =
        BYTE_ORDER_MARK.matcher(start).lookingAt()
            || start.chars().filter(FileKind::isControl).count() <= Math.max(2, head.length / 25)
            || Stream.of("UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE")
                .anyMatch(name -> isWideText(new String(head, Charset.forName(name))));
    return text ? TEXT : UNKNOWN;
  }

  private static FileKind insideGzip(Path file) throws IOException {
    try (InputStream packed = Files.newInputStream(file);
        InputStream in = new GZIPInputStream(packed)) {
      FileKind kind = of(in.readNBytes(HEAD_BYTES));
      return kind == ZIP || kind == UNKNOWN || kind == PARQUET ? GZIPPED_BINARY : kind;
    } catch (ZipException | EOFException e) {
      return TEXT; // its reader reports damage, wherever in the file it is
    }
  }

  private static boolean isWideText(String text) {
    return text.chars()
            .limit(Math.max(0, text.length() - 1))
            .noneMatch(c -> isControl(c) || c == 0xfffd)
        && text.chars().anyMatch(c -> c < 0x80 && !isControl(c));
  }

  /** Leaves out white space, and what some programs separate cells with. */
  private static boolean isControl(int c) {
    return c == 0 || (c > 1 && c < '\t') || (c > '\r' && c < 0x1a);
  }
}

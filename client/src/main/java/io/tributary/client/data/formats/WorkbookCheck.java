package io.tributary.client.data.formats;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;
import tributary.shaded.aalto.stax.InputFactoryImpl;
import tributary.shaded.fastexcel.reader.CellAddress;

/**
 * Passes over a workbook before fastexcel does, which bounds nothing, verifies no checksum, and
 * fills the heap in search of a shared string that is not there.
 */
final class WorkbookCheck {
  private static final int MAX_COLUMNS = 16_384;
  private static final int MAX_RATIO = 200;
  private static final int ANY_RATIO_BYTES = 64 << 20;
  private static final int BYTES_AN_OBJECT = 64;

  /** The library searches all array formulas for each cell. */
  private static final long MAX_SEARCHES = 2_000_000_000L;

  private final FormatLimits limits = new FormatLimits();
  private long strings;
  private long lastStringUsed = -1;
  private long searches;
  private boolean styled;
  private boolean uncalculated;

  private WorkbookCheck() {}

  static WorkbookCheck of(Path file) throws IOException {
    WorkbookCheck check = new WorkbookCheck();
    try (ZipFile zip = new ZipFile(file.toFile(), StandardCharsets.ISO_8859_1)) {
      requireWorkbook(zip);
      long unpacked = zip.stream().mapToLong(ZipEntry::getSize).reduce(0, Math::addExact);
      FormatLimits.atMost(unpacked, FormatLimits.MAX_UNPACKED_BYTES, "unpacked bytes");
      FormatLimits.atMost(
          (unpacked - ANY_RATIO_BYTES) / Files.size(file),
          MAX_RATIO,
          "unpacked bytes for each packed one");
      for (ZipEntry entry : zip.stream().toList()) {
        try (Part part = check.new Part(zip, entry)) {
          part.check();
        }
      }
    }
    if (check.lastStringUsed >= check.strings) {
      throw new ZipException("a shared string is missing");
    }
    return check;
  }

  boolean isStyled() {
    return styled;
  }

  /** Whether its writer left the calculation to Excel, and so may have put 0 for any result. */
  boolean hasPlaceholders() {
    return uncalculated;
  }

  private static void requireWorkbook(ZipFile zip) {
    if (zip.getEntry("xl/workbook.bin") != null) {
      throw saveAs("an Excel binary workbook (xlsb)");
    }
    if (zip.getEntry("content.xml") != null || zip.getEntry("mimetype") != null) {
      throw saveAs("an OpenDocument file (ods)");
    }
    if (zip.getEntry("Index/Document.iwa") != null) {
      throw saveAs("an Apple Numbers file");
    }
    if (zip.getEntry("word/document.xml") != null) {
      throw new RefusedTableException(
          "it is a Word document: save it as plain text, or copy its table into Excel");
    }
    if (zip.stream().noneMatch(entry -> entry.getName().startsWith("xl/"))) {
      throw new RefusedTableException(FileKind.ZIP.advice());
    }
  }

  private static RefusedTableException saveAs(String what) {
    return new RefusedTableException(
        "it is " + what + ": open it, and save it as Excel Workbook (.xlsx) or CSV");
  }

  /** One file of the archive. Any of them can be a sheet, whatever its name. */
  private final class Part extends CheckedInputStream {
    private final ZipEntry entry;
    private long bytes;
    private long bytesAtRow;
    private int arrayFormulas;
    private boolean sharedString;

    private boolean formula;
    private boolean number;
    private long column;

    Part(ZipFile zip, ZipEntry entry) throws IOException {
      super(zip.getInputStream(entry), new CRC32());
      this.entry = entry;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      int count = super.read(into, offset, length);
      bytes += Math.max(0, count);
      if (bytes > entry.getSize()) {
        throw new ZipException("a part is longer than it says");
      }
      FormatLimits.atMost(bytes - bytesAtRow, FormatLimits.MAX_ROW_BYTES, "bytes in one row");
      return count;
    }

    void check() throws IOException {
      XMLInputFactory factory = new InputFactoryImpl();
      factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
      factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
      try {
        walk(factory.createXMLStreamReader(this));
      } catch (XMLStreamException e) {
        if (entry.getName().matches("(?i)xl/(worksheets/.*|sharedStrings)\\.xml")) {
          throw new IOException(e);
        }
        return; // such as a logo
      }
      if (getChecksum().getValue() != entry.getCrc()) {
        throw new ZipException("a checksum is wrong");
      }
    }

    private void walk(XMLStreamReader xml) throws XMLStreamException {
      int depth = 0;
      int rowDepth = 0;
      while (xml.hasNext()) {
        xml.next();
        if (xml.isStartElement()) {
          FormatLimits.atMost(++depth, FormatLimits.MAX_DEPTH, "levels of nesting");
          String name = xml.getLocalName();
          if (depth == 1 && name.matches("sst|styleSheet|workbook|Relationships")) {
            limits.hold(entry.getSize(), "its texts and styles");
          }
          if (rowDepth == 0 || depth <= rowDepth) {
            bytesAtRow = bytes;
            rowDepth = name.equals("row") || name.equals("si") ? depth : 0;
          }
          if (rowDepth > 0) {
            inRow(xml);
          } else {
            outsideRows(xml);
          }
        }
        if (xml.isEndElement()) {
          depth--;
        }
      }
    }

    private void inRow(XMLStreamReader xml) throws XMLStreamException {
      switch (xml.getLocalName()) {
        case "c" -> cell(xml.getAttributeValue(null, "r"), xml.getAttributeValue(null, "t"));
        case "f" -> {
          formula = true;
          arrayFormulas += "array".equals(xml.getAttributeValue(null, "t")) ? 1 : 0;
        }
        case "v" -> value(xml.getElementText());
        case "row" -> column = 0;
        case "si" -> {
          strings++;
          limits.hold(BYTES_AN_OBJECT, "its texts and styles");
        }
        default -> {}
      }
    }

    private void outsideRows(XMLStreamReader xml) {
      switch (xml.getLocalName()) {
        case "styleSheet" -> styled = true;
        case "calcPr", "sheetCalcPr" ->
            uncalculated |=
                String.valueOf(xml.getAttributeValue(null, "fullCalcOnLoad")).matches("1|true")
                    || String.valueOf(xml.getAttributeValue(null, "calcCompleted"))
                        .matches("0|false");
        case "workbook" -> {
          if (String.valueOf(xml.getNamespaceURI()).contains("purl.oclc.org")) {
            throw saveAs("a Strict Open XML workbook");
          }
        }
        default -> {}
      }
    }

    private void cell(String address, String type) {
      if ("d".equals(type)) {
        throw saveAs("a workbook with the dates of Strict Open XML");
      }
      column = 1 + (address == null ? column : new CellAddress(address).getColumn());
      FormatLimits.atMost(column, MAX_COLUMNS, "columns");
      number = type == null || type.equals("n");
      searches += arrayFormulas;
      FormatLimits.atMost(searches, MAX_SEARCHES, "cells times array formulas");
      sharedString = "s".equals(type);
      formula = false;
    }

    private void value(String text) {
      FormatLimits.atMost(
          number ? text.length() : 0, FormatLimits.MAX_DIGITS, "digits in one number");
      uncalculated |= formula && number && text.isEmpty(); // only a text can be empty
      if (!text.isEmpty()) {

        lastStringUsed =
            sharedString ? Math.max(lastStringUsed, Long.parseLong(text)) : lastStringUsed;
      }
    }
  }
}

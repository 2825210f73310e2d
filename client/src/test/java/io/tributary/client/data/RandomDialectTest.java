package io.tributary.client.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.texts.Readings;
import java.io.IOException;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.DecimalFormat;
import java.text.DecimalFormatSymbols;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import tributary.shaded.commons.csv.CSVFormat;
import tributary.shaded.commons.csv.CSVPrinter;
import tributary.shaded.commons.csv.QuoteMode;

/** Tables of chance, written by other libraries in a dialect of chance. */
class RandomDialectTest {
  private static final List<String> NAMES = List.of("größe", "note", "cost");

  @SafeVarargs
  private static <T> T any(Random random, T... choices) {
    return choices[random.nextInt(choices.length)];
  }

  @Property(tries = 300, seed = "1")
  @Tag("slow")
  void aTableAndItsTextsAreReadBackWithoutAnyKey(@ForAll long seed) throws IOException {
    Random random = new Random(seed);
    char delimiter = any(random, ',', ';', '\t', '|');
    String end = any(random, "\n", "\r\n", "\r");
    DecimalFormat format =
        new DecimalFormat(
            any(random, "#,##0.###", "0.###"),
            DecimalFormatSymbols.getInstance(
                Locale.forLanguageTag(any(random, "en", "de", "fr", "de-CH", "sv"))));
    StringBuilder text = new StringBuilder(any(random, "", "", "sep=" + delimiter + end));
    CSVPrinter out =
        new CSVPrinter(
            text,
            CSVFormat.RFC4180
                .builder()
                .setDelimiter(delimiter)
                .setRecordSeparator(end)
                .setQuoteMode(any(random, QuoteMode.ALL, QuoteMode.MINIMAL))
                .get());
    for (int titles = random.nextInt(4); titles > 0; titles--) {
      out.printRecord(
          any(random, List.of("Ward 3, 2024"), List.of("Export", "", ""), List.of("", "", "")));
    }
    out.printRecord(
        NAMES.stream()
            .map(name -> any(random, name, name.toUpperCase(Locale.ROOT), name + " "))
            .toList());
    List<String> notes = new ArrayList<>();
    List<Float> costs = new ArrayList<>();
    for (int row = 0, rows = 8 + random.nextInt(150); row < rows; row++) {
      // The first two show the decimal separator: without them the file may be truly ambiguous.
      double cost =
          row < 2 ? 250.5 : (random.nextInt(2_000_000) - 500_000) / any(random, 1.0, 10.0, 1000.0);
      boolean missing = row >= 2 && random.nextInt(8) == 0;
      notes.add(any(random, "cœur", "a, b; c", "2\" wide", "two\nlines", "x|y\tz", "€ 5"));
      costs.add(missing ? Float.NaN : (float) cost);
      out.printRecord(
          row,
          notes.get(row),
          missing ? any(random, "", ".", "NA", "#NULL!") : format.format(cost));
      text.append(random.nextInt(20) == 0 ? end : "");
    }
    if (random.nextBoolean()) {
      out.printRecord("Total", "", "12");
    }
    Path file = saved(text.toString(), random);
    try {
      Table table = Table.read(DataSource.of(file.toString()), Readings.LIMITS);
      assertThat(NAMES.stream().map(name -> table.column(name, "name"))).containsExactly(0, 1, 2);
      assertThat(IntStream.range(0, table.rows()).mapToObj(table.texts(1)).toList())
          .isEqualTo(notes);
      assertThat(IntStream.range(0, table.rows()).mapToObj(row -> table.number(row, 2)).toList())
          .isEqualTo(costs);
      assertThat(table.columns().get(2).gaps()).isEqualTo(Collections.frequency(costs, Float.NaN));
      assertThat(Readings.texts(Readings.read(Readings.csv(file, "note", null)))).isEqualTo(notes);
    } finally {
      Files.delete(file);
    }
  }

  private static Path saved(String text, Random random) throws IOException {
    Charset charset =
        Charset.forName(any(random, "UTF-8", "UTF-16", "x-UTF-16LE-BOM", "X-UTF-32LE-BOM"));
    boolean gzip = random.nextBoolean();
    Path file = Files.createTempFile("dialect", gzip ? ".csv.gz" : ".csv");
    try (OutputStream plain = Files.newOutputStream(file);
        OutputStream out = gzip ? new GZIPOutputStream(plain) : plain) {
      out.write(
          charset.newEncoder().canEncode(text)
              ? text.getBytes(charset)
              : ("\uFEFF" + text).getBytes(StandardCharsets.UTF_8));
    }
    return file;
  }

  @Property(tries = 5_000, seed = "2")
  void aPlainNumberHasTheBitsThatJavaParses(@ForAll long seed) {
    Random random = new Random(seed);
    BigDecimal number =
        BigDecimal.valueOf(random.nextLong() >> random.nextInt(64), random.nextInt(20));
    String text = any(random, number.toPlainString(), number.toString());
    assertThat(Numeral.of(text).value()).isEqualTo(Double.parseDouble(text));
  }
}

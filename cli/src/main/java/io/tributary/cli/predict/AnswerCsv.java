package io.tributary.cli.predict;

import io.tributary.client.data.cells.LabelCells;
import io.tributary.client.data.cells.Numeral;
import io.tributary.client.predict.Prediction;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.Word;
import io.tributary.common.page.CsvCells;
import java.io.IOException;
import java.io.Writer;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import tributary.shaded.commons.csv.CSVFormat;

/** Writes each input's cells and its prediction as a row of CSV. */
@NullMarked
final class AnswerCsv {
  /** Enough to compare an analysis's answer with that of another program. */
  private static final MathContext EXACT_DIGITS = new MathContext(12);

  /** What the rows look like. An analysis is {@code exact}, and gets more digits. */
  record Style(
      List<String> classes,
      boolean exact,
      boolean explains,
      boolean toTerminal,
      boolean decimalComma) {}

  private final Writer writer;
  private final Style style;
  private final CSVFormat csv;
  private long rows;
  private long unanswered;

  /** Writes the header, which begins with the input's column names. */
  AnswerCsv(Writer writer, Style style, List<String> names) {
    this.writer = writer;
    this.style = style;
    this.csv =
        CSVFormat.RFC4180
            .builder()
            .setRecordSeparator('\n')
            .setDelimiter(style.decimalComma ? ';' : ',')
            .get();
    List<String> heads = new ArrayList<>(names);
    heads.add("prediction");
    style.classes.forEach(name -> heads.add("probability of " + name));
    if (style.explains) {
      heads.add(style.classes.size() == 2 ? "towards " + style.classes.get(1) : "moved by");
    }
    heads.add("note");
    heads.replaceAll(this::printable);
    print(heads);
  }

  void add(List<String> input, Prediction prediction, String explanation) {
    List<String> cells = new ArrayList<>(input);
    cells.replaceAll(this::printable);
    if (prediction instanceof Prediction.Classification one) {
      cells.add(printable(one.label()));
      one.probabilities().values().forEach(each -> cells.add(number(each)));
    } else if (prediction instanceof Prediction.MultiLabel several) {
      cells.add(printable(LabelCells.join(several.labels())));
      several.probabilities().values().forEach(each -> cells.add(number(each)));
    } else if (prediction instanceof Prediction.Regression regression) {
      cells.add(number(regression.value()));
    } else if (prediction instanceof Prediction.Generation written) {
      cells.add(printable(written.text()));
    } else {
      unanswered++;
      cells.addAll(Collections.nCopies(1 + style.classes.size(), ""));
    }
    if (style.explains) {
      cells.add(printable(explanation));
    }
    cells.add(printable(prediction.note()));
    print(cells);
    rows++;
  }

  long rows() {
    return rows;
  }

  long unanswered() {
    return unanswered;
  }

  private void print(List<String> cells) {
    try {
      csv.printRecord(writer, cells.toArray());
    } catch (IOException e) {
      throw unwritable(e);
    }
  }

  static UserErrorException unwritable(IOException cause) {
    return UserErrorException.failed(
        "the answers cannot be written ("
            + OneLine.of(cause)
            + "): make room, or name another --out",
        cause);
  }

  /** Neither a terminal nor a spreadsheet must obey a cell. Numbers stay as they came. */
  private String printable(String cell) {
    String shown = style.toTerminal ? OneLine.ofEach(cell) : cell;
    return Numeral.of(shown).isNumber() ? shown : CsvCells.text(shown);
  }

  private String number(double value) {
    String text =
        style.exact
            ? new BigDecimal(value, EXACT_DIGITS).stripTrailingZeros().toPlainString()
            : style.classes.isEmpty() ? Word.of(value) : probability(value);
    return style.decimalComma ? text.replace('.', ',') : text;
  }

  /**
   * Four decimals; near 0 and 1 up to twelve, or the rows of a rare outcome could not be ranked.
   */
  static String probability(double value) {
    double decimals = 2 - Math.floor(Math.log10(Math.min(value, 1 - value)));
    return BigDecimal.valueOf(value)
        .setScale((int) Math.max(4, Math.min(12, decimals)), RoundingMode.HALF_UP)
        .toPlainString();
  }
}

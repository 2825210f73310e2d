package io.tributary.client.data.tables;

import io.tributary.client.data.DateOrder;
import io.tributary.client.data.cells.NumberStyle;
import io.tributary.client.data.cells.NumberSurvey;
import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.common.model.Feature;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Turns the cells of one column into four bytes each: the index of one of its first spellings, or
 * else a number.
 */
public final class ColumnCells {
  /** The cell of spelling 0. From here on the bits of a float are no number. */
  private static final int FIRST_WORD = 0x7FC00000;

  private final Room room;
  private final Vocabulary statedMissing;
  private final NumberStyle stated; // null unless the site states one
  private final DateOrder dates; // likewise
  private final List<Spelling> spellings = new ArrayList<>();
  private final TextMap<Spelling> byText = new TextMap<>();
  private final DoubleSummaryStatistics numbers = new DoubleSummaryStatistics();
  private NumberStyle style;
  private NumberSurvey survey;
  private Set<String> known; // of a private job: the keys of the only spellings that are kept
  private long missing;
  private double lastNumber;
  private boolean complete = true;

  /** How many spellings the columns of one table may keep. */
  public static final class Room {
    private static final int OF_A_COLUMN = 4 * Feature.MAX_VALUES;
    private static final int OF_ALL = 500_000;

    private final int share;
    private int spare = OF_ALL / 10; // for the few categories among thousands of numeric columns

    public Room(int width) {
      share = Math.min(OF_A_COLUMN, OF_ALL / width);
    }

    /** Half of a share is for words alone: a message can then quote one among many numbers. */
    private boolean take(int kept, boolean number) {
      if (kept < (number ? share / 2 : share)) {
        return true;
      }
      if (number || spare == 0 || kept >= Feature.MAX_VALUES) {
        return false;
      }
      spare--;
      return true;
    }
  }

  private static final class Spelling {
    private String text;
    private Numeral numeral;
    private NumberStyle style;
    private Spelling inOtherStyle;
    private int cell;
    private double number;
    private boolean missing;
    private long count;
  }

  public ColumnCells(Room room, Vocabulary statedMissing, Boolean decimalComma, DateOrder dates) {
    this.room = room;
    this.statedMissing = statedMissing;
    this.dates = dates;
    this.stated =
        decimalComma == null ? null : decimalComma ? NumberStyle.COMMA : NumberStyle.POINT;
    this.style = stated == null ? NumberStyle.BY_CELL : stated;
  }

  /** Keeps only the spellings of these values, by their {@link Words#valueKey}. */
  public void keepOnly(Set<String> keys) {
    known = keys;
  }

  /**
   * Unless the site states a style, the next cells have this one, and the survey, if any, counts
   * them.
   */
  public void beginFile(NumberStyle found, NumberSurvey counting) {
    if (stated == null && dates == null) {
      style = found;
      survey = counting;
    }
  }

  /** The four bytes of a stripped cell. */
  public int add(String text, boolean storedAsNumber, long line) {
    NumberStyle used = storedAsNumber ? NumberStyle.BY_CELL : style;
    Spelling spelling = byText.get(text);
    while (spelling != null && spelling.style != used && spelling.numeral.isNumber()) {
      spelling = spelling.inOtherStyle;
    }
    Numeral numeral = spelling == null ? Numeral.of(text) : spelling.numeral;
    lastNumber =
        spelling != null
            ? spelling.number
            : dates == null ? numeral.exactlyIn(used) : DateCells.days(dates, text);
    float number = (float) lastNumber;
    boolean absent =
        spelling != null
            ? spelling.missing
            : (!numeral.isNumber() && Words.isMissing(text)) || statedMissing.contains(text);
    if (absent) {
      missing++;
    } else {
      if (!Float.isNaN(number)) {
        numbers.accept(number);
      }
      if (survey != null && !storedAsNumber) {
        survey.add(numeral, text, line);
      }
    }
    if (spelling == null) {
      if (!absent && !keeps(text, number)) {
        complete = false;
        return unspelled(number);
      }
      spelling = new Spelling();
      spelling.text = text;
      spelling.numeral = numeral;
      spelling.style = used;
      spelling.cell = FIRST_WORD + spellings.size();
      spelling.number = absent ? Double.NaN : lastNumber;
      spelling.missing = absent;
      spelling.inOtherStyle = byText.put(text, spelling);
      spellings.add(spelling);
    }
    spelling.count++;
    return spelling.cell;
  }

  /**
   * What a float lacks of the number that was added last: the difference of their bits as doubles.
   */
  public int lastRemainder() {
    double rounded = (float) lastNumber;
    return Math.abs(rounded) >= Float.MIN_NORMAL
        ? (int) (Double.doubleToRawLongBits(lastNumber) - Double.doubleToRawLongBits(rounded))
        : 0;
  }

  private boolean keeps(String text, float number) {
    return text.length() <= Feature.MAX_CHARACTERS
        && (known == null
            ? room.take(spellings.size(), !Float.isNaN(number))
            : !known.isEmpty() && known.contains(Words.valueKey(text)));
  }

  /** The cell of a text that is not kept, by its number or NaN. */
  private static int unspelled(float number) {
    return Float.floatToIntBits(Float.isNaN(number) ? Float.POSITIVE_INFINITY : number);
  }

  /** Which spelling a cell is; −1 if it is a float, infinite for a word that was not kept. */
  public static int wordOf(int cell) {
    return cell >= FIRST_WORD ? cell - FIRST_WORD : -1;
  }

  /** The spellings, by {@link #wordOf}. */
  public List<String> words() {
    return spellings.stream().map(spelling -> spelling.text).toList();
  }

  /** The number of a spelling, or NaN. */
  float numberOfWord(int word) {
    return (float) spellings.get(word).number;
  }

  /** The number in a cell, or NaN. */
  public float number(int cell) {
    float number = wordOf(cell) < 0 ? Float.intBitsToFloat(cell) : numberOfWord(wordOf(cell));
    return Float.isFinite(number) ? number : Float.NaN;
  }

  /** The number that a site's file means by a word for this column, or NaN. */
  float statedNumber(String text) {
    if (dates != null) {
      return DateCells.days(dates, text);
    }
    float number = Numeral.of(text).in(style);
    return Float.isNaN(number) ? Numeral.of(text).in(NumberStyle.BY_CELL) : number;
  }

  /** How often each spelling occurs, in their order: those of missing values, or the others. */
  public Map<String, Long> counts(boolean ofMissing) {
    Map<String, Long> counts = new LinkedHashMap<>();
    spellings.stream()
        .filter(each -> each.missing == ofMissing)
        .forEach(each -> counts.merge(each.text, each.count, Long::sum));
    return counts;
  }

  public DoubleSummaryStatistics numbers() {
    return numbers;
  }

  public long missing() {
    return missing;
  }

  public boolean complete() {
    return complete;
  }

  public Optional<NumberStyle> statedStyle() {
    return Optional.ofNullable(stated);
  }

  public Optional<DateOrder> dates() {
    return Optional.ofNullable(dates);
  }
}

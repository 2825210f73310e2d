package io.tributary.common.analysis;

import io.tributary.common.analysis.result.RowCounts;
import io.tributary.common.model.AnalysisRules;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;

/** The sums of all sites, read in the order in which a {@link SumWriter} took them. */
public final class SumReader {
  private static final BigDecimal UNIT = BigDecimal.ONE.divide(SumWriter.ONE);

  private final long[] words;
  private int at;

  /** Begins at the first word. */
  public SumReader(long[] words) {
    this.words = words;
  }

  /** Reads one word. */
  public long whole() {
    return words[at++];
  }

  /** Reads so many. */
  public long[] wholes(int count) {
    at += count;
    return Arrays.copyOfRange(words, at - count, at);
  }

  /** Reads a real number. */
  public double real() {
    return exact().doubleValue();
  }

  /** Reads so many. */
  public double[] reals(int count) {
    double[] values = new double[count];
    Arrays.setAll(values, i -> real());
    return values;
  }

  BigDecimal exact() {
    BigInteger fixed = BigInteger.ZERO;
    for (int i = 0; i < SumWriter.REAL_WORDS; i++) {
      fixed = fixed.add(BigInteger.valueOf(whole()).shiftLeft(i * SumWriter.WORD_BITS));
    }
    return new BigDecimal(fixed).multiply(UNIT);
  }

  /** Reads what {@link SiteRows#writeCounts} wrote. */
  public RowCounts rowCounts(AnalysisRules rules) {
    long used = whole();
    long dropped = whole();
    Map<String, Long> missing = new LinkedHashMap<>();
    rules.columnNames().forEach(name -> missing.put(name, whole()));
    return new RowCounts(used, dropped, missing, Map.of());
  }
}

package io.tributary.client.data.tables;

import io.tributary.client.data.cells.Words;
import io.tributary.common.job.FixedSplit;
import io.tributary.common.job.JobSpec;
import io.tributary.common.random.CounterRandom;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntToLongFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Tells the persons of a table apart by a column whose name says that it identifies them. */
public final class PatientIds {
  /** The {@link #words} of a column that can hardly hold anything but the ids of persons. */
  public static final Pattern EVIDENT_ID =
      Pattern.compile(
          "(.* )?((pat|pt|patient|patienten|subj|usubj|subject|participant|person|customer|client|member|user|nhs) ?(id|no|nr|nbr|num|number|nummer|code|key|identifier|#)|mrn|ssn)");

  /** The {@link #words} of a column of ids. */
  public static final Pattern ID =
      Pattern.compile(EVIDENT_ID + "|[pe]?id|record id|patient|subject|participant|person");

  private static final Pattern OWN_NAME =
      Pattern.compile("(full|patient|patienten|pat|pt|customer)? ?name");
  private static final Pattern CAMEL_HUMP = Pattern.compile("(?<=\\p{Ll})(?=\\p{Lu})|(?=#)");

  /** A column "patient" may also say yes or no. */
  private static final int MIN_PERSONS = 10;

  private final List<String> names;
  private final int[] columns;
  private final long[][] ids;
  private int rows;
  private long @Nullable [] chosen;

  public PatientIds(List<String> names) {
    this.names = List.copyOf(names);
    columns = IntStream.range(0, names.size()).filter(c -> identifies(names.get(c))).toArray();
    ids = new long[columns.length][0];
  }

  private static boolean identifies(String header) {
    String name = words(header);
    return ID.matcher(name).matches() || OWN_NAME.matcher(name).matches();
  }

  /** Returns a column's name as lower-case words with single spaces. */
  public static String words(String name) {
    return CAMEL_HUMP
        .matcher(name)
        .replaceAll(" ")
        .toLowerCase(Locale.ROOT)
        .replaceAll("[^\\p{L}\\p{N}#]+", " ")
        .strip();
  }

  /** Takes the next row. Without an id, it is a person of its own. */
  public void add(String[] cells) {
    for (int c = 0; c < columns.length; c++) {
      if (rows == ids[c].length) {
        ids[c] = Arrays.copyOf(ids[c], rows + rows / 2 + 1);
      }
      String id = Words.tidy(cells[columns[c]]).replace(" ", "");
      ids[c][rows] = Words.isMissing(id) ? rows + 1L : CounterRandom.streamOf(Words.valueKey(id));
    }
    rows++;
  }

  /** Returns a row's person, once all rows are added. The column with the fewest persons counts. */
  public synchronized long of(int row) {
    if (chosen == null) {
      chosen =
          Arrays.stream(ids)
              .filter(column -> persons(column) >= MIN_PERSONS)
              .min(Comparator.comparingLong(this::persons))
              .orElse(new long[0]);
    }
    return chosen.length == 0 ? row + 1L : chosen[row];
  }

  /**
   * Names a column of ids in which one repeats within a site. Two values may be yes and no.
   *
   * @param site a number that the rows of one site share
   */
  Optional<String> repeated(IntToLongFunction site) {
    return IntStream.range(0, columns.length)
        .filter(c -> ID.matcher(words(names.get(columns[c]))).matches())
        .filter(c -> {
          long persons = persons(ids[c]);
          return persons > 2 && persons < rows && persons(withSites(ids[c], site)) < rows;
        })
        .mapToObj(c -> names.get(columns[c]))
        .findFirst();
  }

  private long[] withSites(long[] column, IntToLongFunction site) {
    return IntStream.range(0, rows)
        .mapToLong(row -> CounterRandom.deriveSeed(column[row], site.applyAsLong(row)))
        .toArray();
  }

  private long persons(long[] column) {
    long[] sorted = LongStream.of(column).limit(rows).sorted().toArray();
    return IntStream.range(0, rows).filter(i -> i == 0 || sorted[i - 1] != sorted[i]).count();
  }

  /**
   * Draws a validation set of whole persons, and returns the places of its rows.
   *
   * @param persons that of each row
   * @param minRows that the set has, unless they are over half of all
   */
  public static BitSet heldOut(long[] persons, JobSpec job, int minRows) {
    Map<Double, List<Integer>> byDraw =
        IntStream.range(0, persons.length)
            .boxed()
            .collect(
                Collectors.groupingBy(
                    row -> new CounterRandom(FixedSplit.seed(job), persons[row]).nextDouble()));
    BitSet held = new BitSet();
    int count = 0;
    for (var person : byDraw.entrySet().stream().sorted(Map.Entry.comparingByKey()).toList()) {
      boolean wanted =
          person.getKey() < job.data().heldOutShare()
              || count < Math.min(minRows, persons.length / 2);
      count += person.getValue().size();
      if (wanted && (count < persons.length || job.rounds() == 0 || held.isEmpty())) {
        person.getValue().forEach(held::set);
      }
    }
    return held;
  }
}

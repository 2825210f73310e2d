package io.tributary.client.train.data;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataProblem.Severity;
import io.tributary.client.data.DataProblem.Topic;
import io.tributary.client.data.files.DataErrors;
import io.tributary.client.data.tables.PersonCount;
import io.tributary.common.model.Feature;
import io.tributary.common.model.TableConfig;
import io.tributary.common.wire.SiteCheck;
import io.tributary.training.table.ScaledRows;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A site's training rows as they may enter exact sums. The sum over a class, a value or a piece
 * that few persons have would show them, so each is left with no person or with enough.
 */
public final class CoarseRows {
  /** That of a site whose policy states none. */
  public static final int DEFAULT_LEAST_CELL = 10;

  private final TableConfig model;
  private final ScaledRows all;
  private final IntToLongFunction persons;
  private final int leastCell;
  private final BitSet smallClasses = new BitSet();
  private final int classesLeft;
  private final PersonCount everyone;
  private final int[] kept;
  private final List<Integer> ownPersons = new ArrayList<>(); // by cell
  private final List<RareCells> columns;
  private final int[] summed; // the kept rows, but for those that merging would misstate
  private final List<RareCells> ofSummed;
  private @Nullable ScaledRows merged;

  /** Counts the persons of the rows. A least cell of 1 changes none. */
  public CoarseRows(TableConfig model, ScaledRows all, IntToLongFunction persons, int leastCell) {
    this(model, all, persons, leastCell, List.of());
  }

  /** The same for a site that knows which cells have enough persons at all sites together. */
  CoarseRows(
      TableConfig model,
      ScaledRows all,
      IntToLongFunction persons,
      int leastCell,
      List<Boolean> enoughInAll) {
    this.model = model;
    this.all = all;
    this.persons = persons;
    this.leastCell = leastCell;
    float[] row = new float[model.inputs() + 1];
    int[] labels = new int[all.count()];
    List<String> classes = model.label().classes();
    everyone = new PersonCount(leastCell);
    IntStream.range(0, all.count()).mapToLong(persons).forEach(everyone::add);
    // Such columns have a cell of the totals for every row, however few rows this site has.
    if (!enoughInAll.isEmpty()
        && model.features().stream()
            .allMatch(each -> each.knots() != null || each.unseen() != null)) {
      everyone.hasEnoughInAll();
    }
    PersonCount[] counts = PersonCount.forCells(classes == null ? 0 : classes.size(), leastCell);
    for (int i :
        classes != null && leastCell > 1
            ? byPerson(IntStream.range(0, labels.length))
            : new int[0]) {
      all.source().read(i, row);
      labels[i] = (int) row[model.inputs()];
      counts[labels[i]].add(persons.applyAsLong(i));
    }
    Consumer<PersonCount> pool =
        cell -> {
          ownPersons.add(cell.allPersons());
          if (!enoughInAll.isEmpty() && enoughInAll.get(ownPersons.size() - 1)) {
            cell.hasEnoughInAll();
          }
        };
    Stream.of(counts).forEachOrdered(pool);
    for (int label = 0; label < counts.length; label++) {
      smallClasses.set(label, counts[label].isSmall());
    }
    classesLeft = (int) Stream.of(counts).filter(PersonCount::isEnough).count();
    kept = IntStream.range(0, labels.length).filter(i -> !smallClasses.get(labels[i])).toArray();
    columns = counted(kept, pool);
    // Leaving rows out could make a cell of the totals small, which no site would notice.
    summed = classes == null && enoughInAll.isEmpty() ? withoutMisstated() : kept;
    ofSummed = summed.length == kept.length ? columns : counted(summed, cell -> {});
  }

  private int[] byPerson(IntStream rows) {
    return rows.boxed()
        .sorted(Comparator.comparingLong(persons::applyAsLong))
        .mapToInt(Integer::intValue)
        .toArray();
  }

  private List<RareCells> counted(int[] rows, Consumer<PersonCount> beforeSettling) {
    if (leastCell == 1) {
      return List.of();
    }
    List<RareCells> cells =
        model.features().stream().map(feature -> RareCells.of(feature, leastCell)).toList();
    float[] row = new float[model.inputs() + 1];
    for (int i : byPerson(IntStream.of(rows))) {
      all.source().read(i, row);
      for (int f = 0; f < cells.size(); f++) {
        cells.get(f).count(row[f], persons.applyAsLong(i));
      }
    }
    cells.stream().flatMap(RareCells::cells).forEachOrdered(beforeSettling);
    cells.forEach(RareCells::settle);
    return cells;
  }

  /**
   * A number has no bound, so the costs of one grave patient would go to the ordinary ones that he
   * is merged with. A site that would lose most of its rows merges them all the same.
   */
  private int[] withoutMisstated() {
    int[] merging = merging().toArray();
    float[] row = new float[model.inputs() + 1];
    int[] left =
        IntStream.of(kept)
            .filter(i -> {
              all.source().read(i, row);
              return IntStream.of(merging).noneMatch(f -> columns.get(f).misstates(row[f]));
            })
            .toArray();
    PersonCount remaining = new PersonCount(leastCell);
    IntStream.of(left).mapToLong(persons).forEach(remaining::add);
    return remaining.isEnough() && 2 * left.length >= kept.length ? left : kept;
  }

  private IntStream merging() {
    return IntStream.range(0, columns.size()).filter(f -> columns.get(f).merges());
  }

  /**
   * Returns this site's persons in each cell. A capped count would be known, and so hide nothing.
   */
  long[] counts() {
    return ownPersons.stream().mapToLong(count -> count).toArray();
  }

  /** Returns the rows without those of small classes, and with their rare cells merged. */
  public synchronized ScaledRows rows() {
    if (merged == null) {
      merged = mergedOnReading().assembled(model.inputs() + 1);
    }
    return merged;
  }

  private ScaledRows mergedOnReading() {
    return new ScaledRows(
        summed.length,
        (index, into) -> {
          all.source().read(summed[index], into);
          for (int f = 0; f < ofSummed.size(); f++) {
            into[f] = ofSummed.get(f).merged(into[f]);
          }
        });
  }

  public BitSet smallClasses() {
    return (BitSet) smallClasses.clone();
  }

  /** Says why too little is left. It names the rule and no class, so a coordinator may hear it. */
  public Optional<String> refusal() {
    boolean tooFew =
        everyone.isSmall()
            || (!smallClasses.isEmpty() && (classesLeft < 2 || 2 * kept.length < all.count()));
    return tooFew
        ? Optional.of(
            "exact sums need at least %d training rows%s (policy.least-cell), each of another person, and this site has fewer%s"
                .formatted(
                    leastCell,
                    everyone.isSmall() ? "" : " of a class",
                    everyone.isSmall()
                        ? ""
                        : ". From three sites on, it can take part with `privacy: {masked: true, least-cell: "
                            + leastCell
                            + "}`"))
        : Optional.empty();
  }

  /**
   * Names the columns that change for so many persons that a coordinator may hear it. The label
   * stands for a class that is left out, of which a refusal would tell as much.
   */
  public List<String> widelyMerged() {
    PersonCount[] changed =
        PersonCount.forCells(columns.size(), Math.max(leastCell, SiteCheck.LEAST_COUNT));
    int[] merging = merging().toArray();
    float[] row = new float[model.inputs() + 1];
    for (int i : kept) {
      all.source().read(i, row);
      for (int f : merging) {
        if (columns.get(f).merged(row[f]) != row[f]) {
          changed[f].add(persons.applyAsLong(i));
        }
      }
    }
    return IntStream.rangeClosed(0, columns.size())
        .filter(f -> f < columns.size() ? changed[f].isEnough() : !smallClasses.isEmpty())
        .mapToObj(f -> f < columns.size() ? model.features().get(f).name() : model.label().name())
        .toList();
  }

  /**
   * Names the categories with a merged value, which loses its effect. It is for the data's owner.
   */
  public List<String> mergedCategories() {
    return merging()
        .mapToObj(model.features()::get)
        .filter(Feature::categorical)
        .map(Feature::name)
        .toList();
  }

  /** Gives the {@link #summary} as a warning about a file. */
  public Optional<DataProblem> warning(String path) {
    Topic topic = smallClasses.isEmpty() ? Topic.MERGED_VALUES : Topic.SMALL_CLASSES;
    return summary().map(text -> new DataProblem(Severity.WARNING, path, null, text, topic));
  }

  /** Says what is left out and merged, for the site's own eyes. */
  public Optional<String> summary() {
    List<String> names = merging().mapToObj(f -> model.features().get(f).name()).toList();
    String classes =
        smallClasses.isEmpty()
            ? ""
            : "leave out the %d rows of the classes %s"
                .formatted(
                    all.count() - kept.length,
                    DataErrors.shown(
                        smallClasses.stream().mapToObj(model.label().classes()::get).toList()));
    String cells =
        names.isEmpty()
            ? ""
            : "merge rare values in "
                + DataErrors.shown(names)
                + " with commoner ones, such as an extreme number with a less extreme one"
                + (summed.length == kept.length
                    ? ""
                    : ". They leave out %d rows, whose labels would go to quite other values"
                        .formatted(kept.length - summed.length));
    return classes.isEmpty() && cells.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "so that no exact sum shows fewer than %d persons (policy.least-cell), the sums %s"
                .formatted(
                    leastCell,
                    classes + (classes.isEmpty() || cells.isEmpty() ? "" : ", and ") + cells));
  }
}

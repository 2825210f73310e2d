package io.tributary.client.train.internal.data;

import io.tributary.client.data.internal.files.DataErrors;
import io.tributary.client.data.internal.tables.PersonCount;
import io.tributary.common.model.Feature;
import io.tributary.common.model.TableConfig;
import io.tributary.common.wire.SiteCheck;
import io.tributary.training.table.ScaledRows;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A site's training rows as they may enter exact sums. The sum over a class, a value or a piece
 * that few persons have would show them, so each is left with no person or with enough.
 */
public final class CoarseRows {
  private static final String MERGE = "merge rare values in ";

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
    for (int i = 0; classes != null && leastCell > 1 && i < labels.length; i++) {
      all.source().read(i, row);
      labels[i] = (int) row[model.inputs()];
      counts[labels[i]].add(persons.applyAsLong(i));
    }
    Consumer<PersonCount> pool =
        cell -> {
          ownPersons.add(cell.persons());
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
    columns =
        leastCell == 1
            ? List.of()
            : model.features().stream().map(feature -> RareCells.of(feature, leastCell)).toList();
    for (int i = 0; !columns.isEmpty() && i < kept.length; i++) {
      all.source().read(kept[i], row);
      for (int f = 0; f < columns.size(); f++) {
        columns.get(f).count(row[f], persons.applyAsLong(kept[i]));
      }
    }
    columns.stream().flatMap(RareCells::cells).forEachOrdered(pool);
    columns.forEach(RareCells::settle);
  }

  /** Returns this site's persons in each cell, counted up to the least cell. */
  long[] counts() {
    return ownPersons.stream().mapToLong(count -> count).toArray();
  }

  /** Returns the rows without those of small classes, and with their rare cells merged. */
  public ScaledRows rows() {
    return new ScaledRows(
        kept.length,
        (index, into) -> {
          all.source().read(kept[index], into);
          for (int f = 0; f < columns.size(); f++) {
            into[f] = columns.get(f).merged(into[f]);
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
    int[] merging =
        IntStream.range(0, columns.size()).filter(f -> columns.get(f).merges()).toArray();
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
    return IntStream.range(0, columns.size())
        .filter(f -> columns.get(f).merges())
        .mapToObj(model.features()::get)
        .filter(Feature::categorical)
        .map(Feature::name)
        .toList();
  }

  /** Whether a {@link #summary} tells of merging alone, which leaves nothing to mend. */
  public static boolean onlyMerges(String summary) {
    return summary.contains("(policy.least-cell), the sums " + MERGE);
  }

  /** Says what is left out and merged, for the site's own eyes. */
  public Optional<String> summary() {
    List<String> merged =
        IntStream.range(0, columns.size())
            .filter(f -> columns.get(f).merges())
            .mapToObj(f -> model.features().get(f).name())
            .toList();
    String classes =
        smallClasses.isEmpty()
            ? ""
            : "leave out the %d rows of the classes %s"
                .formatted(
                    all.count() - kept.length,
                    DataErrors.shown(
                        smallClasses.stream().mapToObj(model.label().classes()::get).toList()));
    String cells =
        merged.isEmpty()
            ? ""
            : MERGE
                + DataErrors.shown(merged)
                + " with commoner ones, such as an extreme number with a less extreme one";
    return classes.isEmpty() && cells.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "so that no exact sum shows fewer than %d persons (policy.least-cell), the sums %s"
                .formatted(
                    leastCell,
                    classes + (classes.isEmpty() || cells.isEmpty() ? "" : ", and ") + cells));
  }
}

package io.tributary.client.agent;

import io.tributary.client.SiteConfig;
import io.tributary.client.config.DatasetNames;
import io.tributary.client.config.SiteDatasets;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.WeakHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;

/**
 * Finds persons and images that are in data sets with separate privacy budgets. They would give
 * away the sum of both budgets, so the site takes no private job on either data set. Safe on any
 * thread.
 */
@NullMarked
public final class BudgetOverlap {
  /** The hashes of the persons and images, ascending and distinct. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Hashes(long[] persons, long[] images) {
    static Hashes of(SiteData data) {
      return new Hashes(
          data.persons().sorted().distinct().toArray(),
          data.images().stream()
              .flatMapToLong(all -> IntStream.range(0, all.count()).mapToLong(all::identity))
              .sorted()
              .distinct()
              .toArray());
    }
  }

  private final SiteConfig site;
  private final Function<String, SiteData> newest;
  private final Predicate<String> isOpen;
  private final Map<SiteData, Hashes> known = new WeakHashMap<>();

  /**
   * Compares the data that a site holds.
   *
   * @param newest the data of the data set with that name; it throws if there is none
   * @param isOpen false for a data set that could not be read so far
   */
  public BudgetOverlap(
      SiteConfig site, Function<String, SiteData> newest, Predicate<String> isOpen) {
    this.site = site;
    this.newest = newest;
    this.isOpen = isOpen;
  }

  /** Reads the site's files, for a report on a job; see {@link #objections}. */
  public static List<String> inFiles(SiteConfig site, JobSpec job) {
    return new BudgetOverlap(
            site, name -> SiteData.read(site.forDataset(name).data(), null), name -> true)
        .objections(job);
  }

  /** The data sets that another budget covers than the job's, if the site reads both itself. */
  public List<String> underOtherBudgets(JobSpec job) {
    Map<String, SiteDatasets.Entry> others = new TreeMap<>(site.offeredDatasets().byName());
    others.values().removeIf(entry -> entry.source() == null);
    SiteDatasets.Entry own = others.remove(SiteDatasets.nameIn(job));
    others
        .values()
        .removeIf(other -> own == null || (own.ownBudget() == null && other.ownBudget() == null));
    return List.copyOf(others.keySet());
  }

  /** Why the site must refuse a job. The sentences tell of its data, so they stay at the site. */
  public synchronized List<String> objections(JobSpec job) {
    List<String> others = underOtherBudgets(job);
    if (!job.protectsRecords() || others.isEmpty()) {
      return List.of();
    }
    Hashes own = hashesOf(SiteDatasets.nameIn(job));
    return own.persons().length == 0 && own.images().length == 0
        ? List.of()
        : others.stream().flatMap(name -> objection(own, name).stream()).toList();
  }

  /**
   * A data set that is unreadable and has spent nothing stops no other: it is compared before its
   * own first private task.
   */
  private Optional<String> objection(Hashes own, String name) {
    if (!isOpen.test(name) && !hasSpent(name)) {
      return Optional.empty();
    }
    Hashes other;
    try {
      other = hashesOf(name);
    } catch (UserErrorException | TaskRefusedException e) {
      if (Outlook.READING.isThatOf(e)) {
        throw e;
      }
      return hasSpent(name)
          ? Optional.of(
              "%s has spent of another privacy budget, and cannot be checked for the same persons or images (%s): put it back, or take it out of the site's file"
                  .formatted(DatasetNames.keyOf(name), e.getMessage()))
          : Optional.empty();
    }
    return shared(own.persons(), other.persons(), "persons")
        .or(() -> shared(own.images(), other.images(), "images"))
        .map(some ->
            "%s are also in %s, under another privacy budget, so they would give away the sum of both: set one budget for the whole site"
                .formatted(some, DatasetNames.keyOf(name)));
  }

  private static Optional<String> shared(long[] own, long[] other, String what) {
    long count = LongStream.of(own).filter(hash -> Arrays.binarySearch(other, hash) >= 0).count();
    return count == 0 ? Optional.empty() : Optional.of(count + " of " + own.length + " " + what);
  }

  private Hashes hashesOf(String name) {
    return known.computeIfAbsent(newest.apply(name), Hashes::of);
  }

  private boolean hasSpent(String name) {
    return !site.readAccount().statement(name).runs().isEmpty();
  }
}

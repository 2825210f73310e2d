package io.tributary.coordinator.job;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** In which of a job's own rounds each site's update went into the model. */
@NullMarked
public final class SiteRounds {
  private final SortedMap<String, BitSet> trainedIn = new TreeMap<>();
  private int rounds;

  /** Counts a job's records, from its first one on. */
  public static SiteRounds of(List<RoundRecord> records) {
    SiteRounds counted = new SiteRounds();
    records.forEach(counted::add);
    return counted;
  }

  /** Returns the sites whose updates are in a record's model. */
  public static List<RoundRecord.Site> aggregated(RoundRecord record) {
    return record.sites().stream().filter(site -> site.state().equals("folded")).toList();
  }

  /** Takes the job's next record. */
  public void add(RoundRecord record) {
    for (RoundRecord.Site site : aggregated(record)) {
      trainedIn.computeIfAbsent(site.site(), any -> new BitSet()).set(record.round());
      rounds = record.round();
    }
  }

  /** Returns how many rounds were committed. */
  public int rounds() {
    return rounds;
  }

  /** Returns each contributor's rounds. A site with 0 took part only in the first solved head. */
  public SortedMap<String, Integer> bySite() {
    SortedMap<String, Integer> counts = new TreeMap<>();
    trainedIn.forEach((site, own) -> counts.put(site, own.get(1, rounds + 1).cardinality()));
    return counts;
  }

  /** Returns the runs of rounds without a site, such as "2" and "5 to 9". */
  public List<String> missedBy(String site) {
    BitSet own = trainedIn.getOrDefault(site, new BitSet());
    List<String> runs = new ArrayList<>();
    int first = own.nextClearBit(1);
    while (first <= rounds) {
      int back = own.nextSetBit(first);
      int last = back < 0 ? rounds : back - 1;
      runs.add(first == last ? String.valueOf(first) : first + " to " + last);
      first = own.nextClearBit(last + 1);
    }
    return runs;
  }
}

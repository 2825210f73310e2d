package io.tributary.coordinator.round;

import io.tributary.common.tls.SiteName;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Whether a job can go on with the sites that it has, as a pure function of where each site stands.
 * The page, {@code job status} and events all show the cause that is worked out here.
 *
 * @param sites every site that the job could use
 * @param needed how many of them must be ready
 * @param complete whether no other site can connect without a new invitation
 */
@NullMarked
public record Attendance(SortedMap<SiteName, Standing> sites, int needed, boolean complete) {
  /** The reason of a site that does not exist. It may count as a decline, but is not called one. */
  public static final String STRANGER =
      "no site of this name has a certificate or an invitation, see `tributary certs list`";

  private static final int MAX_NAMES = 20;
  private static final int MAX_REASONS = 10;

  /** Where a site stands with a job. */
  public enum Kind {
    /** It can take a task now, or has delivered this round's update. */
    READY,
    /** It is connected, and its answer is still to come. */
    ASKED,
    AWAY,
    /** It waits for its steward, or for the end of its quiet hours. */
    POSTPONED,
    /** It has accepted the job, but its task in this round failed. A restart may help. */
    FAILING,
    DECLINED
  }

  /** Where a site stands, and why in words for people. */
  public record Standing(Kind kind, String reason) {
    public static final Standing READY = new Standing(Kind.READY, "");
  }

  /** What the job should do, from best to worst. */
  public enum Outlook {
    RUNS,
    WAITS,
    FAILS
  }

  public Outlook outlook() {
    if (count(Kind.READY) >= needed) {
      return Outlook.RUNS;
    }
    int declined = count(Kind.DECLINED);
    int failing = count(Kind.FAILING);
    // A task that fails at every site points to the job, not to the sites.
    int possible = failing > 1 && failing + declined == sites.size() ? 0 : sites.size() - declined;
    boolean hopeless =
        complete
            ? possible < needed && possible < sites.size()
            : possible == 0 && sites.size() >= needed;
    return hopeless ? Outlook.FAILS : Outlook.WAITS;
  }

  public int count(Kind kind) {
    return (int) sites.values().stream().filter(site -> site.kind() == kind).count();
  }

  /**
   * Names the sites that the job waits for. The declines follow, since they may show a mistake in
   * the job.
   */
  public Listing awaited() {
    Listing named = missing();
    int unknown = needed - sites.size() + count(Kind.DECLINED);
    if (unknown > 0) {
      named =
          named.then(
              (named.text().isEmpty() ? "" : "; ")
                  + unknown
                  + (unknown == 1 ? " more site" : " more sites")
                  + " to join");
    }
    return withDeclines(named);
  }

  /** Says why the job ends without its sites, with the declines first. */
  public Listing failure() {
    String tooFew = "only %s of at least %s can take part".formatted(count(Kind.READY), needed);
    return withDeclines(Listing.of(tooFew)).then(". Missing: ", missing());
  }

  private Listing missing() {
    return reasons(site -> site.kind() != Kind.READY && site.kind() != Kind.DECLINED);
  }

  private Listing withDeclines(Listing start) {
    Standing stranger = new Standing(Kind.DECLINED, STRANGER);
    Listing declined = reasons(site -> site.kind() == Kind.DECLINED && !site.equals(stranger));
    return start.then(". Declined by ", declined).then(". Unknown: ", reasons(stranger::equals));
  }

  private Listing reasons(Predicate<Standing> wanted) {
    SortedMap<String, String> reasons = new TreeMap<>();
    sites.forEach((site, standing) -> {
      if (wanted.test(standing)) {
        reasons.put(site.value(), standing.reason());
      }
    });
    return listing(reasons);
  }

  /** Lists sites with their reasons on one line. Sites with the same reason stand together. */
  public static String listed(Map<String, String> reasonsBySite) {
    return listing(reasonsBySite).text();
  }

  /** As {@link #listed}, with the sites that the line has room for. */
  public static Listing listing(Map<String, String> reasonsBySite) {
    Map<String, List<String>> byReason = new LinkedHashMap<>();
    reasonsBySite.forEach(
        (site, why) -> byReason.computeIfAbsent(why, _ -> new ArrayList<>()).add(site));
    List<String> groups = new ArrayList<>();
    byReason.forEach((why, group) -> groups.add(names(group) + ": " + why));
    return new Listing(
        first(MAX_REASONS, "; ", groups),
        byReason.values().stream()
            .limit(MAX_REASONS)
            .flatMap(group -> group.stream().limit(MAX_NAMES))
            .toList());
  }

  /**
   * Finds the {@link #listed} sites in a reason from the ledger or the admin API, which have only
   * its text. It is for the readers of those two formats.
   */
  public static List<String> namedIn(@Nullable String reason) {
    return Pattern.compile("([\\w.-]+)[,:] ")
        .matcher(Objects.toString(reason, ""))
        .results()
        .map(site -> site.group(1))
        .toList();
  }

  /** Lists the first names, and counts the rest. */
  public static String names(List<String> sites) {
    return first(MAX_NAMES, ", ", sites);
  }

  private static String first(int max, String separator, List<String> all) {
    return all.size() <= max
        ? String.join(separator, all)
        : String.join(separator, all.subList(0, max))
            + separator
            + "and "
            + (all.size() - max)
            + " more";
  }
}

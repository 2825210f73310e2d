package io.tributary.simulation.virtual;

import io.tributary.client.analysis.SiteAnalysis;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableColumns;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.tls.SiteName;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** What real sites with the default policy would say to an analysis of their rows. */
public final class AnalysisPreview {
  /** A simulation leaves the committee out, and so would not notice that the job lacks one. */
  public static final String NEEDS_MEMBERS =
      "with more than %1$s real sites, secure aggregation needs privacy.members: the names of %2$s to %1$s sites that unmask each sum"
          .formatted(PrivacyRules.MOST_MEMBERS, PrivacyRules.FEWEST_MEMBERS);

  private static final int MAX_NAMED = 20;

  private AnalysisPreview() {}

  /**
   * Whether small counts would make a site with these rows refuse, or withhold a figure. Rows that
   * cannot be read yet may have such counts.
   */
  public static boolean isSmall(JobSpec job, Table table, int[] rows) {
    TableColumns columns = new TableColumns(table, rows, job.analysis());
    if (columns.check().refusal() != null) {
      return true;
    }
    SiteAnalysis<?> site = SiteAnalysis.open(job, SiteTerms.simulated(SitePolicy.DEFAULT), columns);
    return site.refusal().isPresent() || site.withholds();
  }

  /** Why a site with these rows would refuse, each reason with its remedy. */
  private static List<String> refusals(JobSpec job, TableColumns columns) {
    if (columns.check().refusal() != null) {
      return List.of(columns.check().refusal());
    }
    return Stream.concat(
            PolicyChecks.objectionToModel(SiteTerms.simulated(SitePolicy.DEFAULT), job).stream(),
            SiteAnalysis.open(job, SiteTerms.simulated(SitePolicy.DEFAULT), columns)
                .verdicts()
                .stream()
                .flatMap(verdict ->
                    verdict.breaches().stream()
                        .map(breach ->
                            "the rule that " + verdict.rule() + " is broken (" + breach + ")")))
        .toList();
  }

  /**
   * Checks the table of a simulated analysis, and returns the refusals by site. The table is the
   * user's own, so the messages name its cells.
   *
   * @throws UserErrorException if a cell cannot be used
   */
  public static SortedMap<String, List<String>> check(
      SimulationOptions options, Consumer<String> warnings) {
    JobSpec job = options.job();
    SortedMap<String, List<String>> refusals = new TreeMap<>();
    if (!job.method().isAnalysis()) {
      return refusals;
    }
    if (options.data() instanceof TableRows data) {
      checkTable(options, data, warnings);
    }
    var sites = options.data().deal(job, options.partition(), options.sites(), 1);
    sites
        .keySet()
        .removeIf(site -> !job.namedSites().isEmpty() && !job.namedSites().contains(site.value()));
    sites.forEach((name, site) ->
        refusals.put(
            name.value(), refusals(job, ((SiteTable) site.data().get()).columns(job.analysis()))));
    refusals.values().removeIf(List::isEmpty);
    describe(refusals, sites.size(), warnings);
    if (job.masksUpdates()
        && job.privacy().members() == null
        && sites.size() > PrivacyRules.MOST_MEMBERS) {
      warnings.accept(NEEDS_MEMBERS);
    }
    return refusals;
  }

  private static void checkTable(
      SimulationOptions options, TableRows data, Consumer<String> warnings) {
    JobSpec job = options.job();
    SortedMap<SiteName, int[]> shares = data.shares(job, options.partition(), options.sites());
    long withoutSite =
        data.table().rows() - shares.values().stream().mapToLong(rows -> rows.length).sum();
    if (withoutSite > 0) {
      warnings.accept(
          "%s of %s rows belong to no site, and are left out%s"
              .formatted(
                  withoutSite,
                  data.table().rows(),
                  data.siteColumn() == null
                      ? ""
                      : ": they have no value in " + OneLine.of(data.siteColumn())));
    }
    shares
        .keySet()
        .removeIf(site -> !job.namedSites().isEmpty() && !job.namedSites().contains(site.value()));
    int[] dealt = shares.values().stream().flatMapToInt(IntStream::of).sorted().toArray();
    AnalysisTableCheck.require(job, data.table(), dealt, warnings);
  }

  private static void describe(
      Map<String, List<String>> refusals, int sites, Consumer<String> warnings) {
    Map<String, List<String>> byReason = new LinkedHashMap<>();
    refusals.forEach((site, reasons) ->
        reasons.forEach(
            reason -> byReason.computeIfAbsent(reason, any -> new ArrayList<>()).add(site)));
    byReason.forEach((reason, names) ->
        warnings.accept(
            "under a real site's default policy, %s of %s sites would refuse this job (%s%s): %s"
                .formatted(
                    names.size(),
                    sites,
                    names.stream().limit(MAX_NAMED).collect(Collectors.joining(", ")),
                    names.size() > MAX_NAMED ? ", ..." : "",
                    OneLine.of(reason, Integer.MAX_VALUE))));
  }
}

package io.tributary.cli.job;

import io.tributary.client.data.tables.Table;
import io.tributary.client.draft.ColumnProfile;
import io.tributary.client.draft.JobDraft;
import io.tributary.common.analysis.SumFormat;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.model.AnalysisRules.Method;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.usage.Require;
import io.tributary.simulation.virtual.AnalysisPreview;
import io.tributary.simulation.virtual.Partition;
import io.tributary.simulation.virtual.TableRows;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The part of an analysis's draft that depends on its sites: how many, and who applies the
 * disclosure rules.
 */
final class DraftSites {
  private static final int DEFAULT_COUNT = 2;

  private final Table table;
  private final Method method;
  private final int count;
  private final List<int[]> shares;
  private final String origin;
  private final TableRows rows;
  private final boolean isNatural;

  /** Takes the sites that a column or the files suggest; otherwise deals the rows evenly. */
  DraftSites(
      Table table, Method method, Optional<ColumnProfile> siteColumn, @Nullable Integer stated) {
    this.table = table;
    this.method = method;
    int files = new TableRows(table, null, null, null).naturalSites(false).size();
    // Where both agree, the files name the sites, as they do in a simulation.
    String column =
        siteColumn
            .filter(found -> found.values().size() != files)
            .map(found -> found.column().name())
            .orElse(null);
    rows = new TableRows(table, column, null, null);
    Collection<List<Integer>> natural = rows.naturalSites(true).values();
    isNatural =
        natural.size() > 1
            && natural.size() <= SumFormat.MAX_SITES
            && (stated == null || stated == natural.size());
    count = isNatural ? natural.size() : Objects.requireNonNullElse(stated, DEFAULT_COUNT);
    Require.that(
        count >= 1 && count <= SumFormat.MAX_SITES,
        "--sites is " + count + " but must be 1 to " + SumFormat.MAX_SITES);
    shares =
        isNatural
            ? natural.stream().map(share -> share.stream().mapToInt(row -> row).toArray()).toList()
            : IntStream.range(0, count)
                .mapToObj(site ->
                    IntStream.range(0, table.rows())
                        .filter(row -> Math.floorMod(CounterRandom.deriveSeed(row), count) == site)
                        .toArray())
                .toList();
    origin =
        stated != null
            ? ""
            : JobDraft.ASSUMED
                + "there are "
                + count
                + " sites"
                + (!isNatural
                    ? ""
                    : column == null
                        ? ", one for each file"
                        : ", one for each value of " + OneLine.of(column))
                + "; --sites sets another number\n";
  }

  /** Completes a job whose text ends inside its analysis block. */
  String complete(String start) {
    boolean canMask = count >= PrivacyRules.FEWEST_MEMBERS;
    String head =
        method == Method.TREES
            ? start
            : start
                + "  # Two results that differ by a few patients expose them. From a paper's first job on, list\n  # all its columns here, so that every job uses the same rows.\n  # complete: [a, b]\n";
    JobSpec job = JobSpec.fromYaml(head + cohort());
    String atSites = head + ending(job, false, canMask);

    if (shares.stream().noneMatch(share -> AnalysisPreview.isSmall(job, table, share))) {
      return atSites;
    }
    if (canMask || method == Method.KAPLAN_MEIER) {
      return head
          + "  cells: pooled  # sites have small counts, so the disclosure rules apply to their total\n"
          + ending(job, true, canMask);
    }
    return atSites
        + JobDraft.WARNING
        + "a site with small counts will refuse this job or withhold figures. From --sites "
        + PrivacyRules.FEWEST_MEMBERS
        + " on, the draft pools the counts under secure aggregation\n";
  }

  private String cohort() {
    return "round: {cohort: " + count + "}  # how many sites\n" + origin;
  }

  /** Not all of many sites can be on the committee that unmasks a sum, so the job must name it. */
  private String secureAggregation(JobSpec job) {
    String line =
        "privacy: {masked: true%s}  # secure aggregation: one site's count may be of a single row\n";
    if (count <= PrivacyRules.MOST_MEMBERS) {
      return line.formatted("");
    }
    if (!isNatural) {
      return line.formatted("") + JobDraft.WARNING + AnalysisPreview.NEEDS_MEMBERS + "\n";
    }
    List<String> members =
        rows.deal(job, Partition.parse("by-file"), count, 1).keySet().stream()
            .limit(PrivacyRules.MOST_MEMBERS)
            .map(site -> "'" + site.value() + "'")
            .toList();
    return line.formatted(", members: " + members)
        + JobDraft.WARNING
        + "privacy.members names the sites that unmask each sum, as the table calls them: if their certificates have other names, write those\n";
  }

  private String ending(JobSpec job, boolean pooled, boolean canMask) {
    StringBuilder text = new StringBuilder(cohort());
    if ((pooled || method == Method.TREES) && canMask) {
      text.append(secureAggregation(job));
    } else if (pooled || method == Method.TREES) {
      text.append(JobDraft.EACH_SITE + "policy.require: nothing\n");
      text.append(
          JobDraft.WARNING
              + "secure aggregation needs "
              + PrivacyRules.FEWEST_MEMBERS
              + " sites. Without it, the coordinator sees each site's counts, small ones too\n");
    }
    return text
        + "# A site that requires differential privacy must list the method: policy.analyses: ["
        + method
        + "]\n";
  }
}

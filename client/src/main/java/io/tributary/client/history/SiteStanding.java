package io.tributary.client.history;

import io.tributary.client.config.DatasetNames;
import io.tributary.client.config.SiteDatasets;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.client.terms.PrivateTerms;
import io.tributary.common.job.Requirement;
import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.page.Sheet.Look;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Answers a steward's first questions: what waits, what has left, and what may still be spent. */
public final class SiteStanding {
  private static final int MAX_NAMES = 3;

  private SiteStanding() {}

  public static Map<String, Cell> facts(SpendAccount account, List<JobRecord> jobs) {
    Map<String, Cell> facts = new LinkedHashMap<>();
    facts.put("waits for you", Cell.of(waiting(jobs), Look.SCORE));
    facts.put("has left this site", Cell.of(left(jobs), Look.SCORE));
    Map<String, SiteDatasets.Entry> datasets = account.budgets().datasets().byName();
    perDataset(
        "may still be spent",
        datasets.keySet().stream()
            .collect(Collectors.toMap(name -> name, name -> budget(account, name))),
        Look.SCORE,
        facts);
    perDataset(
        "this site requires",
        datasets.entrySet().stream()
            .collect(Collectors.toMap(Map.Entry::getKey, it -> required(it.getValue().policy()))),
        Look.PLAIN,
        facts);
    return facts;
  }

  /** One fact for the whole site, unless its data sets differ. */
  private static void perDataset(
      String name, Map<String, String> byDataset, Look look, Map<String, Cell> into) {
    boolean differ = Set.copyOf(byDataset.values()).size() > 1;
    byDataset.entrySet().stream()
        .sorted(Map.Entry.comparingByKey())
        .forEach(each ->
            into.put(
                differ ? name + ", for " + DatasetNames.keyOf(each.getKey()) : name,
                Cell.of(each.getValue(), look)));
  }

  private static String waiting(List<JobRecord> jobs) {
    List<String> names = jobs.stream().filter(JobRecord::waits).map(JobRecord::name).toList();
    if (names.isEmpty()) {
      return "Nothing";
    }
    return count(names.size())
        + (names.size() > MAX_NAMES ? "" : " (" + String.join(", ", names) + ")");
  }

  private static String left(List<JobRecord> jobs) {
    List<JobRecord> sent = jobs.stream().filter(JobRecord::sentResults).toList();
    if (sent.isEmpty()) {
      return jobs.stream().allMatch(job -> job.left().isEmpty())
          ? "Nothing"
          : "No results (only answers to the coordinator's plans)";
    }
    long exact = sent.stream().filter(job -> job.epsilon() == null).count();
    return "Results of %s (%d with noise, %d without)"
        .formatted(count(sent.size()), sent.size() - exact, exact);
  }

  private static String count(int jobs) {
    return jobs + (jobs == 1 ? " job" : " jobs");
  }

  private static String budget(SpendAccount account, String dataset) {
    SpendAccount.Statement now = account.statement(dataset);
    String delta = PrivateTerms.shown(now.delta());
    if (now.budget() == null) {
      return "No limit (this site has no budget; private jobs have spent epsilon %s, at delta %s)"
          .formatted(Sheet.number(now.spent()), delta);
    }
    String reserved = Sheet.number(now.withRunsUnderWay());
    String spent =
        now.withRunsUnderWay() == 0
            ? "Nothing is spent yet."
            : "Spent so far: %s%s. Epsilons do not simply add up, and a job with DP-SGD may need more room than its epsilon."
                .formatted(
                    Sheet.number(now.spent()),
                    reserved.equals(Sheet.number(now.spent()))
                        ? ""
                        : ", and " + reserved + " when the running jobs have ended");
    return "Epsilon %s (by one more job, within the budget of %s, at delta %s. %s)"
        .formatted(
            Sheet.number(account.largestJobThatFits(dataset)),
            Sheet.number(now.budget()),
            delta,
            spent);
  }

  private static String required(SitePolicy policy) {
    String protection =
        switch (policy.require()) {
          case DIFFERENTIAL_PRIVACY -> "differential privacy: a job must add noise";
          case SECURE_AGGREGATION ->
              "secure aggregation: a job must hide its results in totals of three or more sites, or add noise";
          case NOTHING -> "no protection: the coordinator may see its exact results";
        };
    return protection
        + exceptions(policy)
        + (policy.approval() == SitePolicy.Approval.STEWARD
            ? ". A person approves each job."
            : ". Its policy decides on each job, unless a person refuses it.");
  }

  private static String exceptions(SitePolicy policy) {
    List<String> allowed = new ArrayList<>();
    if (policy.require() != Requirement.NOTHING && PolicyChecks.givesStatistics(policy)) {
      allowed.add("exact statistics");
    }
    if (policy.require() == Requirement.DIFFERENTIAL_PRIVACY && policy.analyses() != null) {
      policy.analyses().forEach(method -> allowed.add("the analysis " + method));
    }
    return allowed.isEmpty() ? "" : ", but its policy also allows " + String.join(" and ", allowed);
  }
}

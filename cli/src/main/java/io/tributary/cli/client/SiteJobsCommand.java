package io.tributary.cli.client;

import io.tributary.cli.options.SiteQuestion;
import io.tributary.client.SiteConfig;
import io.tributary.client.history.JobHistory;
import io.tributary.client.history.JobRecord;
import io.tributary.client.history.SiteStanding;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.common.config.OneLine;
import io.tributary.common.page.Sheet;
import java.io.PrintWriter;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;

/** {@code client jobs}: the first tab of a site's page, for a terminal. */
@Command(
    name = "jobs",
    description =
        "Show every job that this site was offered: who decided what, what left, and what it cost.",
    footer = {"", "Example:", "  tributary client jobs --config site.yaml"})
@NullMarked
final class SiteJobsCommand extends SiteQuestion {
  @Override
  public Integer call() {
    SiteConfig site = site();
    JobHistory history = new JobHistory(site, site.approvals());
    SpendAccount account = site.readAccount();
    List<JobRecord> jobs = history.list(account);
    history.damage().ifPresent(err()::println);
    return output.print(
        jobs,
        out -> {
          out.print(new Sheet.Facts("", SiteStanding.facts(account, jobs)).terminal().indent(-2));
          jobs.forEach(job -> print(job, out));
        });
  }

  private static void print(JobRecord job, PrintWriter out) {
    out.printf("%n%-24s %-12.12s %s%n", OneLine.of(job.name()), job.digest(), job.state());
    out.print(
        new Sheet.Facts(
                job.name(),
                Sheet.facts(
                    "it waits because",
                    job.waits() ? job.question() : null,
                    "offered",
                    job.asked(),
                    "the job is",
                    job.progress(),
                    "decided",
                    job.decided(),
                    "what left",
                    job.whatLeft(),
                    "cost so far",
                    job.cost(),
                    "scores here",
                    job.scores()))
            .terminal());
  }
}

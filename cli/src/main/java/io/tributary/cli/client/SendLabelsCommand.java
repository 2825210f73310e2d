package io.tributary.cli.client;

import io.tributary.cli.options.SiteQuestion;
import io.tributary.client.SiteConfig;
import io.tributary.client.consent.Approvals;
import io.tributary.client.consent.LabelFiles;
import io.tributary.common.audit.Audit;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code tributary client send-labels}. */
@Command(
    name = "send-labels",
    description =
        "Tell the coordinator the names of this site's labels that a job lacks. Read them with `client explain` first.",
    footer = {"", "Example:", "  tributary client send-labels first-job --config site.yaml"})
final class SendLabelsCommand extends SiteQuestion {
  @Parameters(paramLabel = "JOB", description = "Its digest, or its name if only one job has it.")
  private String job;

  @Override
  public Integer call() {
    SiteConfig site = site();
    Approvals.Entry found = site.approvals().find(job);
    Set<String> sent =
        new LabelFiles(site.homePath(), site.audit(Clock.systemUTC())).send(Audit.user(), found);
    return output.print(
        Map.of("labels", sent),
        out ->
            out.println(
                "The client sends these names as soon as it is connected: "
                    + String.join(", ", sent)));
  }

  /** Shows a steward all that this command would send. */
  static void show(SiteConfig site, String digest, Path config, PrintWriter out) {
    LabelFiles files = new LabelFiles(site.homePath(), Audit.NONE);
    Map<String, Integer> labels = files.show(digest);
    if (!labels.isEmpty()) {
      out.println("The job lacks these labels of this site, here with their numbers of records:");
      labels.forEach((name, count) -> out.println("  " + name + ": " + count));
      out.println(
          files.sent(digest).containsAll(labels.keySet())
              ? "Their names were sent to the coordinator."
              : "To tell the coordinator their names, and nothing else:%n  tributary client send-labels %s --config %s"
                  .formatted(digest, config));
      out.println();
      out.flush();
    }
  }
}

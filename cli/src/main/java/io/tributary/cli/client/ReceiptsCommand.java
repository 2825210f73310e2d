package io.tributary.cli.client;

import io.tributary.cli.Noun;
import io.tributary.cli.options.SiteQuestion;
import io.tributary.client.explain.ReceiptAudit;
import io.tributary.client.explain.ReceiptAudit.Finding;
import io.tributary.client.explain.ReceiptAudit.Verdict;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;

/** {@code tributary client receipts}: what the coordinator has signed for this site's updates. */
@Command(
    name = "receipts",
    description = "List and verify the receipts that the coordinator gave this site.")
final class ReceiptsCommand extends Noun {
  ReceiptsCommand() {
    super(Verify.class, ListAll.class);
  }

  private static final int CONTRADICTED = 3;

  /** What {@code --output json} prints. */
  record Report(String site, List<Finding> receipts) {}

  private interface Reading {
    List<Finding> of(ReceiptAudit audit) throws IOException;
  }

  /** Reads receipts, and prints each. */
  abstract static class Question extends SiteQuestion {
    final List<Finding> print(Reading reading) {
      ReceiptAudit audit = ReceiptAudit.of(site());
      List<Finding> findings;
      try {
        findings = reading.of(audit);
      } catch (IOException e) {
        throw new UserErrorException(
            UserErrorException.Kind.FAILED,
            "the receipts or logs in this site's state directory cannot be read (%s): check its permissions;"
                    .formatted(OneLine.of(e))
                + " nothing was changed",
            e);
      }
      output.printCanonical(
          new Report(audit.site().value(), findings),
          out -> findings.forEach(finding -> out.println(line(finding))));
      return findings;
    }
  }

  private static String line(Finding finding) {
    String verdict =
        finding.verdict() == null ? "" : finding.verdict().name().toLowerCase(Locale.ROOT) + "  ";
    String what =
        finding.updateDigest() == null
            ? ""
            : "  attempt %d  weight %d  update %s  committed %s"
                .formatted(
                    finding.attempt(),
                    finding.weight(),
                    finding.updateDigest().substring(0, 12),
                    finding.committedAt());
    return "%s%s round %d%s: %s"
        .formatted(verdict, finding.run(), finding.round(), what, finding.detail());
  }

  private static long count(List<Finding> findings, Verdict verdict) {
    return findings.stream().filter(finding -> finding.verdict() == verdict).count();
  }

  private static int exitCode(List<Finding> findings) {
    if (count(findings, Verdict.CONTRADICTION) > 0) {
      return CONTRADICTED;
    }
    long unchecked = count(findings, Verdict.UNCHECKED);
    if (unchecked > 0) {
      throw new UserErrorException(
          UserErrorException.Kind.FAILED,
          unchecked
              + " receipts cannot be checked now, because this site's own files are damaged"
              + " (above); that says nothing against the coordinator. A log: start the client"
              + " again, which fetches the lost entries of the 8 runs with the newest receipts; for"
              + " an older run put the file of the coordinator's `tributary log export` in its"
              + " place. A receipt: put it back from a backup; or move it away and start the client"
              + " again, which asks for it if that run is as new and has a sound receipt. Then"
              + " verify again");
    }
    return 0;
  }

  /** {@code client receipts verify}. */
  @Command(
      name = "verify",
      description = {
        "Check each receipt's signature, and that the log counts its update once, with"
            + " its weight.",
        "Exit 0: receipts and log agree. An update is pending until its round is logged.",
        "Exit 1: files of this site are damaged, so that some receipts cannot be checked now.",
        "Exit 3: a receipt contradicts the log or another receipt. Tell the other sites."
      },
      footer = {"", "Example:", "  tributary client receipts verify --config site.yaml"})
  static final class Verify extends Question {
    @Override
    public Integer call() {
      List<Finding> findings = print(ReceiptAudit::verify);
      long pending = count(findings, Verdict.PENDING);
      if (!output.json()) {
        PrintWriter out = out();
        out.printf(
            "%d receipts: %d counted once, %d pending, %d unchecked, %d contradicted%s%n",
            findings.size(),
            count(findings, Verdict.COUNTED),
            pending,
            count(findings, Verdict.UNCHECKED),
            count(findings, Verdict.CONTRADICTION),
            pending == 0
                ? ""
                : "; the log does not reach the pending ones yet: verify again later");
      }
      return exitCode(findings);
    }
  }

  /** {@code client receipts list}. */
  @Command(
      name = "list",
      description = "Print every receipt in this site's state directory, and check its signature.",
      footer = {"", "Example:", "  tributary client receipts list --config site.yaml"})
  static final class ListAll extends Question {
    @Override
    public Integer call() {
      return exitCode(print(ReceiptAudit::list));
    }
  }
}

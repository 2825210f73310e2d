package io.tributary.cli.log;

import io.tributary.cli.Noun;
import io.tributary.cli.Output;
import io.tributary.cli.Verb;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.receipts.LogChain;
import io.tributary.common.receipts.LogFile;
import io.tributary.common.receipts.StatementVerifier;
import io.tributary.common.store.DurableFiles;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code tributary log}: what the coordinator has signed about a run's rounds. Every verb reads
 * only, needs no connection, and may be used while the coordinator runs.
 */
@Command(name = "log", description = "Check and read the signed transparency log of a run.")
final class LogCommand extends Noun {
  LogCommand() {
    super(Verify.class, Show.class, Export.class, LogReplayCommand.class);
  }

  /** {@code log verify}. */
  @Command(
      name = "verify",
      description =
          "Check every signature and hash of a log, offline. With --config or --home, also compare it with the ledger and its receipts. Exit 0 if all is valid, else 1.",
      footer = {
        "",
        "Examples:",
        "  tributary log verify --config coordinator.yaml",
        "  tributary log verify shakespeare --home backup/home --ca ca.pem",
        "  tributary log verify --file log/shakespeare.0123abcd.tlog --ca ca.pem"
      })
  static final class Verify extends Verb {
    @Mixin private LogOrigin origin;
    @Mixin private Output output;

    @Override
    public Integer call() {
      StatementVerifier verifier = origin.verifier();
      Path file = origin.file();
      List<LogView.Summary> summaries =
          file == null
              ? origin.withLedger(ledger ->
                  origin.runs(ledger).stream().map(run -> verified(ledger, run, verifier)).toList())
              : List.of(LogView.of(SignedLog.of(file).check(verifier, SignedLog.IGNORED), null));
      return output.print(
          summaries, out -> summaries.forEach(summary -> LogView.print(out, summary)));
    }

    private static LogView.Summary verified(Ledger ledger, JobRow run, StatementVerifier verifier) {
      LedgerAgreement agreement = new LedgerAgreement(ledger, run, verifier);
      LogChain.Summary summary =
          SignedLog.of(ledger, run).check(verifier, (statement, entry) -> agreement.require(entry));
      agreement.requireNoMore(summary.entries());
      return LogView.of(summary, agreement.receipts());
    }
  }

  /** {@code log show}. */
  @Command(
      name = "show",
      description =
          "Print a log's rounds: pseudonyms, digests, weights, and who was dropped and"
              + " why. Only valid entries are shown.",
      footer = {
        "",
        "Examples:",
        "  tributary log show shakespeare --config coordinator.yaml",
        "  tributary log show --file shakespeare.tlog --ca ca.pem --output json"
      })
  static final class Show extends Verb {
    @Mixin private LogOrigin origin;
    @Mixin private Output output;

    @Override
    public Integer call() {
      StatementVerifier verifier = origin.verifier();
      Path file = origin.file();
      return file == null
          ? origin.withLedger(
              ledger -> show(SignedLog.of(ledger, origin.onlyRun(ledger)), verifier))
          : show(SignedLog.of(file), verifier);
    }

    private int show(SignedLog log, StatementVerifier verifier) {
      List<LogView.Entry> entries = new ArrayList<>();
      LogChain.Summary summary =
          log.check(
              verifier,
              (statement, entry) -> {
                if (output.json()) {
                  entries.add(LogView.of(entry));
                } else {
                  LogView.print(out(), LogView.of(entry)); // also when one after it does not hold
                }
              });
      LogView.Summary view = LogView.of(summary, null);
      return output.print(new LogView.Log(entries, view), out -> LogView.print(out, view));
    }
  }

  /** {@code log export}. */
  @Command(
      name = "export",
      description =
          "Write a run's log from the coordinator's ledger to a file that anybody with ca.pem can"
              + " verify.",
      footer = {
        "",
        "Example:",
        "  tributary log export shakespeare --config coordinator.yaml --out my.tlog"
      })
  static final class Export extends Verb {
    @Mixin private LogOrigin origin;

    @Option(names = "--out", required = true, description = "The file to write; never overwritten.")
    private Path out;

    @Override
    public Integer call() {
      if (origin.file() != null) {
        throw new UserErrorException(
            Kind.USAGE, "--file is a log file already: copy it, or name --config or --home");
      }
      if (Files.exists(out, LinkOption.NOFOLLOW_LINKS)) {
        throw new UserErrorException(
            Kind.REFUSED, out + " exists and is not overwritten: name another file by --out");
      }
      StatementVerifier verifier = origin.verifier();
      LogChain.Summary summary =
          origin.withLedger(
              ledger -> written(SignedLog.of(ledger, origin.onlyRun(ledger)), verifier));
      out().printf("%s: %d entries%n", out, summary.entries());
      LogView.print(out(), LogView.of(summary, null));
      return 0;
    }

    /** Checks while writing: a log that does not hold leaves no file. */
    private LogChain.Summary written(SignedLog log, StatementVerifier verifier) {
      List<LogChain.Summary> summary = new ArrayList<>();
      try {
        DurableFiles.write(
            out,
            stream ->
                summary.add(
                    log.check(verifier, (statement, entry) -> LogFile.write(statement, stream))));
        return summary.get(0);
      } catch (IOException e) {
        throw new UserErrorException(
            Kind.FAILED,
            out + " cannot be written (" + OneLine.of(e) + "): name another file by --out",
            e);
      }
    }
  }
}

package io.tributary.cli.client;

import static java.util.Objects.requireNonNull;

import io.tributary.cli.Noun;
import io.tributary.cli.Verb;
import io.tributary.cli.job.NextSteps;
import io.tributary.cli.options.ParentWatch;
import io.tributary.cli.options.SiteQuestion;
import io.tributary.cli.privacy.PrivacyCommand;
import io.tributary.cli.progress.Activity;
import io.tributary.cli.progress.CtrlC;
import io.tributary.cli.progress.Latest;
import io.tributary.cli.progress.LiveLine;
import io.tributary.cli.progress.PageLink;
import io.tributary.cli.progress.SiteLine;
import io.tributary.client.SiteConfig;
import io.tributary.client.agent.AgentEnding;
import io.tributary.client.agent.ClientHost;
import io.tributary.client.config.DatasetNames;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.ApprovalFiles;
import io.tributary.client.consent.Approvals;
import io.tributary.client.consent.JobDifferences;
import io.tributary.client.data.DataProblem;
import io.tributary.client.data.conversations.ConversationFiles;
import io.tributary.client.data.texts.DataReader;
import io.tributary.client.explain.DataReport;
import io.tributary.client.explain.ReviewOpening;
import io.tributary.client.explain.TableReport;
import io.tributary.client.explain.UpdateExplanation;
import io.tributary.client.history.JobHistory;
import io.tributary.client.history.JobRecord;
import io.tributary.client.process.TorchTrainer;
import io.tributary.client.scoring.FinishedJob;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.ComparisonJob;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.JobYaml;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.store.HomeLock;
import io.tributary.common.usage.Require;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tributary client}: one site. */
@Command(
    name = "client",
    description = "At a site: join a federation, check and approve jobs, and train.")
final class ClientCommand extends Noun {
  ClientCommand() {
    super(
        JoinCommand.class,
        Start.class,
        SitePageCommand.class,
        SiteJobsCommand.class,
        Explain.class,
        Approve.class,
        Refuse.class,
        SendLabelsCommand.class,
        Data.class,
        CompareCommand.class,
        PrivacyCommand.Budget.class,
        ClientRestoreCommand.class,
        ReceiptsCommand.class);
  }

  /** {@code client start}. */
  @Command(
      name = "start",
      description = {
        "Connect to the coordinator and do its tasks on this site's own data.",
        "Several --config run several sites in one process. They take turns at"
            + " training. If one fails, the others go on, and the exit code is 1 at the end."
      },
      footer = {
        "",
        "Examples:",
        "  tributary client start --config site.yaml",
        "  tributary client start --config north.yaml --config south.yaml"
      })
  static final class Start extends Verb {
    @Option(
        names = "--config",
        required = true,
        description = "A site's YAML file; may be given for each of several sites.")
    private List<Path> configs;

    @Option(
        names = "--until-done",
        description =
            "Exit when the job ends: 0 if it completed, 1 if it failed, 3 if it exceeds the privacy budget.")
    private boolean untilDone;

    @Option(names = "--print-config", description = "Print the effective configuration and end.")
    private boolean printConfig;

    @Option(names = "--stop-with-parent", hidden = true)
    private Long parent;

    @Override
    public Integer call() {
      if (printConfig) {
        for (Path config : configs) {
          SiteConfig site = SiteConfig.read(config);
          site = Kinds.with(site, "privacy", site.budgets().covering(DatasetNames.DEFAULT));
          out()
              .print(
                  ConfigReader.toYaml(
                      Kinds.with(site, "coordinator", site.coordinator().withoutPassword())));
        }
        out().flush();
        return 0;
      }
      if (parent != null) {
        ParentWatch.stopWith(parent);
      }
      return serve(configs, untilDone, out());
    }

    static int serve(List<Path> configs, boolean untilDone, PrintWriter out) {
      ClientHost host = ClientHost.open(configs, untilDone);
      host.closeAtShutdown();
      List<String> lastLines = new CopyOnWriteArrayList<>();
      Consumer<String> say = untilDone ? lastLines::add : out::println;
      for (int i = 0; i < configs.size(); i++) {
        Path config = configs.get(i);
        out.print(configs.size() > 1 ? config + ": " : "");
        PageLink.tell(out, SiteConfig.read(config).homePath(), false);
        host.whenFinished(i, model -> say.accept(NextSteps.atSite(model, config)));
      }
      SiteLine line = new SiteLine();
      LiveLine.show(
          new Latest(
              Activity.working("starting the site"), () -> host.status().thenApply(line::of)));
      CtrlC.advise(
          "Run the same command again to rejoin. A finished update is kept, and will be sent.");
      List<AgentEnding> endings = host.run();
      LiveLine.finish();
      lastLines.forEach(out::println);
      List<String> failures =
          endings.stream()
              .filter(ending -> ending.kind().exitCode() != 0)
              .map(AgentEnding::message)
              .toList();
      if (!failures.isEmpty()) {
        throw new UserErrorException(
            endings.stream().anyMatch(ending -> ending.kind() == AgentEnding.Kind.FAILED)
                ? UserErrorException.Kind.FAILED
                : UserErrorException.Kind.REFUSED,
            String.join("; ", new LinkedHashSet<>(failures)));
      }
      return 0;
    }
  }

  private static JobSpec asOffered(JobSpec job, SiteConfig site) {
    return ValidationJob.at(job, () -> site.tls().load(Clock.systemUTC()).site().value());
  }

  /** {@code client explain}. */
  @Command(
      name = "explain",
      description = "Print exactly what would leave this site for a job, before anything does.",
      footer = {"", "Example:", "  tributary client explain --config site.yaml --job job.yaml"})
  static final class Explain extends SiteQuestion {
    @Parameters(
        arity = "0..1",
        paramLabel = "JOB",
        description = "Name or digest of a job that `client jobs` shows.")
    private String offered;

    @Option(names = "--job", description = "A job's YAML file, in place of JOB.")
    private Path job;

    @Override
    public Integer call() {
      Require.that(
          (offered == null) != (job == null),
          "give either --job FILE, or a job that `tributary client jobs` shows");
      SiteConfig site = site();
      FileAtSite file = offered == null ? new FileAtSite(job, site) : null;
      JobSpec stated = file == null ? null : file.job();
      Optional.ofNullable(file).flatMap(of -> of.poolingAdvice(site)).ifPresent(err()::println);
      if (stated != null && !asOffered(stated, site).equals(stated)) {
        return explainValidation(site, asOffered(stated, site));
      }
      Approvals approvals =
          stated == null
                  || site.forDataset(stated.dataset()).policy().approval()
                      == SitePolicy.Approval.STEWARD
              ? site.approvals()
              : null;
      String known = offered == null ? null : requireNonNull(approvals).find(offered).digest();
      JobSpec spec = stated != null ? stated : requireNonNull(approvals).job(known).orElseThrow();
      if (known != null) {
        SendLabelsCommand.show(site, known, config, output.json() ? err() : out());
      }
      UpdateExplanation explanation = explained(site, spec);
      String digest = offered == null ? explanation.jobDigest() : requireNonNull(known);
      boolean open = file != null && file.leavesCohortOpen();
      List<String> notes = new ArrayList<>(open ? List.of(FileAtSite.OPEN_COHORT) : List.of());
      if (approvals != null) {
        approvals.shown(spec, digest);
        ApprovalFiles files = new ApprovalFiles(site.homePath(), site.audit(Clock.systemUTC()));
        if (open) {
          files.leavesCohortOpen(digest);
        }
        JobDifferences.toApproved(files, spec, digest).ifPresent(notes::add);
      }
      String question = approvals == null ? null : approvals.find(digest).question();
      if (question != null) {
        notes.add(0, "The job waits for an approval, because " + question + ".");
      }
      Optional<JobRecord> record =
          Optional.ofNullable(approvals)
              .flatMap(kept -> new JobHistory(site, kept).find(digest, site.readAccount()));
      record
          .filter(offer -> !offer.decisions().isEmpty())
          .ifPresent(offer -> notes.add(0, "So far: " + OneLine.ofEach(offer.decided()) + "."));
      String submittedBy = approvals == null ? null : approvals.find(digest).submittedBy();
      Double spent = record.map(JobRecord::epsilon).orElse(null);
      output.printCanonical(
          explanation,
          out -> {
            out.println(ReviewOpening.text(spec, submittedBy, explanation, spent));
            notes.forEach(note -> out.printf("%s%n%n", note));
            if (approvals != null) {
              out.printf(
                  "The job itself:%n%s%n", OneLine.ofEach(JobYaml.forReading(spec)).indent(2));
            }
            out.print(explanation.text());
            if (approvals != null) {
              out.printf(
                  "%nTo decide:%n  tributary client approve %s --config %s%n  tributary client refuse %1$s --config %2$s --reason TEXT%n",
                  digest, config);
            }
          });
      return explanation.refusal() == null ? 0 : UserErrorException.Kind.REFUSED.exitCode();
    }

    /** The job names the finished model, so it has no digest yet, and cannot be approved ahead. */
    private int explainValidation(SiteConfig site, JobSpec planned) {
      String later = "known once the model is trained";
      UpdateExplanation explanation =
          Kinds.with(
              Kinds.with(explained(site, planned), "job-digest", later), "model-digest", later);
      output.printCanonical(
          explanation,
          out -> {
            out.printf(
                "This site only validates. When the training is over, it is offered the job %s.%n%n",
                planned.name());
            out.println(ReviewOpening.text(planned, null, explanation, null));
            out.print(explanation.text());
          });
      return explanation.refusal() == null ? 0 : UserErrorException.Kind.REFUSED.exitCode();
    }

    private UpdateExplanation explained(SiteConfig site, JobSpec spec) {
      try {
        return UpdateExplanation.of(site, spec);
      } catch (UserErrorException e) {
        if (offered == null || e.kind() != UserErrorException.Kind.REFUSED) {
          throw e;
        }
        throw new UserErrorException(
            e.kind(),
            "%s. If this site cannot mend that, end the job's wait: `tributary client refuse %s --config %s --reason TEXT`"
                .formatted(e.getMessage(), offered, config),
            e);
      }
    }
  }

  abstract static class Decision extends SiteQuestion {
    @Parameters(paramLabel = "JOB", description = "Its digest, or its name if only one job has it.")
    private String job;

    @Option(names = "--reason", description = "Why. The coordinator's operator reads it.")
    String reason;

    final int decide(boolean approved) {
      SiteConfig site = site();
      Approvals approvals;
      Approvals.Entry found;
      try {
        approvals = site.approvals();
        found = approvals.find(job);
      } catch (UserErrorException e) {
        return decideAfterwards(site, approved, e);
      }
      approvals.decide(found, approved, reason);
      if (approved && found.question() != null) {
        err().println("Approved, although " + found.question() + ".");
      }
      return print(
          approvals.find(found.digest()),
          !approved && List.of("approved", "taken").contains(found.state()));
    }

    /** A site can withdraw from a finished job even if no steward was asked about it. */
    private int decideAfterwards(SiteConfig site, boolean approved, UserErrorException unknown) {
      Approvals.Entry finished;
      try {
        finished = FinishedJob.entry(site, job);
      } catch (IOException | UserErrorException e) {
        unknown.addSuppressed(e);
        throw unknown;
      }
      HomeLock.requireOwner(site.homePath());
      ApprovalFiles files = new ApprovalFiles(site.homePath(), site.audit(Clock.systemUTC()));
      if (files.job(finished.digest()).isPresent() && site.offeredDatasets().hasSteward()) {
        throw unknown; // the name stands for several jobs
      }
      files.decide(Audit.user(), finished, approved, reason);
      return print(
          new Approvals.Entry(
              finished.name(),
              finished.digest(),
              approved ? "approved" : "refused",
              Audit.user(),
              reason,
              null,
              null,
              null,
              null),
          !approved);
    }

    private int print(Approvals.Entry now, boolean withdraws) {
      return output.print(
          now,
          out -> {
            out.printf("job %s is %s: %s%n", now.name(), now.state(), now.digest());
            if (withdraws) {
              out.println(
                  "The client reports this withdrawal as soon as it is connected. What has left stays in the models, but the coordinator warns their users.");
            }
          });
    }
  }

  @Command(
      name = "approve",
      description =
          "Let this site work for a job, or for a near repeat. Read the job with `client explain` first. A"
              + " changed job needs a new approval.",
      footer = {"", "Example:", "  tributary client approve first-job --config site.yaml"})
  static final class Approve extends Decision {
    @Override
    public Integer call() {
      return decide(true);
    }
  }

  @Command(
      name = "refuse",
      description =
          "Keep this site out of a job. Its work here stops. After the job's end, the coordinator records the withdrawal.",
      footer = {
        "",
        "Example:",
        "  tributary client refuse first-job --config site.yaml --reason 'no consent'"
      })
  static final class Refuse extends Decision {
    @Override
    public Integer call() {
      Require.that(
          reason != null && !reason.isBlank(), "--reason is missing: tell the operator why");
      return decide(false);
    }
  }

  /** {@code client data}: a site's data, looked at without sending anything. */
  @Command(
      name = "data",
      description = "Check this site's data, and show how a job would use it.",
      footer = {
        "",
        "Nothing is sent. Exit 0: all is well, or there are only warnings.",
        "Exit 1: the data cannot be read. Exit 3: the site would refuse the job.",
        "",
        "Example:",
        "  tributary client data --config site.yaml --job job.yaml"
      })
  static final class Data extends SiteQuestion {
    @Option(
        names = "--job",
        description = "A job's YAML file, to see what it would make of the data.")
    private Path job;

    @Option(
        names = "--dataset",
        paramLabel = "NAME",
        description = "One of the site's datasets. Default: the job's, or else the site's data.")
    private String dataset;

    @Override
    public Integer call() {
      FileAtSite file = job == null ? null : new FileAtSite(job, site());
      JobSpec offered = file == null ? null : asOffered(file.job(), site());
      JobSpec spec = offered == null ? null : ComparisonJob.firstReading(offered);
      Require.that(
          spec == null || dataset == null || dataset.equals(spec.dataset()),
          "--dataset is "
              + dataset
              + " but the job does not name it: set dataset in the job, or leave the option out");
      SiteConfig all = site();
      if (spec == null && dataset == null && !all.datasets().isEmpty()) {
        String choice = "--dataset chooses among " + String.join(", ", all.datasets().keySet());
        Require.that(all.data() != null, "this site has no default data set: " + choice);
        err().println("This is the default data set; " + choice + ".");
      }
      SiteConfig site = all.forDataset(spec == null ? dataset : spec.dataset());
      try {
        if (spec != null) {
          TorchTrainer.requireAble(site.engine(), spec);
        }
      } catch (TaskRefusedException e) {
        throw UserErrorException.refused("this site would refuse the job: " + e.getMessage(), e);
      }
      SiteConfig reported = spec == null ? site : all; // a job chooses its data set itself
      if (site.data() != null && DataReader.holdsTable(site.data())) {
        TableReport found = TableReport.of(reported, spec);
        boolean couldTrain =
            file != null
                && found.worst() == DataProblem.Severity.REFUSED
                && file.trainedInstead(requireNonNull(spec))
                    .filter(trained -> exitCode(TableReport.of(reported, trained).worst()) == 0)
                    .isPresent();
        TableReport table = couldTrain ? withWarningsOnly(found) : found;
        if (file != null && found.problems().stream().anyMatch(Data::hindersExactSums)) {
          file.poolingAdvice(all).ifPresent(err()::println);
        }
        output.printCanonical(table, out -> out.print(table.text()));
        return exitCode(table.worst());
      }
      DataReport report = DataReport.of(reported, spec);
      output.printCanonical(
          report,
          out -> {
            if (report.conversations() != null) {
              ConversationFiles.roles(site.data()).ifPresent(out::println);
            }
            out.print(report.text());
          });
      return exitCode(report.worst());
    }

    private static boolean hindersExactSums(DataProblem problem) {
      return problem.severity() == DataProblem.Severity.REFUSED
          || problem.topic() == DataProblem.Topic.SMALL_CLASSES;
    }

    private static TableReport withWarningsOnly(TableReport report) {
      return Kinds.with(
          report,
          "problems",
          report.problems().stream()
              .map(problem -> Kinds.with(problem, "severity", DataProblem.Severity.WARNING))
              .toList());
    }

    private static int exitCode(DataProblem.Severity worst) {
      if (worst == null) {
        return 0;
      }
      return switch (worst) {
        case WARNING -> 0;
        case REFUSED -> UserErrorException.Kind.REFUSED.exitCode();
        case UNREADABLE -> UserErrorException.Kind.FAILED.exitCode();
      };
    }
  }
}

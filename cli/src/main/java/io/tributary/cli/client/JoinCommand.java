package io.tributary.cli.client;

import io.tributary.cli.StandardStreams;
import io.tributary.cli.Verb;
import io.tributary.cli.job.NextSteps;
import io.tributary.cli.options.LayoutOptions;
import io.tributary.cli.progress.Activity;
import io.tributary.cli.progress.LiveLine;
import io.tributary.cli.progress.Screen;
import io.tributary.client.SiteConfig;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.config.TrainerRules;
import io.tributary.client.explain.DataReport;
import io.tributary.client.join.JoinListener;
import io.tributary.client.join.JoinRequest;
import io.tributary.client.join.SiteJoin;
import io.tributary.common.job.Requirement;
import io.tributary.common.system.OperatingSystem;
import io.tributary.common.usage.Require;
import io.tributary.common.wire.Route;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code tributary client join}: from an invitation to a site at work. Whatever stops it, the same
 * command goes on.
 */
@Command(
    name = "join",
    description = {
      "Join a federation with an invitation from `certs invite`, or a file from `certs sign`.",
      "Checks data and disk, makes this site's key, gets its certificate, writes client.yaml,"
          + " checks connection and clock, and starts the client. The key stays here. The same command may be run"
          + " again."
    },
    footer = {
      "",
      "Example:",
      "  tributary client join tributary://north@fed.example.org:7443/... --data a.csv"
    })
public final class JoinCommand extends Verb {

  @Parameters(
      paramLabel = "LINE|FILE",
      description = "The invitation, a file that holds it, or the file of `certs sign`.")
  private String given;

  @Option(
      names = "--data",
      paramLabel = "DIR|FILE",
      description = "This site's table, images or texts.")
  private Path data;

  @Option(
      names = "--trainers",
      paramLabel = "FILE",
      description =
          "A YAML file with the site's `trainers`, such as a Flower app. They need no --data.")
  private Path trainers;

  @Option(
      names = "--dir",
      description = "Where key, client.yaml and the state directory go. Default: site-NAME.")
  private Path directory;

  @Option(
      names = "--proxy",
      description = "http://[USER:PASSWORD@]HOST:PORT, or none. Default: HTTPS_PROXY.")
  private String proxy;

  @Option(
      names = "--https-ca",
      paramLabel = "FILE",
      description =
          "Behind an HTTPS ingress: your organisation's CA, as PEM. Default: the system's.")
  private Path httpsCa;

  @Option(
      names = "--text",
      paramLabel = "COLUMN",
      description =
          "For texts in a CSV or JSON Lines file: their column. Default: text, if the file"
              + " has at most a label and an id beside it.")
  private List<String> text;

  @Option(
      names = "--label",
      paramLabel = "COLUMN",
      description = "The column of the texts' labels.")
  private String label;

  @Option(
      names = "--person-column",
      paramLabel = "COLUMN",
      description =
          "The column that names each row's person, such as a patient's id. Default: a terminal asks; else each row is a person.")
  private String person;

  @Option(
      names = "--require",
      paramLabel = "PROTECTION",
      description =
          "What every job must have: differential-privacy, secure-aggregation or nothing. Default: TRIBUTARY_REQUIRE; else a terminal asks; else differential-privacy.")
  private String require;

  @Mixin private LayoutOptions layout = new LayoutOptions();

  @Option(
      names = "--require-post-quantum",
      description = "Allow only the post-quantum key exchange X25519MLKEM768.")
  private boolean postQuantum;

  @Option(
      names = "--threads",
      paramLabel = "N",
      description =
          "Threads for training; later starts use the same count. Default: TRIBUTARY_THREADS, or all cores.")
  private Integer threads;

  @Option(
      names = "--steward",
      description =
          "Have a person at this site approve each job. Default: the site approves every job that its policy allows.")
  private boolean steward;

  @Option(
      names = "--new-root",
      description =
          "Move a stopped site to the invitation's federation. It keeps its steward, policy, data sets and privacy account.")
  private boolean newRoot;

  @ArgGroup private Then then = new Then();

  /** At most one. */
  static final class Then {
    @Option(
        names = "--no-start",
        description = "Do not start the client, so that you can read and change client.yaml first.")
    private boolean noStart;

    @Option(
        names = "--own-trainer",
        description =
            "Your Java program runs this site with its own trainer. Needs no --data, and starts nothing.")
    private boolean ownTrainer;

    @Option(
        names = "--service",
        description = "Install a systemd unit for this user, and start that.")
    private boolean service;

    @Option(names = "--until-done", description = "Exit when the first job has ended.")
    private boolean untilDone;
  }

  @Override
  public Integer call() {
    Require.that(
        !then.service || OperatingSystem.current() == OperatingSystem.LINUX,
        "--service needs systemd, which only Linux has: join with --no-start, and let this system's service manager run `tributary client start`");
    Map<String, Object> keys = layout.stated();
    if (text != null) {
      keys.put("text", text);
    }
    if (label != null) {
      keys.put("label", label);
    }
    if (person != null) {
      keys.put("person", person);
    }
    JoinRequest request =
        new JoinRequest(
            directory,
            data,
            keys,
            proxy,
            postQuantum,
            threads,
            trainers == null ? List.of() : TrainerRules.read(trainers),
            then.ownTrainer,
            require == null ? null : Requirement.named("--require", require),
            steward,
            newRoot,
            httpsCa);
    SiteJoin.Joined joined = new SiteJoin(request, new Printer()).join(given);
    explain(joined.config(), joined.file());
    if (then.service) {
      try {
        SystemdUnit.install(joined.site(), joined.file(), out());
      } catch (IOException e) {
        throw SiteJoin.notWritten(e);
      }
    }
    return startsClient()
        ? ClientCommand.Start.serve(List.of(joined.file()), then.untilDone, out())
        : 0;
  }

  private boolean startsClient() {
    return !then.service && !then.noStart && !then.ownTrainer;
  }

  private void explain(SiteConfig config, Path file) {
    List<String> columns = config.policy().columns();
    Requirement require = config.policy().require();
    Screen.wrapping(out())
        .printf(
            """

            A job may take from here, at most:
              how training on %s changes a model of up to %d MiB
              the number of examples; counts and sums of how well a model does on them
              which of the job's columns are missing here, or have other values or units
            Never leaves: the rows and texts, the names of files, this site's key.
            %7$s
            To change that, or to offer fewer columns, edit policy in %s.
            %5$s
            For one job, exactly:  %s client explain --config %3$s --job JOB.yaml
            To start this site:    %6$s

            """,
            columns == null ? "any part of this data" : "the columns " + columns,
            config.policy().maxModelBytes() >> 20,
            NextSteps.word(file.toString()),
            NextSteps.command(),
            config.policy().approval() == SitePolicy.Approval.STEWARD
                ? "Each job waits until this site's steward approves it, on the site's page or by `client approve`."
                : "This site approves every job that its policy allows. To have a person approve each one,\nset policy.approval to steward in that file, and start the site again.",
            then.ownTrainer
                ? "pass that file to SiteConfig.read and ClientAgent.open (docs/how-to/from-dl4j.md)"
                : NextSteps.command() + " client start --config " + NextSteps.word(file.toString()),
            "This site requires %s. %s".formatted(require, JoinQuestions.meaning(require)));
  }

  private final class Printer implements JoinListener {
    private final JoinQuestions questions =
        new JoinQuestions(
            new BufferedReader(
                StandardStreams.isOnTerminal()
                    ? new InputStreamReader(System.in, StandardCharsets.UTF_8)
                    : Reader.nullReader()),
            StandardStreams.isOnTerminal() ? out() : new PrintWriter(Writer.nullWriter()));

    @Override
    public Optional<Requirement> requirement() {
      Optional<Requirement> variable = Requirement.ofEnvironment();
      Optional<Requirement> answer =
          variable.isPresent() ? Optional.empty() : questions.requirement();
      if (answer.isEmpty()) {
        found(
            "require",
            "not chosen by --require, so client.yaml has no policy.require. Until it has, this site "
                + (variable.isPresent()
                    ? "follows TRIBUTARY_REQUIRE, and without that variable takes only private jobs"
                    : "takes only private jobs"));
      }
      return answer;
    }

    @Override
    public Optional<String> personColumn() {
      return questions.personColumn();
    }

    @Override
    public void found(String what, String finding) {
      out().println(Screen.labelled("%-12s ".formatted(what), finding));
    }

    @Override
    public void reads(Path path) {
      LiveLine.show("reading " + path.getFileName());
    }

    @Override
    public void unreadable(DataReport texts) {
      out().println(texts.text());
    }

    @Override
    public void waitsFor(Route coordinator) {
      LiveLine.show(() -> Activity.asking(coordinator));
    }

    /** So a container that joins at every start needs no coordinator then. */
    @Override
    public boolean acceptsUnconfirmedKey(String doubt) {
      if (startsClient()) {
        found(
            "WARNING", doubt + ". If the client ends for that reason, run the same command again");
      }
      return startsClient();
    }
  }
}

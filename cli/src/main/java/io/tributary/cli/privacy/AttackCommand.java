package io.tributary.cli.privacy;

import io.tributary.cli.Verb;
import io.tributary.cli.options.TableOptions;
import io.tributary.cli.progress.Counted;
import io.tributary.cli.progress.LiveLine;
import io.tributary.cli.simulate.Plays;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.texts.TextCorpus;
import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TableConfig;
import io.tributary.common.page.Sheet;
import io.tributary.common.program.Payload;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.Trait;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.usage.Require;
import io.tributary.simulation.attack.Attack;
import io.tributary.simulation.attack.Corpus;
import io.tributary.simulation.attack.Defence;
import io.tributary.simulation.attack.Extensions;
import io.tributary.simulation.attack.LabelAttack;
import io.tributary.simulation.attack.MembershipAttack;
import io.tributary.simulation.attack.Poisoning;
import io.tributary.simulation.attack.RecordAttack;
import io.tributary.simulation.attack.Trial;
import io.tributary.simulation.attack.WordAttack;
import io.tributary.simulation.experiment.LeakExperiment;
import io.tributary.simulation.experiment.OwnJobs;
import io.tributary.simulation.experiment.PoisoningExperiment;
import io.tributary.simulation.experiment.Progress;
import io.tributary.simulation.run.RunListener;
import io.tributary.simulation.run.Scenario;
import io.tributary.simulation.run.ScenarioRun;
import io.tributary.simulation.virtual.SimulationOptions;
import io.tributary.simulation.virtual.TableRows;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code privacy attack}: what leaks under each defence, and what poisoning does to each rule. */
@Command(
    name = "attack",
    description = {
      "Show what a coordinator can learn from updates, without and with each defence. Then show what poisoning does under each aggregation rule. All jobs are simulated.",
      "See docs/reference/attacks.md."
    },
    footer = {
      "",
      "Examples:",
      "  tributary privacy attack --out table.csv",
      "  tributary privacy attack --on plays --only words",
      "  tributary privacy attack --job job.yaml --data all.csv --with Mine.java",
      "  tributary privacy attack --only poisoning --on hearts --attackers 3"
    })
final class AttackCommand extends Verb {
  private static final String POISONING = "poisoning";
  private static final List<String> DATA = List.of("hearts", "digits", "plays");
  private static final int SHADOWS = 64;

  @Option(
      names = "--on",
      split = ",",
      paramLabel = "NAME",
      description =
          "The data sets: hearts, digits, plays. Default: all that can be fetched. Poisoning uses only one: the digits if they are listed, else the first.")
  private List<String> on;

  @Option(
      names = "--job",
      description =
          "Attack the model of your own job, with --data, in place of --on. A job with model.from gets membership inference; another job of texts is only poisoned.")
  private Path job;

  @Option(
      names = "--data",
      description =
          "With --job: its table, images or texts. Without: a directory with heart/ or mnist/. What is missing there is fetched.")
  private Path data;

  @Option(
      names = "--text",
      split = ",",
      paramLabel = "COLUMN",
      description = "With model.from: the columns of the texts. Default: text.")
  private @Nullable List<String> text;

  @Option(
      names = "--label",
      paramLabel = "COLUMN",
      description =
          "For fine-tuning (model.from): the label column. Default: that of the job, or label.")
  private @Nullable String label;

  @Mixin private TableOptions tables;

  @Option(
      names = "--only",
      split = ",",
      paramLabel = "WHAT",
      description =
          "Run only these attacks: record, labels, words, membership, poisoning. Default: all.")
  private List<String> only;

  @Option(
      names = "--with",
      paramLabel = "FILE",
      description = "An attack or a defence of your own, in Java or Python; may be repeated.")
  private List<Path> with = List.of();

  @Option(
      names = "--python",
      description = "The interpreter for the scripts of --with. Default: ${DEFAULT-VALUE}.")
  private String python = "python3";

  @Option(
      names = "--lira",
      description =
          "Add a membership attack with "
              + SHADOWS
              + " shadow models for each site. It takes much longer.")
  private boolean lira;

  @Option(
      names = "--trials",
      description =
          "How many simulations of nine sites are averaged for each score. Default: 4, and 1 with model.from.")
  private Integer trials;

  @Option(
      names = "--sites",
      description = "Poisoning: the number of sites. Default: ${DEFAULT-VALUE}.")
  private int sites = 10;

  @Option(
      names = "--attackers",
      description = "Poisoning: how many of the sites attack. Default: ${DEFAULT-VALUE}.")
  private int attackers = 2;

  @Option(
      names = "--factor",
      description =
          "Poisoning: a malicious site multiplies its update by this. Default: ${DEFAULT-VALUE}.")
  private double factor = -10;

  @Option(
      names = "--weight",
      description =
          "Poisoning: the number of examples that a malicious site claims. Default: the most that the job allows.")
  private long weight;

  @Option(
      names = "--rules",
      split = ",",
      paramLabel = "RULE",
      description = "Poisoning: the aggregation rules to try. Default: all.")
  private List<String> rules;

  @Option(
      names = "--clipping-norm",
      description = "Poisoning: the norm of the rule norm-clipped-mean. Default: ${DEFAULT-VALUE}.")
  private double clippingNorm = 2;

  @Option(
      names = "--rounds",
      description =
          "Poisoning: the number of rounds. Default: 6, but a job of texts keeps its own.")
  private Integer rounds;

  @Option(
      names = "--seed",
      description =
          "The seed of the jobs and of the data partition. The noise is new in every run. Default: ${DEFAULT-VALUE}.")
  private long seed;

  @Option(
      names = "--out",
      paramLabel = "NAME.csv",
      description =
          "Write the table there, and beside it a report with images: NAME.html and NAME.md.")
  private Path out;

  @Option(names = "--force", description = "Overwrite the files of --out.")
  private boolean force;

  @Option(
      names = "--keep",
      paramLabel = "DIR",
      description =
          "Keep all simulations there. Run the same command again to resume the poisoning runs.")
  private Path keep;

  private final List<Attack> attacks =
      new ArrayList<>(
          List.of(
              new RecordAttack(), new LabelAttack(), new WordAttack(), new MembershipAttack(0)));
  private final List<Defence> defences = new ArrayList<>(Defence.Privacy.USUAL);
  private final List<Sheet.Section> report = new ArrayList<>();
  private final Map<Path, byte[]> beside = new LinkedHashMap<>();
  private @Nullable JobSpec ownJob; // of --job
  private String dataDigest = ""; // of a user's own

  @Override
  public Integer call() throws IOException, InterruptedException {
    requireOptions();
    try (ScratchDirectory scratch = ScratchDirectory.create("attack").unforced()) {
      if (lira) {
        attacks.add(new MembershipAttack(SHADOWS));
      }
      for (Path file : with) {
        LiveLine.show("loading " + file);
        Object own = Extensions.load(file, python, scratch.path());
        if (own instanceof Attack attack) {
          attacks.add(attack);
        } else {
          defences.add((Defence) own);
        }
      }
      attacks.removeIf(attack -> !wanted(attack.question().toString()));
      List<Corpus> corpora = corpora(scratch.path());
      boolean pretrained = corpora.stream().anyMatch(Corpus.Texts.class::isInstance);
      Require.that(
          pretrained || (text == null && label == null),
          "--text and --label are for membership inference on a job with model.from: leave them out");
      trials = Objects.requireNonNullElse(trials, pretrained ? 1 : 4);
      Path directory = keep == null ? scratch.path() : keep;
      boolean leavesPoisoningOut = pretrained && only == null;
      if (!leavesPoisoningOut && wanted(POISONING)) {
        requirePoisonable();
      }
      leaks(corpora, directory.resolve("leaks"));
      if (ownJob != null && Trait.ENCODES_RECORDS.holdsFor(ownJob)) {
        out()
            .println(
                RoundProgram.of(ownJob).sends(Payload.NOISY_HEAD_SUMS)
                    ? "Only updates were attacked. `tributary privacy audit` tests the noisy sums that fit this job's head."
                    : "Only updates were attacked. The exact sums that fit this job's head were not, and can reveal more: see docs/design/solved-head.md.");
      }
      if (leavesPoisoningOut) {
        out().println("Poisoning is left out, since it would fine-tune the model dozens of times.");
      } else if (wanted(POISONING)) {
        poisoning(
            corpora.stream()
                .filter(corpus -> corpus.name().equals("digits"))
                .findAny()
                .or(() -> corpora.stream().filter(corpus -> !pretrained).findFirst()),
            directory.resolve(POISONING));
      }
    } catch (IOException | RuntimeException e) {
      Optional<UserErrorException> own = Extensions.blamed(e, with);
      if (own.isPresent()) {
        throw own.get();
      }
      if (keep != null
          && e instanceof UserErrorException other
          && other.isAbout(UserErrorException.Topic.OTHER_SIMULATION)) {
        throw new UserErrorException(
            other.kind(), String.valueOf(other.getMessage()).replace("--out", "--keep"), e);
      }
      throw e;
    }
    Require.that(
        !report.isEmpty(),
        "no attack of --only suits this data: docs/reference/attacks.md says what each needs");
    LiveLine.finish();
    if (out != null) {
      beside.putIfAbsent(out, ((Sheet.Table) report.get(0)).csv().getBytes(StandardCharsets.UTF_8));
      report.add(
          0,
          new Sheet.Head(
              "Attacks",
              Sheet.Cell.of("simulated"),
              List.of(),
              Sheet.facts(
                  "seed",
                  seed,
                  "sites behind each leak",
                  trials * Trial.SITES,
                  "what each attack is",
                  "docs/reference/attacks.md")));
      out()
          .println(
              "The report is " + new Sheet(report).write(named(".html"), force, beside).get(0));
    }
    return 0;
  }

  private void requireOptions() {
    rules =
        rules == null
            ? AggregationRules.names()
            : rules; // not before: a help text loads no library
    Require.that(job == null || on == null, "give --job or --on, not both");
    List<String> parts =
        Stream.concat(
                Stream.of(Attack.Question.values()).map(Object::toString), Stream.of(POISONING))
            .toList();
    Require.that(
        on == null || DATA.containsAll(on), "--on is " + on + " but may only name " + DATA);
    Require.that(
        only == null || parts.containsAll(only),
        "--only is " + only + " but may only name " + parts);
    Require.that(
        AggregationRules.names().containsAll(rules),
        "--rules is " + rules + " but may only name " + AggregationRules.names());
    if (trials != null) {
      Require.range("--trials", trials, 1, 1_000);
    }
    Require.range("--sites", sites, 1, 1_000);
    Require.range("--attackers", attackers, 0, sites);
    Require.that(Double.isFinite(factor), "--factor is " + factor + " but must be finite");
    Require.that(
        job != null || data == null || Files.isDirectory(data),
        "--data " + data + " is no directory");
    Require.that(
        out == null || out.toString().endsWith(".csv"),
        "--out is " + out + " but must end in .csv");
    for (String ending :
        out == null || force ? List.<String>of() : List.of(".csv", ".html", ".md")) {
      if (Files.exists(named(ending))) {
        throw UserErrorException.refused(
            "would overwrite " + named(ending) + ": choose another name, or pass --force");
      }
    }
    if (wanted(POISONING)) {
      poisoningExperiment().requireEnoughSites();
    }
  }

  private Path named(String ending) {
    return Path.of(out.toString().replaceFirst("\\.csv$", "") + ending);
  }

  private boolean wanted(String part) {
    return only == null || only.contains(part);
  }

  private void show(Sheet.Table table, String legend) {
    report.add(table);
    out().printf("%n%s%n%s", legend, table.markdown());
    out().flush();
  }

  private List<Corpus> corpora(Path scratch) throws IOException, InterruptedException {
    List<Corpus> corpora = new ArrayList<>();
    if (job != null) {
      JobSpec own = OwnJobs.read(job);
      ownJob = own;
      if (own.modelConfig() instanceof TableConfig) {
        Require.that(data != null, "the job reads a table: name it by --data FILE");
        Table table = tables.read(data);
        dataDigest = "-" + new TableRows(table, null, null, null).digest().substring(0, 8);
        corpora.add(OwnJobs.rows(own.name(), own, table));
      } else if (own.model().base() != null && !attacks.isEmpty()) {
        Require.that(data != null, "the job reads texts: name them by --data FILE");
        corpora.add(
            OwnJobs.texts(
                own,
                tables.texts(data, text, label),
                warning -> err().println("warning: " + warning)));
      }
    }

    AttackData sets = new AttackData(data, tables, scratch);
    for (String name :
        job != null
            ? List.<String>of()
            : on != null ? on : attacks.isEmpty() ? List.of("digits") : DATA) {
      try {
        corpora.addAll(sets.read(name));
      } catch (UserErrorException e) {
        // What the user has named or supplied is never dropped, nor the only data set.
        if (on != null || attacks.isEmpty() || sets.isGiven(name)) {
          throw e;
        }
        out().printf("Going on without %s: %s%n%n", name, OneLine.ofEach(e.getMessage()));
      }
    }
    for (Corpus corpus : corpora) {
      int least = Math.max(Trial.LEAST_RECORDS, wanted(POISONING) ? 4 * sites : 0);
      Require.that(
          corpus.count() >= least,
          "%s has %s usable records but the attacks need %s: give more%s"
              .formatted(
                  corpus.name(),
                  corpus.count(),
                  least,
                  corpus.count() < Trial.LEAST_RECORDS ? "" : ", or lower --sites"));
    }
    return corpora;
  }

  private static Progress shown(String what) {
    Counted counted = new Counted();
    LiveLine.show(counted);
    return (done, total) -> counted.at(what, done, total);
  }

  private void leaks(List<Corpus> corpora, Path directory)
      throws IOException, InterruptedException {
    LeakExperiment experiment = new LeakExperiment(corpora, attacks, defences, trials, seed);
    List<String> unsuited = experiment.unsuited();
    if (!unsuited.isEmpty()) {
      out()
          .println(
              "Left out, since they do not suit this model or data: "
                  + String.join(", ", unsuited)
                  + ".");
    }
    if (unsuited.size() == attacks.size()) {
      return;
    }
    LeakExperiment.Result result = experiment.run(directory, keep != null, shown("attacks job"));
    show(
        result.scores(),
        "What the coordinator learns; each number is the mean of %d sites. A higher score, or a lower error, is a worse leak."
            .formatted(trials * Trial.SITES));
    for (Sheet.Section section : result.recovered()) {
      report.add(
          out != null && section instanceof Sheet.Picture image ? besideReport(image) : section);
    }
  }

  private Sheet.Picture besideReport(Sheet.Picture image) {
    Path file = named("-" + image.file());
    beside.put(file, image.png());
    return new Sheet.Picture(
        image.title(), image.caption(), String.valueOf(file.getFileName()), image.png());
  }

  private PoisoningExperiment poisoningExperiment() {
    return new PoisoningExperiment(
        new Poisoning(attackers, factor, weight), sites, rules, clippingNorm, ownJob);
  }

  private void requirePoisonable() {
    Require.that(
        ownJob == null
            || ownJob.model().base() == null
            || (ownJob.model().head().languageModel()
                && (data == null || !new TextCorpus(tables.texts(data, text, label)).hasColumns())),
        "a pretrained model is poisoned only on plain text: leave poisoning out of --only");
  }

  private void poisoning(Optional<Corpus> corpus, Path directory)
      throws IOException, InterruptedException {
    PoisoningExperiment experiment = poisoningExperiment();
    Progress progress = shown("poisons job");
    PoisoningExperiment.Result result =
        corpus.isPresent()
            ? experiment.run(
                corpus.get(), seed, rounds == null ? 6 : rounds, directory, dataDigest, progress)
            : experiment.run(onRunningText(directory), progress);
    JobSpec plain = result.job();
    show(
        result.summary(),
        "%s, %d of %d sites attack, after %d rounds: %s."
            .formatted(
                result.name(),
                attackers,
                sites,
                plain.rounds(),
                result.classes()
                    ? "test accuracy, higher is better"
                    : "validation loss, lower is better"));
    if (ownJob != null) {
      out()
          .printf(
              "The job's bounds were used: update.max-abs %s, update.max-weight %s, %s.%n",
              plain.update().maxAbs(),
              plain.update().maxWeight(),
              (ownJob.aggregation().name() + " " + Kinds.parameters(ownJob.aggregation().rule()))
                  .replace("Infinity", "none"));
      if (result.classes()) {
        out()
            .println(
                "Each site had at most 100 rows. Accuracy hides harm to a rare class: --out also gives the losses.");
      }
    }
    if (result.anyFailed()) {
      out()
          .println(
              "job failed: a round missed its quorum, as when an update beyond update.max-abs is refused. Try a smaller --factor.");
    }
    report.add(result.runs());
  }

  private SimulationOptions onRunningText(Path directory) throws IOException {
    Scenario scenario = new Scenario().data(data).builtIn(new Plays()).seed(seed).rounds(rounds);
    scenario.sites(sites).cohort(sites).quorum(sites);
    return new ScenarioRun(scenario, job, RunListener.SILENT).onRunningText(directory, 1);
  }
}

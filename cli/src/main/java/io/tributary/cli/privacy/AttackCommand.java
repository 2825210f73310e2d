package io.tributary.cli.privacy;

import io.tributary.cli.Distribution;
import io.tributary.cli.Usage;
import io.tributary.cli.Verb;
import io.tributary.cli.demo.Corpora;
import io.tributary.cli.options.TableOptions;
import io.tributary.cli.progress.Counted;
import io.tributary.cli.progress.LiveLine;
import io.tributary.cli.simulate.Recipe;
import io.tributary.cli.simulate.SimulationRequest;
import io.tributary.client.data.Table;
import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelSpec;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.model.ImageSize;
import io.tributary.common.model.TableConfig;
import io.tributary.common.page.Sheet;
import io.tributary.common.store.ScratchDirectory;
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
import io.tributary.simulation.virtual.SimulatedData;
import io.tributary.simulation.virtual.SimulationOptions;
import java.awt.image.BufferedImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.imageio.ImageIO;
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
  private static final List<String> DATA = List.of("hearts", "digits", "spam", "plays");
  private static final Map<String, String> FOLDERS = Map.of("hearts", "heart", "digits", "mnist");
  private static final int SHADOWS = 64;
  private static final int SHOWN_PICTURES = 6;
  private static final int PICTURE_PIXELS = 84; // of a side, at least

  @Option(
      names = "--on",
      split = ",",
      paramLabel = "NAME",
      description =
          "The data sets: hearts, digits, spam, plays. Default: all that can be fetched. Poisoning uses only one: the digits if they are listed, else the first.")
  private List<String> on;

  @Option(
      names = "--job",
      description =
          "Attack the model of your own job, with --data, in place of --on. A job of texts is only poisoned.")
  private Path job;

  @Option(
      names = "--data",
      description =
          "With --job: its table, pictures or texts. Without: a directory with heart/, mnist/ or spam/. What is missing there is fetched.")
  private Path data;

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
          "How many simulations of nine sites are averaged for each score. Default: ${DEFAULT-VALUE}.")
  private int trials = 4;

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
      description = "Poisoning: a liar multiplies its update by this. Default: ${DEFAULT-VALUE}.")
  private double factor = -10;

  @Option(
      names = "--weight",
      description =
          "Poisoning: the number of examples that a liar claims. Default: the most that the job allows.")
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
          "The seed of the jobs, and of how records are dealt. The noise is new in every run. Default: ${DEFAULT-VALUE}.")
  private long seed;

  @Option(
      names = "--out",
      paramLabel = "NAME.csv",
      description =
          "Write the table there, and beside it a report with pictures: NAME.html and NAME.md.")
  private Path out;

  @Option(names = "--force", description = "Overwrite the files of --out.")
  private boolean force;

  @Option(
      names = "--keep",
      paramLabel = "DIR",
      description =
          "Keep all simulations there. With the same command, poisoning goes on from what is there.")
  private Path keep;

  private final List<Attack> attacks =
      new ArrayList<>(
          List.of(
              new RecordAttack(), new LabelAttack(), new WordAttack(), new MembershipAttack(0)));
  private final List<Defence> defences = new ArrayList<>(Defence.Privacy.USUAL);
  private final List<Sheet.Section> report = new ArrayList<>();
  private final Map<Path, byte[]> beside = new LinkedHashMap<>();
  private JobSpec ownJob; // null without --job
  private String dataDigest = ""; // of a user's own

  @Override
  public Integer call() throws IOException, InterruptedException {
    requireOptions();
    try (ScratchDirectory scratch = ScratchDirectory.create("attack").unforced()) {
      if (lira) {
        attacks.add(new MembershipAttack(SHADOWS));
      }
      for (Path file : with) {
        LiveLine.show("loads " + file);
        Object own = Extensions.load(file, python, scratch.path());
        if (own instanceof Attack attack) {
          attacks.add(attack);
        } else {
          defences.add((Defence) own);
        }
      }
      attacks.removeIf(attack -> !wanted(attack.question().toString()));
      List<Corpus> corpora = corpora(scratch.path());
      Path directory = keep == null ? scratch.path() : keep;
      leaks(corpora, directory.resolve("leaks"));
      if (wanted(POISONING)) {
        poisoning(
            corpora.stream()
                .filter(corpus -> corpus.name().equals("digits"))
                .findAny()
                .or(() -> corpora.stream().findFirst()),
            directory.resolve(POISONING));
      }
    } catch (IOException | RuntimeException e) {
      Optional<UserErrorException> own = Extensions.blamed(e, with);
      if (own.isPresent()) {
        throw own.get();
      }
      if (keep != null
          && e instanceof UserErrorException other
          && other.getMessage().contains("holds another simulation")) {
        throw new UserErrorException(
            other.kind(), other.getMessage().replace("--out", "--keep"), e);
      }
      throw e;
    }
    Usage.require(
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
    Usage.require(job == null || on == null, "state --job or --on, not both");
    List<String> parts =
        Stream.concat(
                Stream.of(Attack.Question.values()).map(Object::toString), Stream.of(POISONING))
            .toList();
    Usage.require(
        on == null || DATA.containsAll(on), "--on is " + on + " but may only name " + DATA);
    Usage.require(
        only == null || parts.containsAll(only),
        "--only is " + only + " but may only name " + parts);
    Usage.require(
        AggregationRules.names().containsAll(rules),
        "--rules is " + rules + " but may only name " + AggregationRules.names());
    Usage.requireRange("--trials", trials, 1, 1_000);
    Usage.requireRange("--sites", sites, 1, 1_000);
    Usage.requireRange("--attackers", attackers, 0, sites);
    Usage.require(Double.isFinite(factor), "--factor is " + factor + " but must be finite");
    Usage.require(
        job != null || data == null || Files.isDirectory(data),
        "--data " + data + " is no directory");
    Usage.require(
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
      rules.forEach(
          rule ->
              Usage.checked(
                  () -> {
                    aggregation(rule).rule().requireEnough("--sites", sites);
                    return rule;
                  }));
    }
  }

  private Path named(String ending) {
    return Path.of(out.toString().replaceFirst("\\.csv$", "") + ending);
  }

  private boolean wanted(String part) {
    return only == null || only.contains(part);
  }

  private AggregationRules aggregation(String rule) {
    AggregationRules usual =
        new Poisoning(attackers, factor, weight).rule(rule, sites, clippingNorm);
    return ownJob == null ? usual : Poisoning.asStated(usual, ownJob);
  }

  // ---- the records ----

  private List<Corpus> corpora(Path scratch) throws IOException, InterruptedException {
    List<Corpus> corpora = new ArrayList<>();
    if (job != null) {
      JobSpec own = JobSpec.read(job);
      ownJob = own;
      Usage.require(
          !own.asksStatistics(), job + " asks for statistics: name a job that trains a model");
      Usage.require(
          !(own.modelConfig() instanceof ExternalConfig),
          "the attacks compute with the model, so it must be one of Tributary's: leave model.external out");
      Usage.require(
          own.model().initialWeights() == null,
          "the attacked jobs start from new weights: leave model.initial-weights out");
      if (own.modelConfig() instanceof TableConfig) {
        Usage.require(data != null, "the job reads a table: name it by --data FILE");
        Usage.require(
            own.model().personal() == null,
            "the attacks need the whole model, also with noise: leave model.personal out");
        Table table = tables.read(data);
        dataDigest =
            "-" + new SimulatedData.TableRows(table, null, null, null).digest().substring(0, 8);
        corpora.add(Corpora.rows(own.name(), own, table));
      }
    }

    for (String name :
        job != null
            ? List.<String>of()
            : on != null ? on : attacks.isEmpty() ? List.of("digits") : DATA) {
      try {
        addCorpus(name, scratch, corpora);
      } catch (UserErrorException e) {
        // What the user has named or supplied is never dropped, nor the only data set.
        if (on != null || attacks.isEmpty() || given(FOLDERS.getOrDefault(name, name)) != null) {
          throw e;
        }
        out().printf("Going on without %s: %s%n%n", name, OneLine.ofEach(e.getMessage()));
      }
    }
    for (Corpus corpus : corpora) {
      int least = Math.max(Trial.LEAST_RECORDS, wanted(POISONING) ? 4 * sites : 0);
      Usage.require(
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

  private void addCorpus(String name, Path scratch, List<Corpus> corpora)
      throws IOException, InterruptedException {
    switch (name) {
      case "hearts" -> {
        Path files = provided("heart", FOLDERS.get(name), scratch);
        tables.config = Distribution.path().resolve("examples/hearts/site.yaml");
        corpora.add(
            Corpora.rows(
                name, JobSpec.read(tables.config.resolveSibling("job.yaml")), tables.read(files)));
        tables.config = null;
      }
      case "digits" ->
          corpora.add(
              Corpora.digits(
                  Kinds.with(
                      JobSpec.read(Distribution.path().resolve("examples/jobs/digits.yaml")),
                      "model",
                      new ModelSpec("logistic-regression", null, null, null, null, null, null)),
                  tables.read(
                      provided("mcmahan-2nn", FOLDERS.get(name), scratch)
                          .resolve("t10k-images-idx3-ubyte.gz"))));
      case "spam" -> corpora.addAll(Corpora.spam(given("spam"), Distribution.path(), scratch));
      default -> corpora.add(Corpora.plays());
    }
  }

  private Path given(String folder) {
    return data != null && Files.isDirectory(data.resolve(folder)) ? data.resolve(folder) : null;
  }

  /** The files of a recipe of {@code reproduce}. */
  private Path provided(String recipe, String folder, Path scratch)
      throws IOException, InterruptedException {
    try {
      ConfigReader.readYaml(
              Distribution.path()
                  .resolve("examples/reproduce")
                  .resolve(recipe)
                  .resolve("table.yaml"),
              Recipe.class)
          .provide(given(folder), scratch.resolve(folder));
    } catch (UserErrorException e) {
      throw new UserErrorException(
          e.kind(),
          e.getMessage()
              + "\nFor this command, put them into DIR/"
              + folder
              + ". `--on plays` needs no download.",
          e);
    }
    return scratch.resolve(folder);
  }

  /** Does all work on all cores, and gives the results in order. */
  private static <T> List<T> all(String what, List<Callable<T>> work)
      throws IOException, InterruptedException {
    Counted shown = new Counted();
    LiveLine.show(shown);
    shown.at(what, 0, work.size());
    ExecutorService pool = Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors());
    try {
      List<T> results = new ArrayList<>();
      for (Future<T> each : work.stream().map(pool::submit).toList()) {
        results.add(each.get());
        shown.at(what, results.size(), work.size());
      }
      return results;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException disk) {
        throw disk;
      }
      throw e.getCause() instanceof RuntimeException failure
          ? failure
          : new IllegalStateException(e.getCause());
    } finally {
      pool.shutdownNow();
      boolean unusedEnded = pool.awaitTermination(30, TimeUnit.SECONDS);
    }
  }

  private void show(Sheet.Table table, String legend) {
    report.add(table);
    out().printf("%n%s%n%s", legend, table.markdown());
    out().flush();
  }

  private static String fileName(String text) {
    return text.replaceAll("\\W+", "-");
  }

  // ---- what leaks ----

  private void leaks(List<Corpus> corpora, Path directory)
      throws IOException, InterruptedException {
    record Asked(Corpus corpus, Attack.Question question, List<Attack> attacks) {}
    List<Asked> asked = new ArrayList<>();
    List<Callable<List<List<Trial.Finding>>>> work = new ArrayList<>();
    for (Corpus corpus : corpora) {
      for (Attack.Question question : Attack.Question.values()) {
        List<Attack> suiting =
            attacks.stream()
                .filter(
                    attack ->
                        attack.question() == question
                            && Trial.suits(corpus, question)
                            && attack.suits(corpus.job().modelConfig()))
                .toList();
        if (suiting.isEmpty()) {
          continue;
        }
        asked.add(new Asked(corpus, question, suiting));
        for (int i = 0; i < defences.size() * trials; i++) {
          Defence defence = defences.get(i / trials);
          long ofTrial = seed * trials + i % trials;
          Path own =
              directory.resolve(
                  fileName(
                      corpus.name()
                          + " "
                          + question
                          + " "
                          + (i / trials + 1)
                          + " "
                          + defence.name()
                          + " "
                          + ofTrial));
          work.add(
              () -> {
                if (Files.exists(own.resolve("simulation.json"))) {
                  ScratchDirectory.deleteTree(own);
                } // a defence may have been edited since
                List<List<Trial.Finding>> found =
                    new Trial(corpus, question, ofTrial).play(defence, suiting, own);
                if (keep == null) {
                  ScratchDirectory.deleteTree(own);
                }
                return found;
              });
        }
      }
    }
    List<String> unsuited =
        attacks.stream()
            .filter(attack -> asked.stream().noneMatch(each -> each.attacks().contains(attack)))
            .map(Attack::name)
            .toList();
    if (!unsuited.isEmpty()) {
      out()
          .println(
              "Left out, since they do not suit this model or data: "
                  + String.join(", ", unsuited)
                  + ".");
    }
    if (work.isEmpty()) {
      return;
    }
    Iterator<List<List<Trial.Finding>>> played = all("attacks job", work).iterator();
    List<List<Object>> rows = new ArrayList<>();
    List<Sheet.Section> shown = new ArrayList<>();
    for (Asked each : asked) {
      List<List<List<Trial.Finding>>> results =
          Stream.generate(played::next).limit((long) defences.size() * trials).toList();
      for (int a = 0; a < each.attacks().size(); a++) {
        int attack = a;
        List<List<Trial.Finding>> byDefence =
            IntStream.range(0, defences.size())
                .mapToObj(
                    d ->
                        results.subList(d * trials, (d + 1) * trials).stream()
                            .flatMap(result -> result.get(attack).stream())
                            .toList())
                .toList();
        String name = each.attacks().get(a).name();
        rows.add(
            row(
                each.corpus(),
                name,
                Trial.score(each.question()),
                byDefence,
                Trial.Finding::score,
                Trial.Finding::chance));
        if (each.question() == Attack.Question.RECORD
            && each.corpus().job().data().image() != null) {
          Corpus.Rows pictures = (Corpus.Rows) each.corpus();
          double[] mean = new double[pictures.model().inputs()];
          pictures
              .rows()
              .forEach(
                  picture ->
                      Arrays.setAll(mean, i -> mean[i] + picture[i] / (double) pictures.count()));
          rows.add(
              row(
                  pictures,
                  name,
                  "mean squared error",
                  byDefence,
                  found -> Trial.meanSquaredError(original(found), recovered(found)),
                  found -> Trial.meanSquaredError(original(found), mean)));
          shown.add(picture(pictures, name, byDefence));
        } else if (each.question() == Attack.Question.WORDS) {
          shown.add(words((Corpus.Passages) each.corpus(), name, byDefence));
        }
      }
    }
    show(
        new Sheet.Table(
            "Leaks",
            Stream.of(
                    Stream.of("data", "attack", "score"),
                    defences.stream().map(Defence::name),
                    Stream.of("chance"))
                .flatMap(heads -> heads)
                .toList(),
            rows),
        "What the coordinator learns; each number is the mean of %d sites. A higher score, or a lower error, is a worse leak."
            .formatted(trials * Trial.SITES));
    report.addAll(shown);
  }

  private static List<Object> row(
      Corpus corpus,
      String attack,
      String score,
      List<List<Trial.Finding>> byDefence,
      ToDoubleFunction<Trial.Finding> of,
      ToDoubleFunction<Trial.Finding> chance) {
    List<Object> row = new ArrayList<>(List.of(corpus.name(), attack, score));
    byDefence.forEach(
        findings -> row.add(rounded(findings.stream().mapToDouble(of).average().orElseThrow())));
    row.add(rounded(byDefence.get(0).stream().mapToDouble(chance).average().orElseThrow()));
    return row;
  }

  private static BigDecimal rounded(Double value) {
    return value == null ? null : BigDecimal.valueOf(value).setScale(3, RoundingMode.HALF_EVEN);
  }

  private static double[] original(Trial.Finding found) {
    return ((Corpus.Rows) found.truth()).input(0);
  }

  /** An attacker knows that pixels are 0 to 1. */
  private static double[] recovered(Trial.Finding found) {
    return DoubleStream.of(found.answer()).map(pixel -> Math.max(0, Math.min(1, pixel))).toArray();
  }

  /**
   * A line for each of the first sites: its picture, and then what was recovered under each
   * defence.
   */
  private Sheet.Picture picture(
      Corpus.Rows corpus, String attack, List<List<Trial.Finding>> byDefence) throws IOException {
    ImageSize size = corpus.job().data().image();
    int zoom = Math.max(1, PICTURE_PIXELS / Math.max(size.width(), size.height()));
    int width = (size.width() + 1) * zoom;
    int height = (size.height() + 1) * zoom;
    BufferedImage image =
        new BufferedImage(
            (byDefence.size() + 1) * width, SHOWN_PICTURES * height, BufferedImage.TYPE_INT_ARGB);
    for (int site = 0; site < SHOWN_PICTURES; site++) {
      for (int column = 0; column <= byDefence.size(); column++) {
        Trial.Finding found = byDefence.get(Math.max(0, column - 1)).get(site);
        double[] pixels = column == 0 ? original(found) : recovered(found);
        for (int at = 0; at < size.width() * size.height() * zoom * zoom; at++) {
          int x = at % (size.width() * zoom);
          int y = at / (size.width() * zoom);
          int colour = 0xff;
          for (int channel = 0; channel < 3; channel++) {
            colour =
                colour << 8
                    | (int)
                        Math.round(
                            255
                                * pixels[
                                    (y / zoom * size.width() + x / zoom) * size.channels()
                                        + channel % size.channels()]);
          }
          image.setRGB(column * width + x, site * height + y, colour);
        }
      }
    }
    ByteArrayOutputStream png = new ByteArrayOutputStream();
    ImageIO.write(image, "png", png);
    String file = "";
    if (out != null) {
      Path path = named("-" + fileName(corpus.name() + " " + attack) + ".png");
      beside.put(path, png.toByteArray());
      file = String.valueOf(path.getFileName());
    }
    return new Sheet.Picture(
        corpus.name() + ": " + attack,
        "From the left: the original, "
            + defences.stream().map(Defence::name).collect(Collectors.joining(", "))
            + ".",
        file,
        png.toByteArray());
  }

  private Sheet.Text words(
      Corpus.Passages corpus, String attack, List<List<Trial.Finding>> byDefence) {
    Corpus.Passages truth = (Corpus.Passages) byDefence.get(0).get(0).truth();
    Function<IntStream, String> text =
        tokens ->
            tokens
                .filter(token -> token < corpus.words().size())
                .mapToObj(corpus.words()::get)
                .sorted()
                .collect(Collectors.joining(" "));
    StringBuilder lines =
        new StringBuilder("read: " + text.apply(truth.read().stream().mapToInt(token -> token)));
    for (int d = 0; d < defences.size(); d++) {
      lines
          .append("\n\n")
          .append(defences.get(d).name())
          .append(": ")
          .append(text.apply(Trial.highest(byDefence.get(d).get(0).answer(), truth.read().size())));
    }
    return new Sheet.Text(corpus.name() + ": " + attack + " of one site", lines.toString());
  }

  // ---- what poisoning does ----

  private void poisoning(Optional<Corpus> corpus, Path directory)
      throws IOException, InterruptedException {
    Poisoning poisoning = new Poisoning(attackers, factor, weight);
    SimulationOptions texts =
        corpus.isPresent()
            ? null
            : new SimulationRequest(job, data, sites, "iid", 0, seed, rounds, sites, sites, 1, 1)
                .resolve(directory);
    JobSpec plain =
        texts != null
            ? texts.job()
            : Usage.checked(
                () -> {
                  JobSpec usual =
                      Poisoning.job(corpus.get(), seed, rounds == null ? 6 : rounds, sites);
                  return ownJob == null ? usual : Poisoning.asStated(usual, ownJob);
                });
    Usage.require(
        !plain.protectsRecords(), "attackers add no noise: leave privacy.protect out of the job");
    Usage.requireRange("--weight", weight, 0, plain.update().maxWeight());
    String name = corpus.map(Corpus::name).orElse(plain.name());
    String digest = texts == null ? dataDigest : "-" + texts.data().digest().substring(0, 8);
    boolean classes = texts == null && plain.data().classNames() != null;
    List<Poisoning.Kind> kinds =
        Stream.of(Poisoning.Kind.values()).filter(kind -> classes || !kind.changesRows()).toList();
    Map<String, AggregationRules> byName = new LinkedHashMap<>();
    for (String rule : rules) {
      if (aggregation(rule).equals(AggregationRules.DEFAULT)) {
        byName.put(rule + ", no bounds", AggregationRules.UNBOUNDED);
      }
      byName.put(rule, aggregation(rule));
    }
    List<Callable<Poisoning.Outcome>> work = new ArrayList<>();
    byName.forEach(
        (rule, stated) -> {
          JobSpec under = Usage.checked(() -> plain.withAggregation(stated));
          for (Poisoning.Kind kind : kinds) {
            Path own =
                directory.resolve(
                    fileName(name + " " + rule + " " + kind + " " + attackers) + digest);
            work.add(
                () ->
                    texts == null
                        ? poisoning.play(kind, under, corpus.get(), own)
                        : poisoning.play(
                            kind,
                            under,
                            texts.data().deal(under, texts.partition(), sites, 1),
                            name,
                            own));
          }
        });
    Iterator<Poisoning.Outcome> played = all("poisons job", work).iterator();
    List<List<Object>> brief = new ArrayList<>();
    List<List<Object>> whole = new ArrayList<>();
    byName.forEach(
        (rule, stated) -> {
          List<Poisoning.Outcome> outcomes =
              Stream.generate(played::next).limit(kinds.size()).toList();
          Double clean = outcomes.get(0).loss();
          List<Object> row = new ArrayList<>(List.of(rule));
          for (Poisoning.Kind kind : kinds) {
            Poisoning.Outcome outcome = outcomes.get(kinds.indexOf(kind));
            row.add(
                outcome.loss() == null
                    ? "job failed"
                    : rounded(classes ? outcome.accuracy() : outcome.loss()));
            if (kind == Poisoning.Kind.BACKDOOR) {
              row.add(rounded(outcome.backdoor()));
            }
            whole.add(
                Sheet.row(
                    stated.name(),
                    Kinds.parameters(stated.rule()).entrySet().stream()
                        .map(each -> each.getKey() + " " + each.getValue())
                        .collect(Collectors.joining(", "))
                        .replace("Infinity", "none"),
                    outcome.initialLoss(),
                    clean,
                    outcome.loss(),
                    clean == null || outcome.loss() == null ? null : outcome.loss() / clean - 1,
                    kind,
                    outcome.accuracy(),
                    outcome.backdoor()));
          }
          brief.add(row);
        });
    show(
        new Sheet.Table(
            "Poisoning",
            Stream.concat(
                    Stream.of("rule"),
                    kinds.stream()
                        .flatMap(
                            kind ->
                                kind == Poisoning.Kind.BACKDOOR
                                    ? Stream.of("backdoor", "its trigger works")
                                    : Stream.of(kind.toString())))
                .toList(),
            brief),
        "%s, %d of %d sites attack, after %d rounds: %s."
            .formatted(
                name,
                attackers,
                sites,
                plain.rounds(),
                classes ? "test accuracy, higher is better" : "held-out loss, lower is better"));
    if (ownJob != null) {
      out()
          .printf(
              "The job's bounds were used: update.max-abs %s, update.max-weight %s, %s.%n",
              plain.update().maxAbs(),
              plain.update().maxWeight(),
              (ownJob.aggregation().name() + " " + Kinds.parameters(ownJob.aggregation().rule()))
                  .replace("Infinity", "none"));
      if (classes) {
        out()
            .println(
                "Each site had at most 100 rows. Accuracy hides harm to a rare class: --out also gives the losses.");
      }
    }
    if (brief.stream().anyMatch(row -> row.contains("job failed"))) {
      out()
          .println(
              "job failed: a round missed its quorum, as when an update beyond update.max-abs is refused. Try a smaller --factor.");
    }
    report.add(
        new Sheet.Table(
            "Poisoned runs",
            List.of(
                "rule",
                "parameters",
                "initialLoss",
                "cleanLoss",
                "attackedLoss",
                "rise",
                "attack",
                "accuracy",
                "backdoor"),
            whole));
  }
}

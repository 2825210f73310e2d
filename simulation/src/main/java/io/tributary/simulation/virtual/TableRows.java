package io.tributary.simulation.virtual;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.files.DataFiles;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.data.tables.NumericSource;
import io.tributary.client.data.tables.NumericTable;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableColumns;
import io.tributary.client.data.tables.TableReading;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.NetworkTrainer;
import io.tributary.client.train.ProgramFile;
import io.tributary.client.train.data.CommonValues;
import io.tributary.client.train.data.Dataset;
import io.tributary.client.train.data.Datasets;
import io.tributary.client.train.data.LabelClass;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.TableConfig;
import io.tributary.common.store.Sha256;
import io.tributary.common.tls.SiteName;
import io.tributary.common.usage.Require;
import io.tributary.training.network.NetworkKind;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.slf4j.LoggerFactory;

/**
 * The rows of a table; the classes of {@code dirichlet} are the label's, or the tenths of a number.
 *
 * @param siteColumn whose values take the place of the files in {@code by-file}; or null
 * @param network of a job with {@code model.external}, which reads all other columns; or null
 */
public record TableRows(Table table, String siteColumn, ProgramFile network, NetworkKind kind)
    implements SimulatedRecords {

  /** What was said of a table already: the runs of a sweep share one. */
  private static final Map<Table, Set<String>> WARNED =
      Collections.synchronizedMap(new WeakHashMap<>());

  @Override
  public SiteTable all() {
    return new SiteTable(table, null);
  }

  @Override
  public SortedMap<String, List<Integer>> naturalSites(JobSpec job) {
    if (!job.method().isAnalysis()) { // the table is checked whatever the partition is
      checkBeforePlan(job);
    }
    return naturalSites(job.method().isAnalysis());
  }

  /**
   * The plan may add classes and values, so those that the job lacks wait for {@link #warnings}.
   */
  void checkBeforePlan(JobSpec job) {
    Optional<TableReading> whole = plainReading(job, all());
    if (whole.isEmpty()) {
      var unused = classes(job, Datasets.of(job, all()), IntStream.empty());
    } else if (!whole.get().lacksOnlyClasses()) {
      whole.get().understood();
    }
  }

  /** A private job refuses no cell. */
  private static Optional<TableReading> plainReading(JobSpec job, SiteTable data) {
    return job.protectsRecords() ? Optional.empty() : CommonValues.reading(job, data);
  }

  /**
   * Returns the findings of the sites that decline the planned job, since their refusals name no
   * cell.
   *
   * @param ofAll whether to return those of the other sites too
   * @throws UserErrorException if the job lacks the classes of a site that is to take part
   */
  static List<DataProblem> checkAfterPlan(SimulationOptions options, boolean ofAll) {
    JobSpec job = options.job();
    List<DataProblem> problems = new ArrayList<>();
    for (var site : options.data().deal(job, options.partition(), options.sites(), 1).entrySet()) {
      String name = site.getKey().value();
      if (!job.namedSites().isEmpty() && !job.namedSites().contains(name)) {
        continue;
      }
      boolean declines = options.terms().declining().contains(name);
      if (!(site.getValue().data().get() instanceof SiteTable data)) {
        continue;
      }
      plainReading(job, data)
          .ifPresent(own -> {
            if (!declines && own.lacksOnlyClasses()) {
              own.understood();
            }
            (job.method().isAnalysis() ? data.columns(job.analysis()).problems() : own.problems())
                .stream()
                    .filter(each -> ofAll || (declines && !isWarning(each)))
                    .forEach(problems::add);
          });
    }
    return problems;
  }

  private static boolean isWarning(DataProblem problem) {
    return problem.severity() == DataProblem.Severity.WARNING;
  }

  /** The same, perhaps without the rows that name no site, which an analysis leaves out. */
  public SortedMap<String, List<Integer>> naturalSites(boolean dropsMissing) {
    IntStream rows = IntStream.range(0, table.rows());
    IntFunction<String> site =
        row -> table.file(row).getFileName().toString().replaceFirst("(?i)\\.[^.]*(\\.gz)?$", "");
    if (siteColumn != null) {
      int column = table.column(siteColumn, "--site-column");
      Table.Column values = table.columns().get(column);
      if ((values.gaps() > 0 && (!dropsMissing || values.gaps() == table.rows()))
          || !values.complete()) {
        throw new UserErrorException(
            UserErrorException.Kind.USAGE,
            "--site-column %s has %s: name a column that says the site of every row"
                .formatted(
                    siteColumn,
                    values.complete()
                        ? values.gaps() + " missing values"
                        : "thousands of different values"));
      }
      List<String> names = List.copyOf(values.values().keySet());
      Map<String, String> usual = new HashMap<>();
      Vocabulary known = Vocabulary.ofValues(names);
      values.spellings().keySet().forEach(name -> usual.put(name, names.get(known.indexOf(name))));
      IntFunction<String> spelled = table.texts(column);
      site = row -> usual.get(spelled.apply(row));
      rows = rows.filter(row -> usual.containsKey(spelled.apply(row)));
    }
    return LabelClass.grouped(rows, site);
  }

  @Override
  public SortedMap<SiteName, Site> deal(JobSpec job, Partition partition, int sites, int threads) {
    SortedMap<SiteName, Site> dealt = new TreeMap<>();
    shares(job, partition, sites)
        .forEach((name, rows) ->
            dealt.put(name, site(job, rows, threads, partition.noise(dealt.size(), sites))));
    return dealt;
  }

  /** Each site's rows, ascending. */
  SortedMap<SiteName, int[]> shares(JobSpec job, Partition partition, int sites) {
    return shares(job, Datasets.of(job, all()), partition, sites);
  }

  @Override
  public List<LabelClass> classes(JobSpec job, Dataset all, IntStream rows) {
    if (job.modelConfig() instanceof TableConfig) {
      return all.classes(rows, this::warnOnce);
    }
    return job.method().isAnalysis()
        ? classesOfAnalysis(job, rows)
        : classesOfExternalModel(job, rows);
  }

  private void warnOnce(String warning) {
    if (WARNED.computeIfAbsent(table, any -> ConcurrentHashMap.newKeySet()).add(warning)) {
      LoggerFactory.getLogger(Simulation.class).warn("{}", warning);
    }
  }

  private List<LabelClass> classesOfAnalysis(JobSpec job, IntStream rows) {
    IntFunction<String> label =
        row -> table.texts(table.column(label(job), "data.label.name")).apply(row);
    TableColumns read = new TableColumns(table, null, job.analysis());
    if (read.check().refusal() != null) {
      return LabelClass.ofColumn(rows, row -> 0f, false, label); // AnalysisPreview says why
    }
    int last = job.analysis().variables().size() - 1;
    double[] values = read.values().get(last);
    int[] kept = read.rows();
    boolean numeric =
        job.analysis().variables().get(last).values() == null && job.data().classNames() == null;
    return LabelClass.ofColumn(
        rows,
        row -> {
          int at = Arrays.binarySearch(kept, row);
          return at < 0 ? Float.NaN : (float) values[at];
        },
        numeric,
        label);
  }

  private List<LabelClass> classesOfExternalModel(JobSpec job, IntStream rows) {
    int column = table.column(label(job), "data.label.name");
    IntFunction<String> words = table.texts(column);
    if (network == null && table.columns().get(column).numbers().getCount() == 0) {
      return LabelClass.ofLabels(rows, words);
    }
    Vocabulary names =
        job.data().classes() == null ? null : Vocabulary.ofValues(job.data().classes());
    return LabelClass.ofColumn(
        rows,
        row -> names == null ? table.number(row, column) : (float) names.indexOf(words.apply(row)),
        job.data().classNames() == null,
        words);
  }

  /** The job's, or else the last column. */
  private String label(JobSpec job) {
    if (job.method().isAnalysis()) {
      List<AnalysisRules.Variable> variables = job.analysis().variables();
      return table.source().column(variables.get(variables.size() - 1).name(), false).name();
    }
    return job.data().label() != null
        ? job.data().label().name()
        : table.names().stream()
            .filter(name -> !name.equals(siteColumn))
            .reduce(siteColumn, (earlier, later) -> later);
  }

  private NumericSource numbers(JobSpec job) {
    List<String> features = new ArrayList<>(table.names());
    features.remove(siteColumn);
    if (table.source().person() != null) {
      features.remove(table.names().get(table.column(table.source().person(), "data.person")));
    }
    Require.that(
        features.size() >= 2, table.source().path() + " needs columns of numbers and a label");
    String label = label(job);
    features.removeIf(label::equals);
    return new NumericSource(table.source().path(), label, features.stream().distinct().toList());
  }

  private Site site(JobSpec job, int[] rows, int threads, double noise) {
    Require.that(
        noise == 0 || !job.method().isAnalysis(),
        "--partition noise:S does not go with an analysis: take another partition");
    Require.that(
        noise == 0 || network == null,
        "--partition noise:S does not go with --network: take a model of Tributary's, or another partition");
    if (network == null) {
      return Site.keeping(rows.length, new SiteTable(table, rows, noise));
    }
    LocalTrainer trainer =
        new NetworkTrainer(network, kind, NumericTable.of(table, rows, numbers(job)), threads);
    return new Site(rows.length, engine -> trainer, null);
  }

  /** The whole table's warnings are told once, and hold for any drawn share. */
  @Override
  public List<DataProblem> warnings(SimulationOptions options) {
    boolean dpSgd = options.job().protectsRecords();
    List<DataProblem> problems = new ArrayList<>();
    if (options.job().modelConfig() instanceof TableConfig model
        && (dpSgd || options.partition() instanceof Partition.ByFile)) {
      if (dpSgd) {
        problems.addAll(table.decisions().forPrivateJob(model.features(), model.label()));
      }
      TableReading whole = new TableReading(table, IntStream.range(0, table.rows()), model);
      List<DataProblem> told =
          whole.problems().stream().filter(each -> dpSgd || isWarning(each)).toList();
      told.forEach(each -> warnOnce(OneLine.of(each.toString(), Integer.MAX_VALUE)));
      problems.addAll(checkAfterPlan(options, false));
      problems.addAll(DataWarnings.ofSites(options, told));
    } else if (options.job().method().isAnalysis()) {
      // A class may be rare at each site, though it is not in the whole table.
      plainReading(options.job(), all())
          .ifPresent(whole -> problems.addAll(checkAfterPlan(options, whole.lacksOnlyClasses())));
    }
    return problems;
  }

  @Override
  public Optional<String> objectionToCluster() {
    return table.source().database() != null || table.holdsPictures()
        ? Optional.of(
            "a cluster reads neither a database nor images for a network from scratch: give it a file with a table")
        : Optional.empty();
  }

  @Override
  public Parcel pack(List<SourceText> files) throws IOException {
    Path path = Path.of(table.source().path()).toAbsolutePath().normalize();
    for (Path file : DataFiles.at(path)) {
      byte[] bytes = BoundedFile.read(file, ClusterNode.MAX_RECIPE_BYTES);
      files.add(new SourceText("data/" + path.getParent().relativize(file), bytes));
    }
    if (network != null) {
      Path file = network.path();
      files.add(new SourceText("network/" + file.getFileName(), Files.readAllBytes(file)));
    }
    DataSource sent = Kinds.with(table.source(), "path", "data/" + path.getFileName());
    return new Parcel(
        Parcel.Form.TABLE, ConfigReader.toYaml(sent), siteColumn, network == null ? null : kind);
  }

  @Override
  public String unit() {
    return "rows";
  }

  @Override
  public String digest() throws IOException {
    StringBuilder all =
        new StringBuilder(
            siteColumn + ConfigReader.toYaml(Kinds.with(table.source(), "path", ".")));
    for (Path file : DataFiles.at(Path.of(table.source().path()))) {
      try (InputStream in = Files.newInputStream(file)) {
        all.append(file.getFileName()).append(Sha256.hex(in));
      }
    }
    if (table.source().image() != null) {
      all.append(
          new ImageRecords(new TreeMap<>(Map.of("", all().images().orElseThrow()))).digest());
    }
    return Sha256.hex(all.toString().getBytes(StandardCharsets.UTF_8));
  }
}

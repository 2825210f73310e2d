package io.tributary.simulation.run;

import static java.util.Objects.requireNonNull;

import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.conversations.ConversationFiles;
import io.tributary.client.data.files.DataFiles;
import io.tributary.client.data.files.DataProblems;
import io.tributary.client.data.files.FileFormats;
import io.tributary.client.data.files.FileListing;
import io.tributary.client.data.files.SourceKeys;
import io.tributary.client.data.files.UnreadColumns;
import io.tributary.client.data.images.ImageCorpus;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.data.site.UnstatedPersons;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.texts.DataReader;
import io.tributary.client.data.texts.DataReading;
import io.tributary.client.data.texts.TextCorpus;
import io.tributary.client.data.texts.TextDataset;
import io.tributary.client.draft.RepeatedIds;
import io.tributary.client.scoring.TestAdvice;
import io.tributary.client.sources.JobCorpus;
import io.tributary.client.train.ProgramFile;
import io.tributary.client.train.data.Datasets;
import io.tributary.client.train.data.Misfits;
import io.tributary.client.train.data.ScoringSet;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.DataRules;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.usage.Require;
import io.tributary.simulation.virtual.DataWarnings;
import io.tributary.simulation.virtual.ImageRecords;
import io.tributary.simulation.virtual.Partition;
import io.tributary.simulation.virtual.SimulatedData;
import io.tributary.simulation.virtual.SimulatedRecords;
import io.tributary.simulation.virtual.SimulationOptions;
import io.tributary.simulation.virtual.SourceText;
import io.tributary.simulation.virtual.TableRows;
import io.tributary.simulation.virtual.TableSites;
import io.tributary.simulation.virtual.TestSet;
import io.tributary.simulation.virtual.TextRecords;
import io.tributary.simulation.virtual.TreesTestSet;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads a scenario's data, which settles the sites and the partition where it leaves them open. */
final class ScenarioData {
  private static final String OVERLAP_ADVICE =
      ", so its scores may be too good: test on records that no site has";

  private final Scenario scenario;
  private final RunListener listener;
  private @Nullable Integer sites;
  private String partition;

  private @Nullable Integer countedSites; // kept, because counting may read all texts

  ScenarioData(Scenario scenario, RunListener listener) {
    this.scenario = scenario;
    this.listener = listener;
    this.sites = scenario.sites;
    this.countedSites = scenario.sites;
    this.partition = Objects.requireNonNullElse(scenario.partition, "iid");
  }

  /** The number of sites, once the data is read. */
  int sites() {
    return Require.stated(
        sites,
        "--sites is missing: say how many, name a table's --site-column, or make a site of each file by --partition by-file");
  }

  Partition partition() {
    return Require.checked(() -> Partition.parse(partition));
  }

  /** The number of sites of a job that leaves its cohort open. */
  int siteCount() {
    if (countedSites == null) {
      countedSites =
          scenario.data != null && scenario.text == null && holdsImages()
              ? imageSiteCount()
              : textSiteCount();
    }
    Require.range("--sites", countedSites, 1, Partition.MAX_SITES);
    return countedSites;
  }

  /** The model is not known yet, so the data must tell. */
  private boolean holdsImages() {
    Path data = requireNonNull(scenario.data);
    if (FileFormats.at(data) == DataFormat.IMAGES) {
      return true;
    }
    return !scenario.reading.excludesTexts() && imageCorpus(data, DataRules.DEFAULT).hasTable();
  }

  private ImageCorpus imageCorpus(Path data, DataRules rules) {
    return new ImageCorpus(scenario.reading.images(data, scenario.label), rules);
  }

  /** Only a first guess: the job's classes may show other folders to be the sites. */
  private int imageSiteCount() {
    ImageCorpus corpus = imageCorpus(requireNonNull(scenario.data), DataRules.DEFAULT);
    return scenario.siteColumn == null && corpus.isByLabel()
        ? JobFiles.DEFAULT_SITES
        : corpus.siteCount(scenario.siteColumn);
  }

  /** Reads the job's records; null for running text, and if a trainer has its own data. */
  @Nullable SimulatedRecords read(JobSpec job) {
    if (job.finetunesOnImages()) {
      return images(job);
    }
    return job.modelConfig() instanceof TextModelConfig ? texts(job) : table(job);
  }

  /**
   * Refuses, as a real site does, records whose persons seem to repeat while nobody has said so.
   * The {@code data.patient-ids} of a table's job says so too.
   */
  void requireStatedPersons(JobSpec job, @Nullable SimulatedData records) {
    Stream<DataProblem> problems =
        switch (records) {
          case TableRows rows -> repeatedIds(job, rows).stream();
          case TableSites apart ->
              apart.parts().values().stream().flatMap(rows -> repeatedIds(job, rows).stream());
          case TextRecords _ -> repeatedIds(textSource()).stream();
          case null, default -> Stream.empty();
        };
    UnstatedPersons.require(problems.findFirst());
  }

  private Optional<DataProblem> repeatedIds(JobSpec job, TableRows rows) {
    Table table = rows.table();
    return table.holdsPictures()
        ? repeatedIds(table.source())
        : RepeatedIds.in(table, rows.siteColumn())
            .filter(_ -> job.data().patientIds() == null)
            .map(column -> UnstatedPersons.problem(table.source().path(), column));
  }

  private Optional<DataProblem> repeatedIds(DataSource source) {
    return UnstatedPersons.inFiles(source, scenario.siteColumn, true)
        .map(column -> UnstatedPersons.problem(source.path(), column));
  }

  /** Reads the images of a pretrained model, and takes their natural sites. */
  private ImageRecords images(JobSpec job) {
    Require.that(
        scenario.text == null, "--text is for texts, but the model reads images: leave it out");
    Path data =
        Require.stated(
            scenario.data,
            "the job reads images: name their directory, or a table that lists them, by --data");
    DataSource source = scenario.reading.images(data, scenario.label);
    ImageCorpus corpus = new ImageCorpus(source, job.data());
    choosePartition(sites == null ? "by-file" : "iid");
    Require.that(
        sites != null
            || scenario.siteColumn != null
            || (partition.equals("by-file") && corpus.parts(null).size() > 1),
        "--sites is missing: say how many sites share these images. Or name a --site-column, or a directory with a folder or a table for each site");
    ImageRecords images = new ImageRecords(corpus.read(scenario.siteColumn, listener::warning));
    if (!job.protectsRecords()) {
      images
          .parts()
          .forEach((site, own) ->
              Datasets.of(job, SiteData.ofImages(own)).misfits().requireNone(OneLine.of(site)));
    }
    if (standsForFiles()) {
      warnOfRealSites(
          corpus.parts(null).values(),
          part -> {
            Path top = data.resolve(data.relativize(Path.of(part.path())).getName(0));
            return JoinedReading.ofImages(Kinds.with(source, "path", top.toString()), part);
          });
    }
    if (sites == null) {
      sites = images.parts().size();
    }
    return images;
  }

  private DataSource textSource() {
    return scenario.reading.texts(requireNonNull(scenario.data), scenario.text, scenario.label);
  }

  private TextCorpus textCorpus() {
    return new TextCorpus(textSource());
  }

  private int textSiteCount() {
    requireNaturalSites();
    if (scenario.siteColumn == null) {
      return textCorpus().parts().size();
    }
    try {
      return textCorpus().read(scenario.siteColumn).size();
    } catch (UserErrorException noTexts) {
      // The job is not known yet, and may read a table. One of texts meets this error again.
      Path data = requireNonNull(scenario.data);
      if (scenario.text != null || scenario.label != null) {
        throw noTexts;
      }
      try {
        Table table = Table.read(scenario.reading.table(data, true), DataLimits.standard());
        return new TableRows(table, scenario.siteColumn, null, null).naturalSites(false).size();
      } catch (UserErrorException noTable) {
        throw noTexts.isAbout(UserErrorException.Topic.NO_TEXT_COLUMN) ? noTable : noTexts;
      }
    }
  }

  private void requireNaturalSites() {
    if (scenario.data != null && scenario.siteColumn != null) {
      return;
    }
    Require.that(
        scenario.data != null && !Files.isRegularFile(scenario.data),
        "--sites is missing: say how many, name a --site-column, or give --data a directory with a file or a folder for each site");
    Require.that(
        scenario.partition == null || scenario.partition.strip().equalsIgnoreCase("by-file"),
        "--sites is missing: say how many for --partition %s, or leave that out, and each file or folder of %s is a site"
            .formatted(scenario.partition, scenario.data));
  }

  private void choosePartition(String standard) {
    Require.that(
        scenario.siteColumn == null || partition.equals("iid"),
        "--site-column says where each row goes: leave out --partition");
    partition =
        scenario.siteColumn != null
            ? "by-file"
            : Objects.requireNonNullElse(scenario.partition, standard);
  }

  /** Reads texts that are dealt whole, and takes their natural sites; null for running text. */
  private @Nullable TextRecords texts(JobSpec job) {
    boolean labelled = !job.model().textConfig().head().languageModel();
    boolean whole =
        labelled || scenario.text != null || scenario.label != null || scenario.siteColumn != null;
    Require.that(
        scenario.data != null || !whole,
        "--data is missing: the built-in plays have neither labels nor columns, so name a file or a directory of texts");
    if (sites == null) {
      requireNaturalSites();
    } else if (!whole && isRunningText(job)) {
      for (Path file : scenario.data == null ? List.<Path>of() : DataFiles.at(scenario.data)) {
        UnreadColumns.ofPlainText(file)
            .ifPresent(why -> listener.warning(OneLine.of(file.toString()) + ": " + why));
      }
      return null;
    }
    TextCorpus corpus = textCorpus();
    SortedMap<String, TextDataset> parts = JobCorpus.texts(job, corpus, scenario.siteColumn);
    if (!labelled) {
      ConversationFiles.roles(textSource()).ifPresent(listener::note);
    }
    DataWarnings.tell(corpus.warnings(), listener::warning);
    if (job.readsAnnotations()) {
      parts.forEach((site, own) -> Misfits.of(job, own).requireNone(OneLine.of(site)));
    }
    if (labelled
        && job.model().base() != null
        && job.model().head().pairs() == null
        && corpus.looksLikePairs()) {
      listener.warning(
          "the two text columns are joined into one text: to read them as a pair, the job must set data.pairs: true");
    }
    Require.that(
        sites != null || !labelled || !corpus.isByLabel(JobCorpus.wholeLabels(job)),
        "--sites is missing: the folders of %s are labels and not sites, so say how many sites share their texts"
            .formatted(scenario.data));
    Require.that(
        !scenario.reading.excludesTexts(),
        "--decimal-comma and --resize are not for texts: leave them out");
    choosePartition(sites == null ? "by-file" : "iid");
    if (sites == null) {
      sites = parts.size();
    }
    if (standsForFiles()) {
      DataSource source = textSource();
      warnOfRealSites(
          corpus.parts(),
          part -> JoinedReading.ofTexts(job, Kinds.with(source, "path", part.toString())));
    }
    return new TextRecords(parts, false);
  }

  /** Whether the sites are the files or folders of a directory, once the partition is chosen. */
  private boolean standsForFiles() {
    return scenario.sites == null
        && scenario.siteColumn == null
        && partition.equals("by-file")
        && Files.isDirectory(requireNonNull(scenario.data));
  }

  private <T> void warnOfRealSites(Collection<T> parts, Function<T, Optional<DataProblem>> check) {
    List<DataProblem> problems = new ArrayList<>();
    for (T part : parts) {
      try {
        check.apply(part).ifPresent(problems::add);
      } catch (UserErrorException e) {
        problems.add(
            DataProblems.warning("a real site would not read its data: " + e.getMessage()));
      }
    }
    DataWarnings.tell(problems, listener::warning);
  }

  /** A model of bytes can learn any file as it stands, also one with columns. */
  private boolean isRunningText(JobSpec job) {
    if (scenario.data == null) {
      return true;
    }
    if (textCorpus().holdsConversations()) {
      return false;
    }
    if (!job.model().textConfig().tokenizer().equals(TextModelConfig.BYTES)) {
      return !textCorpus().hasColumns();
    }
    if (new TextCorpus(DataSource.of(scenario.data.toAbsolutePath().toString())).hasColumns()) {
      listener.warning(
          scenario.data
              + " is read as plain text, with all its columns and their names: --text COLUMN reads only the texts");
    }
    return true;
  }

  /** Reads the job's table, and takes its natural sites; null if a trainer has its own data. */
  private @Nullable SimulatedRecords table(JobSpec job) {
    Require.that(
        scenario.text == null && scenario.label == null,
        "--text and --label are for texts, but the job reads a table: leave them out");
    choosePartition(sites == null && filesAreSites(job) ? "by-file" : "iid");
    if (scenario.trainer != null
        && scenario.data == null
        && scenario.siteColumn == null
        && partition.equals("iid")) {
      return null;
    }
    Path data = Require.stated(scenario.data, "the job reads a table: name it by --data FILE");
    DataSource source = scenario.reading.table(data, true);
    List<Path> files =
        standsForFiles()
                && scenario.network == null
                && scenario.trainer == null
                && !SourceKeys.holdsImages(source)
            ? DataFiles.at(data)
            : List.of();
    Function<Path, DataSource> alone = scenario.reading.tablesIn(data);
    SimulatedRecords records;
    try {
      TableRows rows = rows(job, source);
      if (sites == null && partition.equals("by-file")) {
        sites = rows.naturalSites(job.method().isAnalysis()).size();
      }
      records = rows;
    } catch (UserErrorException notOneTable) {
      SortedMap<String, TableRows> parts = new TreeMap<>();
      files.forEach(file -> parts.put(FileListing.siteName(file), rows(job, alone.apply(file))));
      if (parts.isEmpty() || parts.size() < files.size()) {
        throw notOneTable;
      }
      sites = parts.size();
      records = new TableSites(parts);
    }
    warnOfRealSites(files, file -> JoinedReading.ofTable(job, alone.apply(file)));
    return records;
  }

  private TableRows rows(JobSpec job, DataSource source) {
    return new TableRows(
        job.method().isAnalysis()
            ? Table.read(source, DataLimits.standard(), true)
            : listener.read(source),
        scenario.siteColumn,
        scenario.network == null ? null : ProgramFile.of(scenario.network),
        scenario.kind);
  }

  /** Images are no sites, and with tables in folders it is unclear whether files or folders are. */
  private boolean filesAreSites(JobSpec job) {
    Path data = scenario.data;
    if (data == null || !Files.isDirectory(data)) {
      return false;
    }
    return job.method().isAnalysis()
        || (FileFormats.at(data) != DataFormat.IMAGES
            && DataFiles.at(data).stream()
                .allMatch(file -> data.relativize(file).getNameCount() == 1));
  }

  /** Reads the test set, and warns if it repeats the sites' data. */
  TestSet testSet(Path path, SimulationOptions options, Consumer<String> overlaps) {
    JobSpec job = options.job();
    String name = "--test " + path;
    SiteData test =
        job.modelConfig() instanceof TableConfig
            ? new SiteTable(scenario.reading.testTable(path, listener::read), null)
            : TestAdvice.inSimulation(
                () -> JobCorpus.read(job, testSource(path, job), null, listener::warning));
    ScoringSet records = Datasets.of(job, test).testSet(name, listener::warning);
    options
        .data()
        .overlap(job, test)
        .ifPresent(found -> overlaps.accept(name + ": " + found + OVERLAP_ADVICE));
    return new TestSet(records, path);
  }

  /** The same for boosted trees. */
  TreesTestSet treesTestSet(Path path, SimulationOptions options, Consumer<String> overlaps) {
    TreesTestSet test =
        new TreesTestSet(
            options.job().analysis(),
            listener.read(scenario.reading.table(path, false)),
            listener::warning);
    Optional<String> shared =
        options.data() instanceof TableSites apart
            ? apart.overlap(part -> test.overlap(part.table()))
            : test.overlap(((TableRows) options.data()).table());
    shared.ifPresent(found -> overlaps.accept("--test " + path + ": " + found + OVERLAP_ADVICE));
    return test;
  }

  private DataSource testSource(Path path, JobSpec job) {
    return job.finetunesOnImages()
        ? scenario.reading.images(
            path, imageCorpus(path, job.data()).hasTable() ? scenario.label : null)
        : scenario.reading.texts(path, scenario.text, scenario.label);
  }

  /** Reads texts that are dealt by paragraphs: each file of the data, or the built-in ones. */
  SimulatedData runningText() throws IOException {
    return new SimulatedData.Texts(
        scenario.data == null ? builtIn().read(partition(), sites()) : files(scenario.data));
  }

  /** What people call the data. */
  String name(boolean runningText) {
    if (scenario.data == null) {
      return runningText ? builtIn().name() : "the trainer's own";
    }
    return fileName(runningText ? scenario.data.toAbsolutePath().normalize() : scenario.data);
  }

  private BuiltInTexts builtIn() {
    return Require.stated(
        scenario.builtIn, "--data is missing: name a file or a directory of texts");
  }

  private List<SourceText> files(Path path) throws IOException {
    List<SourceText> texts = new ArrayList<>();
    List<DataProblem> problems = new ArrayList<>();
    List<Path> files = DataFiles.at(path);
    for (Path file : files) {
      if (Files.size(file) > 0) {
        String name = file.equals(path) ? fileName(file) : path.relativize(file).toString();
        DataReading reading =
            DataReader.read(
                DataSource.builder().path(file.toString()).format(DataFormat.TEXT).build(),
                DataLimits.standard());
        texts.add(new SourceText(name, reading.sound().bytes()));
        problems.addAll(reading.problems());
      }
    }
    DataProblems.ofEmpty(path.toString(), files.size() - texts.size()).ifPresent(problems::add);
    problems.addAll(
        DataProblems.ofCopies(
            texts.size()
                - (int)
                    texts.stream().map(text -> ByteBuffer.wrap(text.bytes())).distinct().count()));
    DataWarnings.tell(problems, listener::warning);
    return texts;
  }

  private static String fileName(Path path) {
    Path name = path.getFileName();
    return name == null ? path.toString() : name.toString();
  }
}

package io.tributary.client.data;

import io.tributary.client.data.internal.files.DamagedRecords;
import io.tributary.client.data.internal.files.SourceKeys;
import io.tributary.client.data.internal.images.ImageGroups;
import io.tributary.client.data.internal.texts.TextStore;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.program.Trait;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.runtime.Derived;
import io.tributary.common.usage.Require;
import io.tributary.training.examples.TokenMarks;
import io.tributary.training.table.ScaledRows;
import io.tributary.training.tokens.HuggingFaceTextTokenizer;
import io.tributary.training.tokens.TextTokenizer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * What a site can train on: a table; or its texts as bytes, and as the tokens of the one tokenizer
 * that lies on its own disk, if it has one. Immutable: made when the site starts, so that a broken
 * file is found before a coordinator counts on the site, and made anew when the files have changed.
 */
public final class SiteData {
  private static final int MAX_KEPT_JOBS = 2;
  private static final Derived<TokenizedTexts> BY_BASE = new Derived<>();
  private final TokenizedTexts bytes;
  private final String tokenizer;
  private final TokenizedTexts tokenized;

  private final Table table; // null for texts
  private final int[] rows; // of the table; null for all
  private final Map<List<Object>, TableExamples> examples = new HashMap<>(); // guarded by this
  private final Set<DataProblem> told = new HashSet<>(); // guarded by this, like the next
  private String toldJob = "";

  private final TextDataset dataset; // null for a table
  private final SiteImages images; // null for all other data
  private BitSet heldOut; // rows; null: each job draws them
  private UserErrorException damage; // null unless only private jobs can read it
  private double noise; // its deviation
  private Records textRecords; // guarded by this, as the next
  private TableRecords tableRecords;

  /** A table as a private job reads it: every row has its place, usable or not. */
  public record TableRecords(Table table, Records records, TableReading reading, ScaledRows rows) {}

  private SiteData(TextDataset dataset, String tokenizer, TokenizedTexts tokenized) {
    this.dataset = dataset;
    this.bytes = asBytes(dataset);
    this.tokenizer = tokenizer;
    this.tokenized = tokenized;
    this.table = null;
    this.rows = null;
    this.images = null;
  }

  /** Images for a pretrained model. */
  public static SiteData ofImages(SiteImages images) {
    return new SiteData(null, null, images);
  }

  /** Some rows of a table, or with null all. */
  public SiteData(Table table, int[] rows) {
    this(
        table,
        rows,
        !table.holdsPictures()
            ? null
            : rows == null ? table.images() : table.images().select(rows));
  }

  private SiteData(Table table, int[] rows, SiteImages images) {
    this.images = images;
    this.bytes = null;
    this.dataset = null;
    this.tokenizer = TextModelConfig.BYTES;
    this.tokenized = null;
    this.table = table;
    this.rows = rows;
  }

  /** Some rows of a table at a simulated site, whose instruments add noise of this deviation. */
  public SiteData(Table table, int[] rows, double noise) {
    this(table, rows);
    this.noise = noise;
  }

  /** Rows with this site's noise on their scaled numbers; a row has the same noise every time. */
  public ScaledRows noisy(ScaledRows clean, JobSpec job) {
    if (noise == 0) {
      return clean;
    }
    TableConfig model = (TableConfig) job.modelConfig();
    int[] numbers =
        IntStream.range(0, model.inputs())
            .filter(i -> model.image() != null || !model.features().get(i).categorical())
            .toArray();
    return new ScaledRows(
        clean.count(),
        (row, into) -> {
          clean.source().read(row, into);
          CounterRandom random =
              new CounterRandom(
                  CounterRandom.deriveSeed(job.seed(), row, Arrays.hashCode(into)),
                  "feature noise");
          for (int i : numbers) {
            into[i] += (float) (noise * random.nextGaussian());
          }
        });
  }

  /** Its conversations, each as a JSON list of messages; empty for all other data. */
  public Optional<List<String>> conversations() {
    return dataset == null ? Optional.empty() : dataset.conversations();
  }

  /** Its texts as they were read; null for a table. */
  public TextDataset texts() {
    return dataset;
  }

  /** Returns the table of which it has some or all rows; empty for all other data. */
  public Optional<Table> table() {
    return Optional.ofNullable(table);
  }

  /** Returns the rows that it has of its table. */
  public IntStream rows() {
    return rows == null ? IntStream.range(0, table.rows()) : IntStream.of(rows);
  }

  private int row(int place) {
    return rows == null ? place : rows[place];
  }

  /**
   * Returns a hash of the person of each row, text or image that names one in {@code data.person}.
   * A person has the same hash in every kind of data. A table's files are read again for this.
   */
  public LongStream persons() {
    LongStream all = LongStream.empty();
    if (images != null) {
      all = IntStream.range(0, images.count()).mapToLong(image -> images.get(image).person());
    } else if (dataset != null && dataset.persons() != null) {
      all = LongStream.of(dataset.persons()).limit(dataset.textCount());
    } else if (table != null && table.source().person() != null) {
      long[] ofTable = table.persons();
      all = rows == null ? LongStream.of(ofTable) : rows().mapToLong(row -> ofTable[row]);
    }
    return all.filter(person -> person != Records.NOBODY);
  }

  /** Whether it is a table. */
  public boolean holdsTable() {
    return table != null;
  }

  /**
   * The table as a job sees it; kept for the job's next tasks.
   *
   * @param oneClass whether rows of one class only may serve
   * @param findings is told what is wrong, when the table is read anew
   */
  public synchronized TableExamples examples(
      JobSpec job, boolean oneClass, Consumer<DataProblem> findings) {
    boolean takesOneClass = oneClass || Trait.POOLED_CELLS.holdsFor(job); // masks hide the class
    List<Object> key =
        List.of(job.name(), job.data(), job.model(), job.seed(), job.rounds(), takesOneClass);
    TableExamples known = examples.get(key);
    if (known == null) {
      if (examples.size() == MAX_KEPT_JOBS) {
        examples.clear();
      }
      known =
          new TableExamples(
              table, rows(), job, takesOneClass, heldOut == null ? heldOutPatients(job) : heldOut);
      examples.put(key, known);
      if (!job.name().equals(toldJob)) {
        toldJob = job.name();
        told.clear();
      }
      // A job's plan tries several forms of it, which mostly have the same problems.
      known.reading().problems().stream().filter(told::add).forEach(findings);
    }
    return known;
  }

  /** Null unless it is images whose patients are named. */
  private BitSet heldOutPatients(JobSpec job) {
    if (!holdsPictures() || job.data().heldOutShare() == 0) {
      return null;
    }
    ImageGroups groups = new ImageGroups(table.images(), rows(), job);
    return table.source().person() == null && !groups.usesIds()
        ? null
        : Require.checked(
            () -> groups.heldOut(Math.min(TableExamples.LEAST_ROWS, images.count() / 2)));
  }

  /** Its images; empty for all other data. */
  public Optional<SiteImages> images() {
    return Optional.ofNullable(images);
  }

  /**
   * Reads a site's data.
   *
   * @param tokenizer a {@code tokenizer.json}, or null for bytes alone
   * @throws io.tributary.common.config.UserErrorException if either cannot be used
   */
  public static SiteData read(DataSource data, Path tokenizer) {
    return read(data, tokenizer, DataLimits.standard());
  }

  static SiteData read(DataSource data, Path tokenizer, DataLimits limits) {
    return read(data, tokenizer, limits, null, DamagedRecords.REFUSED);
  }

  /** Images that have not changed since the earlier data, which may be null, are not opened. */
  static SiteData read(
      DataSource data,
      Path tokenizer,
      DataLimits limits,
      SiteData earlier,
      DamagedRecords damaged) {
    if (!data.holdsTable()) {
      return of(DataReader.read(data, limits, null, damaged).sound(), tokenizer, limits);
    }
    if (SourceKeys.holdsImages(data)) {
      return new SiteData(
          Table.ofImages(data, limits, earlier == null ? null : earlier.images, damaged), null);
    }
    return new SiteData(
        damaged.areBlanked() ? Table.withBlanks(data, limits, damaged) : Table.read(data, limits),
        null);
  }

  /** The same, but damaged records are blank, and the result has their {@link #damage}. */
  static SiteData readWithBlanks(
      DataSource data, Path tokenizer, DataLimits limits, SiteData earlier) {
    try {
      return read(data, tokenizer, limits, earlier, DamagedRecords.REFUSED);
    } catch (UserErrorException error) {
      if (data.database() != null && data.image() == null) {
        throw error; // the answer to a query has no damaged rows
      }
      SiteData blanked =
          DamagedRecords.readAgain(
              error, damaged -> read(data, tokenizer, limits, earlier, damaged));
      blanked.damage = error;
      return blanked;
    }
  }

  /** Why only private jobs may read this data, if so. It names files, and must stay at the site. */
  public Optional<UserErrorException> damage() {
    return Optional.ofNullable(damage);
  }

  /**
   * Texts as bytes, and as the tokens of a {@code tokenizer.json} unless it is null.
   *
   * @throws io.tributary.common.config.UserErrorException if the tokenizer cannot be used, or the
   *     temporary directory is full
   */
  public static SiteData of(TextDataset texts, Path tokenizer, DataLimits limits) {
    if (tokenizer == null) {
      return of(texts);
    }
    try (TextTokenizer opened = HuggingFaceTextTokenizer.open(tokenizer)) {
      return of(texts, opened);
    }
  }

  /** Texts as bytes alone. */
  public static SiteData of(TextDataset texts) {
    return new SiteData(texts, TextModelConfig.BYTES, null);
  }

  /** One text as bytes alone; never copied and never to be changed. */
  public static SiteData ofText(byte[] utf8) {
    TextStore text = new TextStore(utf8, 0, false);
    text.add(utf8.length, null, Markup.NONE);
    return of(new TextDataset(null, text));
  }

  /** The same with each paragraph as a text, and so as a record. */
  public static SiteData ofParagraphs(byte[] utf8) {
    TextStore texts = new TextStore(utf8, 0, false);
    for (int end = 1; end <= utf8.length; end++) {
      if (end == utf8.length
          || (end > 1 && utf8[end - 2] == '\n' && utf8[end - 1] == '\n' && utf8[end] != '\n')) {
        texts.add(end, null, Markup.NONE);
      }
    }
    return of(new TextDataset(null, texts));
  }

  /** The records of texts; those without a character come last. */
  public synchronized Records textRecords() {
    if (textRecords == null) {
      textRecords = dataset.records();
    }
    return textRecords;
  }

  /** The records of a table; kept for the job's next tasks. */
  public synchronized TableRecords tableRecords(TableConfig model) {
    Table read = table.byRecord(model.features(), model.label(), rows != null);
    if (tableRecords == null || tableRecords.table() != read || holdsPictures()) {
      int[] all = rows == null ? IntStream.range(0, read.rows()).toArray() : rows;
      TableReading reading = new TableReading(read, IntStream.of(all), model);
      tableRecords =
          new TableRecords(read, read.records(all), reading, reading.scaled(all, model.features()));
    }
    return tableRecords;
  }

  /**
   * Which of these records a job can use, by their places. A simulated site has only some rows of
   * its table.
   */
  public IntPredicate usable(TableRecords records) {
    return place -> Arrays.binarySearch(records.reading().usable(), row(place)) >= 0;
  }

  /**
   * The same table, of which jobs without privacy hold out what a private one does: to compare the
   * two.
   */
  public SiteData holdingOut(Records.Split split) {
    SiteData same = new SiteData(table, rows);
    same.heldOut = new BitSet();
    Stream.of(split.heldOut())
        .flatMapToInt(IntStream::of)
        .forEach(place -> same.heldOut.set(row(place)));
    return same;
  }

  /** Texts as bytes and as a tokenizer's tokens; the tokenizer is not used after that. */
  static SiteData of(TextDataset texts, TextTokenizer tokenizer) {
    TokenizedTexts tokenized = TokenizedTexts.of(texts, tokenizer);
    return new SiteData(texts, tokenizer.digest(), tokenized);
  }

  private static TokenizedTexts asBytes(TextDataset texts) {
    return new TokenizedTexts(texts.store, TokenMarks.BYTES);
  }

  /** The texts by the tokenizer of a job, if this site has it. */
  public Optional<TokenizedTexts> by(String wanted) {
    if (wanted.equals(TextModelConfig.BYTES)) {
      return Optional.ofNullable(bytes);
    }
    return wanted.equals(tokenizer) ? Optional.ofNullable(tokenized) : Optional.empty();
  }

  /**
   * The texts as a model reads them. Its base model brings the tokenizer, and they are kept for the
   * next task. Before that has come, bytes stand in for tokens: enough to check labels and sizes,
   * while no engine could start.
   */
  public Optional<TokenizedTexts> readBy(TextModelConfig model) {
    if (model.base() == null || dataset == null) {
      return by(model.tokenizer());
    }
    if (BaseFiles.find(model.base()).isEmpty()) {
      return Optional.of(bytes);
    }
    TokenizedTexts texts =
        BY_BASE.get(
            dataset,
            model.base().digest(),
            () -> dataset.store.withTokenizerOf(model, words -> TokenizedTexts.of(dataset, words)));
    texts.tokens.save();
    return Optional.of(texts);
  }

  /** The digest of this site's own tokenizer, or {@link TextModelConfig#BYTES} if it has none. */
  public String tokenizer() {
    return tokenizer;
  }

  /** Whether the rows of its table are pictures. */
  public boolean holdsPictures() {
    return holdsTable() && table.holdsPictures();
  }

  /** The table as an analysis reads it. */
  public TableColumns columns(AnalysisRules rules) {
    return new TableColumns(table, rows, rules);
  }
}

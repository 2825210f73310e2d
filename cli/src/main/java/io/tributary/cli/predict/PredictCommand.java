package io.tributary.cli.predict;

import io.tributary.cli.Usage;
import io.tributary.cli.Verb;
import io.tributary.cli.model.ModelPath;
import io.tributary.cli.options.NewOutput;
import io.tributary.cli.options.TableOptions;
import io.tributary.cli.progress.Counted;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.data.DataFiles;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Pictures;
import io.tributary.client.data.Rows;
import io.tributary.client.data.Table;
import io.tributary.client.data.TableReading;
import io.tributary.client.data.TextRows;
import io.tributary.client.data.cells.LabelCells;
import io.tributary.client.data.cells.Numeral;
import io.tributary.client.scoring.TestScores;
import io.tributary.client.train.internal.data.VocabularyFit;
import io.tributary.common.analysis.FittedModel;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.Word;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.Objective;
import io.tributary.common.model.Feature;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.common.page.CsvCells;
import io.tributary.common.tags.TagSet;
import io.tributary.common.tags.ThresholdCounts;
import io.tributary.training.TextTagger;
import io.tributary.training.table.ScaledRows;
import io.tributary.training.table.TableEngine;
import io.tributary.training.tokens.TextTokenizer;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.commons.csv.CSVFormat;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tributary predict}: a model's answers to new rows or texts. */
@Command(
    name = "predict",
    description = {
      "Predict for new rows, images or texts.",
      "This needs only the model directory. The output is CSV: each input row, then prediction, probabilities and a note. Named entities are written as JSON Lines."
    },
    footer = {
      "",
      "Examples:",
      "  tributary predict --model DIR --data new.csv --out answers.csv",
      "  tributary predict --model DIR --config site.yaml --data new.csv --explain",
      "  tributary predict --model DIR --data mails.csv --text body --threshold 0.9",
      "  tributary predict --model dslim/bert-base-NER --data notes.txt"
    })
final class PredictCommand extends Verb {
  private static final int EXPLAINED_COLUMNS = 3;

  @Option(
      names = "--model",
      converter = ModelPath.class,
      paramLabel = "DIR",
      required = true,
      description =
          ModelPath.HELP
              + " Or a Hugging Face model with a trained head, by its name or directory.")
  private Path model;

  @Option(
      names = "--data",
      required = true,
      description =
          "A CSV, Excel, Parquet or JSON Lines file, a query (with --config), an image or a folder of them. For entities also CoNLL, or a text on each line. It needs no label.")
  private Path data;

  @Option(names = "--out", description = "The file to make; never overwritten. Default: print it.")
  private Path out;

  @Option(
      names = "--threshold",
      description =
          "Predict the second of two classes, or each label of a multi-label model, if its probability is above this."
              + " Default: the fitted threshold of a multi-label model, or else 0.5.")
  private Double threshold;

  @Option(
      names = "--explain",
      description =
          "Tables: name the three features that affect each prediction most, compared with a mid-range value.")
  private boolean explain;

  @Option(
      names = "--text",
      split = ",",
      description =
          "Texts: the columns to read; two for a pair. Default: those of --config, or the column `text`.")
  private List<String> text;

  @Mixin private TableOptions tables;

  private final Counted shown = new Counted();
  private List<String> classes = List.of(); // none for a number
  private boolean multiLabel;
  private boolean ofAnalysis;
  private char point; // before decimals, as the table has it
  private int rows;
  private int unanswered;

  @Override
  public Integer call() throws IOException {
    AskedModel asked = AskedModel.at(model);
    tables.defaultToDatasetOf(model);
    ModelDescription description = asked.description();
    TableConfig table = description.table();
    Optional<FittedModel> fitted = AnalysisAnswers.model(asked);
    ofAnalysis = fitted.isPresent();
    Usage.require(
        !ofAnalysis || !explain,
        "--explain is for neural networks: `tributary model show` prints the coefficients or feature importance of an analysis");
    Usage.require(
        ofAnalysis
            || table != null
            || (description.config() instanceof TextModelConfig texts
                && !texts.head().languageModel()),
        model
            + " holds no model of tables and no classifier of texts: `tributary generate` continues"
            + " a text, and an external network needs its own program");
    boolean ofImages = VisionRules.of(description.config()).isPresent();
    Usage.require(
        !ofImages || (!explain && text == null),
        "--explain is for tables and --text for texts, but the model reads images: leave them out");
    Usage.require(
        table != null || !explain,
        "--explain is for tables, but the model reads texts: leave it out");
    Usage.require(
        (table == null && !ofAnalysis) || text == null,
        "--text is for texts, but the model reads a table: leave it out");
    classes = fitted.map(FittedModel::classes).orElseGet(asked::classes);
    multiLabel = Objective.of(description.config()) == Objective.MULTI_LABEL;
    boolean tags = Objective.of(description.config()) == Objective.TOKEN_CLASSIFICATION;
    Usage.require(
        threshold == null
            || (threshold > 0 && threshold < 1 && !tags && (multiLabel || classes.size() == 2)),
        "--threshold is "
            + threshold
            + " but must be between 0 and 1, for a model of two classes or of several labels");
    if (multiLabel && threshold == null) {
      Optional<Double> own = asked.threshold();
      threshold = own.orElse(ThresholdCounts.UNFITTED);
      err().println(TestScores.thresholdRemark(own) + " --threshold sets another.");
    }
    if (asked.jobInLedger().map(job -> job.model().personal()).isPresent()) {
      err()
          .printf(
              "warning: job %s has model.personal, and the coordinator's model has these tensors untrained: take the model under finished/ in a site's home%n",
              OneLine.of(description.run()));
    }
    if (tags) {
      answerEntities(asked);
      return 0;
    }
    if (out != null && out.toString().matches("(?i).*\\.(xlsx?|parquet|gz)")) {
      err()
          .println(
              "warning: the answers are CSV, whatever the name of --out says: let it end in .csv");
    }
    if (ofAnalysis) {
      Table read = tables.read(data);
      AnalysisAnswers answers = new AnalysisAnswers(fitted.orElseThrow(), read, this::warn);
      write(read, cells -> answers.of(rows));
    } else if (ofImages) {
      answerImages(asked);
    } else if (table != null && table.image() != null) {
      Usage.require(!explain, "--explain is for tables, but the model reads images: leave it out");
      answerPictures(table, asked.weights().get());
    } else if (table != null) {
      answerRows(table, asked.weights().get(), tables.read(data));
    } else {
      answerTexts(asked, tables.read(data));
    }
    LiveLine.finish();
    if (out != null) {
      out()
          .printf(
              "Answered %s of %s rows in %s%s%n",
              rows - unanswered,
              rows,
              out,
              unanswered == 0 ? "" : "; the column note says why not all");
    }
    return unanswered == rows ? UserErrorException.Kind.FAILED.exitCode() : 0;
  }

  private void answerImages(AskedModel asked) throws IOException {
    ImageAnswers.Asked images = ImageAnswers.asked(tables.stated().images(data, null));
    List<ImageAnswers.Row> files = images.rows();
    try (ImageAnswers model = new ImageAnswers(asked)) {
      write(
          Stream.concat(images.names().stream(), Stream.of("frame")).toList(),
          false,
          print -> {
            for (int done = 0; done < files.size(); done++) {
              List<Answer> frames = model.of(files.get(done).file());
              for (int frame = 0; frame < frames.size(); frame++) {
                print.accept(
                    Stream.concat(
                            files.get(done).cells().stream(),
                            Stream.of(Integer.toString(frame + 1)))
                        .toArray(String[]::new),
                    frames.get(frame));
              }
              shown.at("answering image", done + 1, files.size());
            }
          });
    }
  }

  private void answerPictures(TableConfig config, float[] weights) throws IOException {
    float[] row = new float[config.inputs()];
    DataSource source = tables.source(data);
    int files = DataFiles.at(data).size();
    Usage.require(files > 0, data + " holds no images: name one, or a folder of them");
    try (TableEngine engine = new TableEngine(config, weights)) {
      write(
          List.of("file", "picture"),
          false,
          print ->
              Pictures.read(
                  source,
                  DataLimits.standard(),
                  (file, place, label, picture) -> {
                    Optional<String> misfit = picture.misfit(config.image());
                    if (misfit.isEmpty()) {
                      picture.read(config.image().channels(), row);
                    }
                    print.accept(
                        new String[] {file.toString(), Integer.toString(place)},
                        misfit
                            .map(why -> Answer.none(why))
                            .orElseGet(() -> new Answer(engine.predict(row), "", "")));
                    shown.at("answering image", rows, Math.max(rows, files));
                  }));
    }
  }

  private void answerRows(TableConfig config, float[] weights, Table table) throws IOException {
    List<Feature> features = config.features();
    Usage.require(
        features.stream().allMatch(feature -> feature.scale() == null),
        model
            + " has columns with scale: site, and only a site knows its scaling: take the model"
            + " under finished/ in that site's home");
    int[] all = IntStream.range(0, table.rows()).toArray();
    TableReading reading =
        new TableReading(table, IntStream.of(all), features, null).answerable(this::warn);
    ScaledRows scaled = reading.scaled(all, features);
    TableEngine engine = new TableEngine(config, weights);
    float[] row = new float[features.size()];
    write(
        table,
        cells -> {
          String note = reading.note(rows);
          if (Arrays.binarySearch(reading.usable(), rows) < 0) {
            return Answer.none(note);
          }
          scaled.source().read(rows, row);
          double[] values = engine.predict(row);
          int of = values.length <= 2 ? values.length - 1 : AnswerSums.mostProbable(values);
          return new Answer(
              values, explain ? explanation(features, engine.explain(row, of)) : "", note);
        });
  }

  private void warnOf(VocabularyFit vocabulary) {
    vocabulary.warning().ifPresent(warning -> err().println("warning: " + warning));
  }

  private void warn(DataProblem warning) {
    err().println("warning: " + OneLine.of(warning.toString(), Integer.MAX_VALUE));
  }

  private static String explanation(List<Feature> features, double[] moved) {
    return IntStream.range(0, moved.length)
        .boxed()
        .sorted(Comparator.comparingDouble(f -> -Math.abs(moved[f])))
        .limit(EXPLAINED_COLUMNS)
        .map(
            f ->
                String.format(
                    Locale.ROOT,
                    "%s %+.3f%s",
                    features.get(f).name(),
                    moved[f],
                    features.get(f).categorical()
                        ? ""
                        : " against " + Word.of(features.get(f).middle())))
        .collect(Collectors.joining("; "));
  }

  private void answerTexts(AskedModel asked, Table table) throws IOException {
    table.decisions().warnings().forEach(this::warn);
    try (TextTokenizer tokenizer = asked.openTokenizer();
        TextAnswers answers = new TextAnswers(asked, tokenizer, table, text)) {
      write(table, answers::of);
      warnOf(answers.vocabulary);
    }
  }

  private void answerEntities(AskedModel asked) throws IOException {
    if (out != null && !out.toString().matches("(?i).*\\.(jsonl?|ndjson)")) {
      err()
          .println(
              "warning: the entities are JSON Lines, whatever the name of --out says: let it end in .jsonl");
    }
    DataSource source = tables.texts(data, text, null);
    try (TextTokenizer tokenizer = asked.openTokenizer();
        TextTagger tagger =
            new TextTagger(
                asked.description().textConfig(),
                asked.weights().get(),
                tokenizer,
                new TagSet(classes))) {
      EntityAnswers answers = new EntityAnswers(asked, tagger);
      VocabularyFit vocabulary = new VocabularyFit(tokenizer);
      NewOutput.text(
          out,
          out(),
          writer -> {
            TextRows.read(
                source,
                this::warn,
                (file, line, row) -> {
                  try {
                    vocabulary.add(row.text().text());
                    writer.write(answers.line(row));
                  } catch (IOException e) {
                    throw unwritable(e);
                  }
                  if (out != null) {
                    LiveLine.show("tagging text " + answers.texts());
                  }
                });
            Usage.require(answers.texts() > 0, data + " holds no text: name another --data");
          });
      LiveLine.finish();
      (out == null ? err() : out()).println(OneLine.of(answers.summary(), Integer.MAX_VALUE));
      warnOf(vocabulary);
    }
  }

  private static UserErrorException unwritable(IOException cause) {
    return UserErrorException.failed(
        "the answers cannot be written ("
            + OneLine.of(cause)
            + "): make room, or name another --out",
        cause);
  }

  /** Reads the file once more: a table keeps neither long texts nor the names of its rows. */
  private void write(Table table, Function<String[], Answer> answers) throws IOException {
    Consumer<Boolean> unchanged =
        same ->
            Usage.require(
                same, data + " has changed while it was read: try again; a query needs ORDER BY");
    write(
        table.names(),
        table.decisions().decimalComma(),
        print -> {
          Rows.ofTable(
              table.source(),
              DataLimits.standard(),
              names ->
                  (file, line, cells) -> {
                    unchanged.accept(table.holds(rows, cells));
                    print.accept(cells, answers.apply(cells));
                    shown.at("answering row", rows, table.rows());
                  });
          unchanged.accept(rows == table.rows());
        });
  }

  private void write(
      List<String> names, boolean comma, Consumer<BiConsumer<String[], Answer>> lines)
      throws IOException {
    LiveLine.show(shown);
    point = comma ? ',' : '.';
    List<String> heads = new ArrayList<>(names);
    heads.add("prediction");
    classes.forEach(name -> heads.add("probability of " + name));
    if (explain) {
      heads.add(classes.size() == 2 ? "towards " + classes.get(1) : "moved by");
    }
    heads.add("note");
    NewOutput.text(
        out,
        out(),
        writer -> {
          CSVFormat csv =
              CSVFormat.RFC4180
                  .builder()
                  .setRecordSeparator('\n')
                  .setDelimiter(point == ',' ? ';' : ',')
                  .get();
          csv.printRecord(writer, printable(heads.stream()));
          lines.accept(
              (cells, answer) -> {
                try {
                  csv.printRecord(
                      writer, printable(Stream.concat(Stream.of(cells), said(answer).stream())));
                  rows++;
                } catch (IOException e) {
                  throw unwritable(e);
                }
              });
        });
  }

  /** Neither a terminal nor a spreadsheet must obey a cell. Numbers stay as they came. */
  private Object[] printable(Stream<String> cells) {
    return cells
        .map(cell -> out == null ? OneLine.ofEach(cell) : cell)
        .map(cell -> Numeral.of(cell).isNumber() ? cell : CsvCells.text(cell))
        .toArray();
  }

  private List<String> said(Answer answer) {
    double[] values = answer.values();
    List<String> cells = new ArrayList<>();
    if (values.length == 0
        || !Arrays.stream(values).allMatch(value -> Float.isFinite((float) value))) {
      unanswered++;
      cells.addAll(Collections.nCopies(1 + classes.size(), ""));
    } else if (classes.isEmpty()) {
      cells.add(number(values[0]));
    } else {
      cells.add(chosen(values));
      Arrays.stream(values).forEach(value -> cells.add(number(value)));
    }
    if (explain) {
      cells.add(answer.explanation());
    }
    cells.add(answer.note());
    return cells;
  }

  private String number(double value) {
    return (ofAnalysis
            ? AnalysisAnswers.text(value)
            : classes.isEmpty() ? Word.of(value) : probability(value))
        .replace('.', point);
  }

  private String chosen(double[] probabilities) {
    if (multiLabel) {
      return LabelCells.join(
          IntStream.range(0, probabilities.length)
              .filter(c -> probabilities[c] > threshold)
              .mapToObj(classes::get)
              .toList());
    }
    return classes.get(
        threshold == null
            ? AnswerSums.mostProbable(probabilities)
            : probabilities[1] > threshold ? 1 : 0);
  }

  /**
   * Four decimals; near 0 and 1 up to twelve, or the rows of a rare outcome could not be ranked.
   */
  static String probability(double value) {
    double decimals = 2 - Math.floor(Math.log10(Math.min(value, 1 - value)));
    return BigDecimal.valueOf(value)
        .setScale((int) Math.max(4, Math.min(12, decimals)), RoundingMode.HALF_UP)
        .toPlainString();
  }
}

package io.tributary.cli.predict;

import io.tributary.cli.Verb;
import io.tributary.cli.model.ModelCaveats;
import io.tributary.cli.model.ModelHome;
import io.tributary.cli.model.ModelPath;
import io.tributary.cli.options.AnswerOptions;
import io.tributary.cli.options.Int8Option;
import io.tributary.cli.options.NewOutput;
import io.tributary.cli.options.TableOptions;
import io.tributary.cli.options.ThinkOption;
import io.tributary.cli.progress.Counted;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Markup;
import io.tributary.client.data.files.DataFiles;
import io.tributary.client.data.images.Picture;
import io.tributary.client.data.images.Pictures;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableStream;
import io.tributary.client.data.texts.PromptRows;
import io.tributary.client.data.texts.TaskColumns;
import io.tributary.client.data.texts.TextColumns;
import io.tributary.client.data.texts.TextRows;
import io.tributary.client.predict.AskedModel;
import io.tributary.client.predict.EntityPredictor;
import io.tributary.client.predict.GenerationPredictor;
import io.tributary.client.predict.ImagePredictor;
import io.tributary.client.predict.NetworkRowPredictor;
import io.tributary.client.predict.OutputDecoder;
import io.tributary.client.predict.PixelPredictor;
import io.tributary.client.predict.Prediction;
import io.tributary.client.predict.RowPredictor;
import io.tributary.client.predict.TextPair;
import io.tributary.client.predict.TextPredictor;
import io.tributary.client.scoring.TestScores;
import io.tributary.client.train.data.VocabularyFit;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.ThreadsVariable;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.Objective;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.common.usage.Require;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.engine.ComputeThreads;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tributary predict}: a model's answers to new rows or texts. */
@Command(
    name = "predict",
    description = {
      "Predict for new rows, images or texts, or answer a file of prompts.",
      "This needs only the model directory. The output is CSV: each input row, then prediction, probabilities and a note. Named entities are written as JSON Lines, and so are a language model's answers if --out ends in .jsonl."
    },
    footer = {
      "",
      "Exit 1: no row has an answer, a prompt has none, or a table has cells that the",
      "model cannot read. A model with knots or unseen values only warns of these.",
      "",
      "Examples:",
      "  tributary predict --model DIR --data new.csv --out answers.csv",
      "  tributary predict --model DIR --config site.yaml --data new.csv --explain",
      "  tributary predict --model DIR --data mails.csv --text body --threshold 0.9",
      "  tributary predict --model DIR --data prompts.jsonl --out answers.jsonl",
      "  tributary predict --model dslim/bert-base-NER --data notes.txt"
    })
final class PredictCommand extends Verb {
  private static final long ANY_LENGTH = 1L << 60;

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

  @Option(
      names = "--max-tokens",
      paramLabel = "N",
      description =
          "Language models: the longest answer. They take the likeliest token at each step. Default: "
              + GenerationPredictor.MAX_TOKENS
              + ", or "
              + GenerationPredictor.MAX_TOKENS_WITH_THOUGHT
              + " for a model that was trained to think.")
  private Integer maxTokens;

  @Mixin private ThinkOption thinking;
  @Mixin private Int8Option int8;
  @Mixin private AnswerOptions answers;
  @Mixin private TableOptions tables;

  private final Counted shown = new Counted();
  private List<String> classes = List.of(); // none for a number
  private boolean ofAnalysis;
  private long rows;
  private long unanswered;
  private long emptyPrompts;
  private Optional<String> misfit = Optional.empty();

  @Override
  public Integer call() throws IOException {
    AskedModel asked = int8.appliedTo(thinking.appliedTo(AskedModel.at(model)));
    tables.defaultToDatasetOf(model);
    ModelDescription description = asked.description();
    TableConfig table = description.table();
    ofAnalysis = asked.fitted().isPresent();
    boolean writes =
        description.config() instanceof TextModelConfig
            && Set.of(Objective.LANGUAGE_MODEL, Objective.INFILLING)
                .contains(Objective.of(description.config()));
    Require.that(
        writes || maxTokens == null, "--max-tokens is for a model that writes text: leave it out");
    Require.that(
        writes || !answers.areStated(),
        "--tools and --schema are for a model that writes text: leave them out");
    Require.that(
        !ofAnalysis || !explain,
        "--explain is for neural networks: `tributary model show` prints the coefficients or feature importance of an analysis");
    asked.requirePredicts();
    boolean ofImages = VisionRules.of(description.config()).isPresent();
    Require.that(
        !ofImages || (!explain && text == null),
        "--explain is for tables and --text for texts, but the model reads images: leave them out");
    Require.that(
        table != null || !explain,
        "--explain is for tables, but the model reads texts: leave it out");
    Require.that(
        (table == null && !ofAnalysis) || text == null,
        "--text is for texts, but the model reads a table: leave it out");
    classes = asked.classes();
    boolean multiLabel = Objective.of(description.config()) == Objective.MULTI_LABEL;
    boolean tags = Objective.of(description.config()) == Objective.TOKEN_CLASSIFICATION;
    Require.that(
        threshold == null
            || (threshold > 0 && threshold < 1 && !tags && (multiLabel || classes.size() == 2)),
        "--threshold is "
            + threshold
            + " but must be between 0 and 1, for a model of two classes or of several labels");
    if (multiLabel && threshold == null) {
      err().println(TestScores.thresholdRemark(asked.threshold()) + " --threshold sets another.");
    }
    ModelHome.warnIfUnfinished(model, description, err());
    ModelCaveats.print(asked, err());
    useAllCores(description.config());
    if (tags) {
      answerEntities(asked);
      return 0;
    }
    if (out != null && out.toString().matches("(?i).*\\.(xlsx?|parquet|gz|json)")) {
      err()
          .println(
              "warning: the answers are CSV, whatever the name of --out says: let it end in .csv"
                  + (writes ? " or .jsonl" : ""));
    }
    OutputDecoder outputs = new OutputDecoder(asked, threshold);
    if (writes) {
      answerPrompts(asked);
    } else if (ofImages) {
      answerImages(asked, outputs);
    } else if (table != null && table.image() != null) {
      Require.that(!explain, "--explain is for tables, but the model reads images: leave it out");
      answerPictures(asked, outputs);
    } else if (table != null || ofAnalysis) {
      answerRows(asked, outputs);
    } else {
      answerTexts(asked, outputs);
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
    if (misfit.isPresent()) {
      throw UserErrorException.failed(
          misfit.get() + ". The output has every row, and its column note names those cells");
    }
    if (out == null && unanswered > 0) {
      err()
          .printf(
              "warning: %s of %s rows have no answer; the column note says why%n",
              unanswered, rows);
    }
    return unanswered == rows || (writes && unanswered > emptyPrompts)
        ? UserErrorException.Kind.FAILED.exitCode()
        : 0;
  }

  /** Only the networks that ND4J computes need it loaded. */
  private static void useAllCores(ModelConfig config) {
    if (config instanceof TableConfig table
        ? table.convolves()
        : config instanceof TextModelConfig && config.base() == null) {
      ComputeThreads.use(ThreadsVariable.orAllCores());
    } else {
      ComputeThreads.useInJava(ThreadsVariable.orAllCores());
    }
  }

  private void answerPrompts(AskedModel asked) throws IOException {
    int longest = Objects.requireNonNullElse(maxTokens, GenerationPredictor.usualMaxTokens(asked));
    Require.range("--max-tokens", longest, 1, GenerationSettings.MAX_LENGTH);
    LiveLine.show("reading " + data.getFileName());
    PromptRows prompts = new PromptRows(tables.prompts(data, text), this::warn);
    rows = prompts.count();
    emptyPrompts = prompts.empty();
    unanswered = new PromptAnswers(prompts, answers).write(asked, longest, out, out(), err());
  }

  private void answerImages(AskedModel asked, OutputDecoder outputs) throws IOException {
    ImageRows.Asked images = ImageRows.asked(tables.stated().images(data, null));
    AtomicLong done = new AtomicLong();
    try (ImagePredictor predictor = new ImagePredictor(asked, outputs)) {
      write(
          with(images.names(), "frame"),
          false,
          csv -> {
            Parts<ImageRows.Row> parts =
                new Parts<>(part -> {
                  var answers =
                      predictor
                          .predictFrames(
                              part.stream()
                                  .map(ImageRows.Row::file)
                                  .filter(Objects::nonNull)
                                  .toList())
                          .iterator();
                  for (ImageRows.Row row : part) {
                    List<Prediction> frames =
                        row.file() == null
                            ? List.of(new Prediction.Unanswered("no image"))
                            : answers.next();
                    for (int frame = 0; frame < frames.size(); frame++) {
                      csv.add(
                          with(row.cells(), Integer.toString(frame + 1)), frames.get(frame), "");
                    }
                  }
                  shown.at("answering image", done.addAndGet(part.size()), images.rows().size());
                });
            images.rows().forEach(row -> parts.add(row, Parts.IMAGE));
            parts.finish();
          });
    }
  }

  private static List<String> with(List<String> cells, String last) {
    return Stream.concat(cells.stream(), Stream.of(last)).toList();
  }

  /** A model's input, and the cells that stand before its answer. */
  private record Line<I>(List<String> cells, I input) {}

  private <I> Parts<Line<I>> partsInto(
      AnswerCsv csv, Function<List<I>, List<Prediction>> predict, String progress, long total) {
    return new Parts<>(part -> {
      Iterator<Prediction> answers =
          predict.apply(part.stream().map(Line::input).toList()).iterator();
      part.forEach(line -> csv.add(line.cells(), answers.next(), ""));
      shown.at(progress, csv.rows(), Math.max(csv.rows(), total));
    });
  }

  private void answerPictures(AskedModel asked, OutputDecoder outputs) throws IOException {
    DataSource source = tables.source(data);
    int files = DataFiles.at(data).size();
    Require.that(files > 0, data + " holds no images: name one, or a folder of them");
    try (PixelPredictor predictor = new PixelPredictor(asked, outputs)) {
      write(
          List.of("file", "picture"),
          false,
          csv -> {
            Parts<Line<Picture>> parts =
                partsInto(csv, predictor::predictDecoded, "answering image", files);
            Pictures.read(
                source,
                DataLimits.standard(),
                (file, place, label, picture) ->
                    parts.add(
                        new Line<>(List.of(file.toString(), Integer.toString(place)), picture),
                        picture.bytes().length / 64));
            parts.finish();
          });
    }
  }

  private TableStream openTable() {
    LiveLine.show("reading " + data.getFileName());
    return new TableStream(
        tables.source(data), DataLimits.builder().maxFileBytes(ANY_LENGTH).build());
  }

  private void answerRows(AskedModel asked, OutputDecoder outputs) throws IOException {
    try (RowPredictor predictor = RowPredictor.of(asked, outputs)) {
      TableStream table = openTable();
      Table first = table.first();
      predictor.check(first, this::warn);
      if (first.rows() < table.rows()) {
        err()
            .printf(
                "Warnings cover the first %s of %s rows. The column note covers all.%n",
                first.rows(), table.rows());
      }
      write(
          first.names(),
          first.decisions().decimalComma(),
          csv ->
              table.forEachPart(
                  Parts.MAX_ROWS,
                  (part, cells) -> {
                    List<Prediction> answers = predictor.predictTable(part);
                    misfit = misfit.or(() -> RowPredictor.misfit(asked, part));
                    List<String> reasons =
                        explain
                            ? ((NetworkRowPredictor) predictor).explain(part)
                            : Collections.nCopies(cells.size(), "");
                    for (int i = 0; i < cells.size(); i++) {
                      csv.add(List.of(cells.get(i)), answers.get(i), reasons.get(i));
                    }
                    shown.at("answering row", csv.rows(), table.rows());
                  }));
    }
  }

  private void answerTexts(AskedModel asked, OutputDecoder outputs) throws IOException {
    TableStream table = openTable();
    Table first = table.first();
    first.decisions().warnings().forEach(this::warn);
    List<String> names =
        Optional.ofNullable(text != null ? text : first.source().text())
            .or(() -> TaskColumns.pairIn(first.names()).filter(any -> asked.mayReadPairs()))
            .orElse(List.of(TextColumns.TEXT));
    boolean pairs = asked.mayReadPairs() && names.size() == 2;
    Require.that(
        pairs || asked.description().textConfig().head().pairs() == null,
        "the model reads pairs of texts: name two columns, as by --text FIRST,SECOND");
    List<Integer> columns = names.stream().map(name -> first.column(name, "--text")).toList();
    if (pairs) {
      writeTexts(
          table,
          columns,
          TextPredictor.ofPairs(asked, outputs),
          both -> new TextPair(both.first(), both.second()));
    } else {
      writeTexts(table, columns, TextPredictor.ofTexts(asked, outputs), AnnotatedText::text);
    }
  }

  private <I> void writeTexts(
      TableStream table,
      List<Integer> columns,
      TextPredictor<I> predictor,
      Function<AnnotatedText, I> input)
      throws IOException {
    try (predictor) {
      VocabularyFit vocabulary = new VocabularyFit(predictor.tokenizer());
      write(
          table.first().names(),
          table.first().decisions().decimalComma(),
          csv -> {
            Parts<Line<I>> parts =
                partsInto(csv, predictor::predictAll, "answering row", table.rows());
            shown.at("answering row", 0, table.rows());
            table.forEachPart(
                Parts.MAX_ROWS,
                (part, all) -> {
                  for (String[] cells : all) {
                    AnnotatedText joined =
                        AnnotatedText.ofColumns(
                            columns.stream().map(at -> cells[at]).toList(), null, Markup.NONE);
                    vocabulary.add(joined.text());
                    parts.add(
                        new Line<>(List.of(cells), input.apply(joined)), joined.text().length());
                  }
                });
            parts.finish();
          });
      warnOf(vocabulary);
    }
  }

  private void answerEntities(AskedModel asked) throws IOException {
    if (out != null && !out.toString().matches("(?i).*\\.(jsonl?|ndjson)")) {
      err()
          .println(
              "warning: the entities are JSON Lines, whatever the name of --out says: let it end in .jsonl");
    }
    DataSource source = tables.texts(data, text, null);
    try (EntityPredictor predictor = new EntityPredictor(asked)) {
      EntityAnswers answers = new EntityAnswers(asked, predictor);
      VocabularyFit vocabulary = new VocabularyFit(predictor.tokenizer());
      NewOutput.text(
          out,
          out(),
          writer -> {
            Parts<TextRows.Row> parts =
                new Parts<>(part -> {
                  answers.write(part, writer);
                  if (out != null) {
                    LiveLine.show("tagging text " + answers.texts());
                  }
                });
            TextRows.read(
                source,
                this::warn,
                (file, line, row) -> {
                  vocabulary.add(row.text().text());
                  parts.add(row, row.text().text().length());
                });
            parts.finish();
            Require.that(answers.texts() > 0, data + " holds no text: name another --data");
          });
      LiveLine.finish();
      (out == null ? err() : out()).println(OneLine.of(answers.summary(), Integer.MAX_VALUE));
      warnOf(vocabulary);
    }
  }

  private void warnOf(VocabularyFit vocabulary) {
    vocabulary.warning().ifPresent(warning -> err().println("warning: " + warning));
  }

  private void warn(DataProblem warning) {
    err().println("warning: " + OneLine.of(warning.toString(), Integer.MAX_VALUE));
  }

  private void write(List<String> names, boolean decimalComma, Consumer<AnswerCsv> lines)
      throws IOException {
    LiveLine.show(shown);
    NewOutput.text(
        out,
        out(),
        writer -> {
          AnswerCsv csv =
              new AnswerCsv(
                  writer,
                  new AnswerCsv.Style(classes, ofAnalysis, explain, out == null, decimalComma),
                  names);
          lines.accept(csv);
          rows = csv.rows();
          unanswered = csv.unanswered();
        });
  }
}

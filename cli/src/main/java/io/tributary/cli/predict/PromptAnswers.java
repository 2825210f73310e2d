package io.tributary.cli.predict;

import io.tributary.cli.options.NewOutput;
import io.tributary.cli.progress.Counted;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.data.internal.conversations.PromptRows;
import io.tributary.client.predict.Prediction;
import io.tributary.client.predict.internal.kinds.AskedModel;
import io.tributary.client.predict.internal.kinds.GenerationPredictor;
import io.tributary.common.config.OneLine;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes a language model's answer to each row, as CSV or JSON Lines. */
@NullMarked
final class PromptAnswers {
  /** Enough to fill the batches, and few enough that progress shows. */
  private static final int ROWS_AT_ONCE = 64;

  private final PromptRows rows;
  private final Counted shown = new Counted();
  private long done;
  private long unanswered;
  private long cutOff;

  PromptAnswers(PromptRows rows) {
    this.rows = rows;
  }

  /**
   * Answers all rows into a new file, or else onto the terminal, and returns how many have no
   * answer.
   */
  long write(AskedModel model, int maxTokens, @Nullable Path file, PrintWriter out, PrintWriter err)
      throws IOException {
    boolean chats =
        switch (rows.shape()) {
          case CONVERSATIONS -> true;
          case TEXTS -> false;
          case LINES -> GenerationPredictor.chats(model);
        };
    LiveLine.finish();
    err.println(
        OneLine.of(
            "The model %s %s.%s"
                .formatted(
                    chats ? "answers" : "continues",
                    rows.shape() == PromptRows.Shape.LINES
                        ? "each line"
                        : "each row. It reads: " + rows.roles(),
                    rows.shape() == PromptRows.Shape.TEXTS
                        ? " For answers, name --prompt-column."
                        : ""),
            Integer.MAX_VALUE));
    LiveLine.show(shown);
    shown.at("answering row", 0, rows.count());
    try (GenerationPredictor predictor = new GenerationPredictor(model, chats, maxTokens)) {
      NewOutput.text(
          file,
          out,
          writer ->
              answerAll(
                  predictor,
                  String.valueOf(file).matches("(?i).*\\.(jsonl|ndjson)")
                      ? asJson(writer)
                      : asCsv(writer, file == null)));
    }
    LiveLine.finish();
    if (cutOff > 0) {
      err.printf(
          "warning: %d of %d answers are cut off after %d tokens: raise --max-tokens%n",
          cutOff, done, maxTokens);
    }
    return unanswered;
  }

  private void answerAll(
      GenerationPredictor predictor, BiConsumer<PromptRows.Row, Prediction> sink) {
    List<PromptRows.Row> part = new ArrayList<>();
    Runnable answer =
        () -> {
          List<Prediction> answers =
              predictor.answerAll(part.stream().map(PromptRows.Row::messages).toList());
          IntStream.range(0, part.size()).forEach(i -> sink.accept(part.get(i), answers.get(i)));
          unanswered += answers.stream().filter(Prediction.Unanswered.class::isInstance).count();
          cutOff += answers.stream().filter(GenerationPredictor::isCutOff).count();
          done += part.size();
          part.clear();
          shown.at("answering row", done, rows.count());
        };
    rows.forEach(
        row -> {
          part.add(row);
          if (part.size() == ROWS_AT_ONCE) {
            answer.run();
          }
        });
    answer.run();
  }

  private BiConsumer<PromptRows.Row, Prediction> asCsv(Writer writer, boolean toTerminal) {
    List<String> names = rows.names();
    AnswerCsv csv =
        new AnswerCsv(
            writer,
            new AnswerCsv.Style(List.of(), false, false, toTerminal, false),
            names.stream().map(this::freeName).toList());
    return (row, answer) ->
        csv.add(
            names.stream()
                .map(row.fields()::get)
                .map(
                    value ->
                        value == null
                            ? ""
                            : value.tree() == null ? value.cell() : value.tree().toString())
                .toList(),
            answer,
            "");
  }

  private BiConsumer<PromptRows.Row, Prediction> asJson(Writer writer) {
    return (row, answer) -> {
      Map<String, @Nullable Object> fields = new LinkedHashMap<>();
      row.fields().forEach((name, value) -> fields.put(freeName(name), value.json()));
      fields.put(
          "prediction", answer instanceof Prediction.Generation written ? written.text() : null);
      fields.put("note", answer.note());
      try {
        writer.write(Json.of(fields) + "\n");
      } catch (IOException e) {
        throw AnswerCsv.unwritable(e);
      }
    };
  }

  /** An input may be called note too, and must not be lost. */
  private String freeName(String name) {
    String free = name;
    while ((name.equals("prediction") || name.equals("note")) && rows.names().contains(free)) {
      free = "input " + free;
    }
    return free;
  }
}

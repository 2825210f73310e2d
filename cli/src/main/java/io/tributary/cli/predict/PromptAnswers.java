package io.tributary.cli.predict;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.cli.options.AnswerOptions;
import io.tributary.cli.options.NewOutput;
import io.tributary.cli.progress.Counted;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.data.texts.PromptRows;
import io.tributary.client.predict.AskedModel;
import io.tributary.client.predict.GenerationPredictor;
import io.tributary.client.predict.LanguageModel;
import io.tributary.client.predict.Prediction;
import io.tributary.common.config.OneLine;
import io.tributary.common.store.Json;
import io.tributary.common.usage.Require;
import io.tributary.training.chat.Tool;
import io.tributary.training.chat.ToolCall;
import io.tributary.training.grammar.JsonSchema;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes a language model's answer to each row, as CSV or JSON Lines. */
@NullMarked
final class PromptAnswers {
  /** Enough to fill the batches, and few enough that progress shows. */
  private static final int ROWS_AT_ONCE = 64;

  private static final String CALLS = "tool_calls";

  private final PromptRows rows;
  private final List<Tool> tools;
  private final Optional<JsonSchema> schema;
  private final Counted shown = new Counted();
  private long done;
  private long unanswered;
  private long cutOff;

  /** Takes a row's answer without its calls, and these. */
  private interface Sink {
    void add(PromptRows.Row row, Prediction answer, List<JsonNode> calls);
  }

  PromptAnswers(PromptRows rows, AnswerOptions options) {
    Require.that(
        !options.areStated() || rows.shape() != PromptRows.Shape.TEXTS,
        "--tools and --schema are for prompts, but the rows are texts to continue: name --prompt-column");
    this.rows = rows;
    this.tools = options.tools();
    this.schema = options.schema();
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
          case LINES -> LanguageModel.chats(model) || !tools.isEmpty() || schema.isPresent();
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
                  predictor.offering(tools, schema),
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

  private boolean hasTools() {
    return rows.hasTools() || !tools.isEmpty();
  }

  private void answerAll(GenerationPredictor predictor, Sink sink) {
    List<PromptRows.Row> part = new ArrayList<>();
    Runnable answer =
        () -> {
          List<GenerationPredictor.Reply> replies =
              predictor.answerAll(part.stream().map(PromptRows.Row::messages).toList());
          for (int i = 0; i < part.size(); i++) {
            Prediction written = replies.get(i).prediction();
            sink.add(part.get(i), written, ToolCall.json(replies.get(i).calls()));
            unanswered += written instanceof Prediction.Unanswered ? 1 : 0;
            cutOff += GenerationPredictor.isCutOff(written) ? 1 : 0;
          }
          done += part.size();
          part.clear();
          shown.at("answering row", done, rows.count());
        };
    rows.forEach(row -> {
      part.add(row);
      if (part.size() == ROWS_AT_ONCE) {
        answer.run();
      }
    });
    answer.run();
  }

  private Sink asCsv(Writer writer, boolean toTerminal) {
    List<String> names = rows.names();
    AnswerCsv csv =
        new AnswerCsv(
            writer,
            new AnswerCsv.Style(List.of(), false, false, toTerminal, false),
            Stream.concat(
                    names.stream().map(this::freeName), Stream.of(CALLS).filter(any -> hasTools()))
                .toList());
    return (row, answer, calls) ->
        csv.add(
            Stream.concat(
                    names.stream()
                        .map(row.fields()::get)
                        .map(value ->
                            value == null
                                ? ""
                                : value.tree() == null ? value.cell() : value.tree().toString()),
                    Stream.of(Json.of(calls)).filter(any -> hasTools()))
                .toList(),
            answer,
            "");
  }

  private Sink asJson(Writer writer) {
    return (row, answer, calls) -> {
      Map<String, @Nullable Object> fields = new LinkedHashMap<>();
      row.fields().forEach((name, value) -> fields.put(freeName(name), value.json()));
      fields.put(
          "prediction", answer instanceof Prediction.Generation written ? written.text() : null);
      if (hasTools()) {
        fields.put(CALLS, calls);
      }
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
    while ((name.equals("prediction") || name.equals("note") || (name.equals(CALLS) && hasTools()))
        && rows.names().contains(free)) {
      free = "input " + free;
    }
    return free;
  }
}

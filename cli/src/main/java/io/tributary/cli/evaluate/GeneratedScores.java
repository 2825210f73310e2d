package io.tributary.cli.evaluate;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.client.predict.AskedModel;
import io.tributary.client.predict.GenerationPredictor;
import io.tributary.client.predict.Prediction;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.Scores;
import io.tributary.common.page.Sheet;
import io.tributary.common.scores.Interval;
import io.tributary.common.store.Json;
import io.tributary.training.chat.Message;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.scoring.GeneratedAnswer;
import io.tributary.training.scoring.ScoringProgress;
import io.tributary.training.tokens.TextTokenizer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Has a chat model write its answers to a test set, and scores them. */
final class GeneratedScores {
  /**
   * By default, the expected answers have about so many tokens in all, which takes minutes on a
   * CPU.
   */
  static final int TOKENS = 20_000;

  private static final int QUESTIONS_AT_ONCE = 64;
  private static final int SHOWN_FIELDS = 20;

  /** The components are keys of the JSON. */
  record Share(double value, int answers, Interval interval) {
    static Share of(Stream<Boolean> outcomes) {
      IntSummaryStatistics right = outcomes.mapToInt(each -> each ? 1 : 0).summaryStatistics();
      return new Share(
          right.getAverage(),
          (int) right.getCount(),
          Interval.wilson(right.getAverage(), (double) right.getCount()));
    }

    List<Object> row(String name) {
      return Sheet.row(OneLine.of(name), Scores.shown(value, interval), answers);
    }
  }

  private record Answered(Question question, Message reply) {}

  /**
   * The components are keys of the JSON. Those of texts count the answers that should call no tool,
   * and those of JSON only the answers that should be JSON.
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Summary(
      @Nullable CallScores calls,
      @Nullable Share exactMatch,
      @Nullable Double rougeL,
      @Nullable Share validJson,
      @Nullable Share sameJson,
      Map<String, Share> fields) {
    static Summary of(List<Answered> all) {
      List<CallScores.Calls> calls =
          all.stream()
              .filter(each ->
                  !Message.toolsOf(each.question.messages()).isEmpty()
                      || !each.question.answer().calls().isEmpty())
              .map(each -> new CallScores.Calls(each.question.answer().calls(), each.reply.calls()))
              .toList();
      List<GeneratedAnswer> answers =
          all.stream()
              .filter(each -> each.question.answer().calls().isEmpty())
              .map(each ->
                  new GeneratedAnswer(
                      withoutThinking(each.question.expected()),
                      withoutThinking(each.reply.content())))
              .toList();
      List<GeneratedAnswer> json = answers.stream().filter(GeneratedAnswer::expectsJson).toList();
      return new Summary(
          calls.isEmpty() ? null : CallScores.of(calls),
          answers.isEmpty() ? null : Share.of(answers.stream().map(GeneratedAnswer::isExact)),
          answers.isEmpty()
              ? null
              : answers.stream().mapToDouble(GeneratedAnswer::rougeL).average().orElseThrow(),
          json.isEmpty() ? null : Share.of(json.stream().map(GeneratedAnswer::isValidJson)),
          json.isEmpty() ? null : Share.of(json.stream().map(GeneratedAnswer::isSameJson)),
          json.stream()
              .flatMap(answer -> answer.fields().entrySet().stream())
              .collect(
                  Collectors.groupingBy(
                      Map.Entry::getKey,
                      TreeMap::new,
                      Collectors.collectingAndThen(
                          Collectors.toList(),
                          each -> Share.of(each.stream().map(Map.Entry::getValue))))));
    }

    List<List<Object>> rows(String suffix) {
      List<List<Object>> rows = new ArrayList<>(calls == null ? List.of() : calls.rows(suffix));
      if (exactMatch == null || rougeL == null) {
        return rows;
      }
      rows.add(exactMatch.row("exact match" + suffix));
      if (validJson != null && sameJson != null) {
        rows.add(sameJson.row("same JSON" + suffix));
        rows.add(validJson.row("valid JSON" + suffix));
      }
      rows.add(
          Sheet.row(
              OneLine.of("ROUGE-L" + suffix), Scores.shown(rougeL, null), exactMatch.answers()));
      return rows;
    }
  }

  private final Summary all;
  private final Map<String, Summary> subgroups = new TreeMap<>();

  /**
   * Takes at least one question, and how many to ask; null for as many as {@link #TOKENS} allows.
   */
  GeneratedScores(
      AskedModel model,
      List<Question> questions,
      @Nullable Integer most,
      ScoringProgress progress,
      Consumer<String> warn) {
    List<Question> asked = new ArrayList<>(questions);
    Collections.shuffle(asked, new Random(0));
    IntSummaryStatistics lengths = new IntSummaryStatistics();
    try (TextTokenizer words = model.openTokenizer()) {
      for (int i = 0;
          i < asked.size() && (most == null ? lengths.getSum() < TOKENS : i < most);
          i++) {
        lengths.accept(words.encode(asked.get(i).expected()).length + 1);
      }
    }
    int count = (int) lengths.getCount();
    if (most == null && count < asked.size()) {
      warn.accept(
          "answers are generated for a random %d of %d conversations: for all, state --answers %2$d"
              .formatted(count, asked.size()));
    }
    // A needless call may be longer than every expected answer, and must still be counted.
    int least =
        asked.stream().anyMatch(each -> Message.useTools(each.messages()))
            ? GenerationPredictor.MAX_TOKENS
            : 1;
    int maxTokens = Math.min(GenerationSettings.MAX_LENGTH, Math.max(least, 2 * lengths.getMax()));
    List<GenerationPredictor.Reply> written = new ArrayList<>();
    Map<String, List<Answered>> groups = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    try (GenerationPredictor predictor = new GenerationPredictor(model, true, maxTokens)) {
      for (int first = 0; first < count; first += QUESTIONS_AT_ONCE) {
        progress.at("generating answer", first, count);
        written.addAll(
            predictor.answerAll(
                asked.subList(first, Math.min(count, first + QUESTIONS_AT_ONCE)).stream()
                    .map(Question::messages)
                    .toList()));
      }
      for (int i = 0; i < count; i++) {
        Question question = asked.get(i);
        groups
            .computeIfAbsent(question.subgroup(), any -> new ArrayList<>())
            .add(new Answered(question, written.get(i).message()));
      }
    }
    long unfinished =
        written.stream()
            .map(GenerationPredictor.Reply::prediction)
            .filter(answer ->
                answer instanceof Prediction.Unanswered || GenerationPredictor.isCutOff(answer))
            .count();
    if (unfinished > 0) {
      warn.accept(
          "%d of %d generated answers did not end within %d tokens, or their prompt did not fit. They are scored as they stand"
              .formatted(unfinished, count, maxTokens));
    }
    all = Summary.of(groups.values().stream().flatMap(List::stream).toList());
    if (groups.size() > 1) {
      groups.forEach(
          (name, own) -> subgroups.put(name.isBlank() ? "(empty)" : name, Summary.of(own)));
    }
  }

  /** Some formats open the think block in the prompt, so an answer has only its end. */
  private static String withoutThinking(String answer) {
    return answer.replaceFirst("(?s)^.*?</think>", "");
  }

  JsonNode json() {
    return Json.MAPPER
        .<ObjectNode>valueToTree(all)
        .set("subgroups", Json.MAPPER.valueToTree(subgroups));
  }

  String text() {
    List<List<Object>> rows = all.rows("");
    all.fields().entrySet().stream()
        .sorted(Comparator.comparingInt(field -> -field.getValue().answers()))
        .limit(SHOWN_FIELDS)
        .forEach(field -> rows.add(field.getValue().row("field " + field.getKey())));
    subgroups.forEach((name, own) -> rows.addAll(own.rows(" in " + name)));
    return new Sheet(
            List.of(
                new Sheet.Table("Generated answers", List.of("score", "model", "answers"), rows)))
        .terminal();
  }
}

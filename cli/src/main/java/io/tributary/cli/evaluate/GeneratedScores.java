package io.tributary.cli.evaluate;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.client.answers.Answered;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.Scores;
import io.tributary.common.page.Sheet;
import io.tributary.common.store.Json;
import io.tributary.training.scoring.Difference;
import io.tributary.training.scoring.RightShares;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The scores of the answers that a chat model has written to a test set, beside its base's calls.
 */
final class GeneratedScores {
  private static final int SHOWN_FIELDS = 20;

  /**
   * The components are keys of the JSON. Those of texts count the answers that should call no tool,
   * and those of JSON only the answers that should be JSON.
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Summary(
      @Nullable CallScores calls,
      @Nullable CallScores baseCalls,
      @Nullable Map<String, Object> rightCallsOverBase,
      @Nullable Share exactMatch,
      @Nullable Double rougeL,
      @Nullable Share validJson,
      @Nullable Share sameJson,
      Map<String, Share> fields) {}

  /** The scores of the whole test set or of one subgroup, and how they differ from the base's. */
  private record Group(Summary summary, Optional<Difference> overBase) {
    static Group of(List<Answered> all, List<Answered> ofBase) {
      List<Answered> calls = all.stream().filter(each -> each.question().hasTools()).toList();
      List<Answered> texts = all.stream().filter(each -> each.expected().isEmpty()).toList();
      List<Answered> json = texts.stream().filter(each -> each.texts().expectsJson()).toList();
      Map<String, RightShares> counts = new TreeMap<>();
      for (Answered answer : json) {
        answer
            .texts()
            .fields()
            .forEach((key, right) ->
                counts.computeIfAbsent(key, _ -> new RightShares()).add(answer.record(), right));
      }
      Map<String, Share> fields = new TreeMap<>();
      counts.forEach((key, each) -> fields.put(key, Share.of(each)));
      Optional<Difference> overBase =
          Optional.of(CallScores.rightCalls(ofBase))
              .filter(base -> base.answers() > 0)
              .map(CallScores.rightCalls(calls)::minus);
      return new Group(
          new Summary(
              calls.isEmpty() ? null : CallScores.of(calls),
              ofBase.isEmpty() ? null : CallScores.of(ofBase),
              overBase.map(Difference::json).orElse(null),
              Share.of(texts, each -> each.texts().isExact()),
              texts.isEmpty()
                  ? null
                  : texts.stream()
                      .mapToDouble(each -> each.texts().rougeL())
                      .average()
                      .orElseThrow(),
              Share.of(json, each -> each.texts().isValidJson()),
              Share.of(json, each -> each.texts().isSameJson()),
              fields),
          overBase);
    }
  }

  private final int asked;
  private final int total;
  private final boolean hasBase;
  private final Group all;
  private final Map<String, Group> subgroups = new TreeMap<>();

  /**
   * Takes at least one answer.
   *
   * @param ofBase its answers to the questions with tools; empty if it was not asked
   * @param total the questions of the test set
   */
  GeneratedScores(List<Answered> answers, List<Answered> ofBase, int total) {
    this.asked = answers.size();
    this.total = total;
    this.hasBase = !ofBase.isEmpty();
    this.all = Group.of(answers, ofBase);
    Map<String, List<Answered>> groups = bySubgroup(answers);
    Map<String, List<Answered>> groupsOfBase = bySubgroup(ofBase);
    if (groups.size() > 1) {
      groups.forEach((name, own) ->
          subgroups.put(
              name.isBlank() ? "(empty)" : name,
              Group.of(own, groupsOfBase.getOrDefault(name, List.of()))));
    }
  }

  private static Map<String, List<Answered>> bySubgroup(List<Answered> answers) {
    return answers.stream()
        .collect(
            Collectors.groupingBy(
                each -> each.question().subgroup(),
                () -> new TreeMap<>(String.CASE_INSENSITIVE_ORDER),
                Collectors.toList()));
  }

  JsonNode json() {
    ObjectNode json =
        Json.MAPPER.<ObjectNode>valueToTree(all.summary).put("asked", asked).put("of", total);
    ObjectNode groups = json.putObject("subgroups");
    subgroups.forEach((name, own) -> groups.set(name, Json.MAPPER.valueToTree(own.summary)));
    return json;
  }

  String text() {
    List<List<Object>> rows = rows(all.summary, "");
    all.summary.fields.entrySet().stream()
        .sorted(Comparator.comparingInt(field -> -field.getValue().answers()))
        .limit(SHOWN_FIELDS)
        .forEach(field -> rows.add(row("field " + field.getKey(), field.getValue(), null)));
    Map<String, Group> compared = new LinkedHashMap<>(Map.of("in all", all));
    subgroups.forEach((name, own) -> {
      rows.addAll(rows(own.summary, " in " + name));
      compared.put("in " + name, own);
    });
    List<Sheet.Section> tables = new ArrayList<>();
    tables.add(
        table("Generated answers: %d of %d".formatted(asked, total), "score", "answers", rows));
    List<List<Object>> details = rowsOfCalls(all.summary, CallScores::details, "");
    if (!details.isEmpty()) {
      tables.add(table("Right calls by tool and argument", "tool", "calls", details));
    }
    List<List<Object>> differences = new ArrayList<>();
    compared.forEach((name, own) ->
        own.overBase.ifPresent(difference ->
            differences.add(
                Sheet.row(
                    OneLine.of(name),
                    difference.estimate().signed(),
                    difference.verdict().toString()))));
    if (!differences.isEmpty()) {
      tables.add(
          new Sheet.Table(
              "Right tool and arguments, less the base's",
              List.of("where", "difference (95% CI)", "the model is"),
              differences));
    }
    return new Sheet(tables).terminal();
  }

  private Sheet.Table table(String title, String first, String last, List<List<Object>> rows) {
    return new Sheet.Table(
        title,
        hasBase ? List.of(first, "model", "base", last) : List.of(first, "model", last),
        rows);
  }

  private List<List<Object>> rowsOfCalls(
      Summary summary, Function<CallScores, Map<String, Share>> shares, String suffix) {
    Map<String, Share> ofBase =
        summary.baseCalls == null ? Map.of() : shares.apply(summary.baseCalls);
    List<List<Object>> rows = new ArrayList<>();
    if (summary.calls != null) {
      shares
          .apply(summary.calls)
          .forEach((name, own) -> rows.add(row(name + suffix, own, ofBase.get(name))));
    }
    return rows;
  }

  private List<List<Object>> rows(Summary summary, String suffix) {
    List<List<Object>> rows = rowsOfCalls(summary, CallScores::totals, suffix);
    if (summary.exactMatch == null || summary.rougeL == null) {
      return rows;
    }
    rows.add(row("exact match" + suffix, summary.exactMatch, null));
    if (summary.validJson != null && summary.sameJson != null) {
      rows.add(row("same JSON" + suffix, summary.sameJson, null));
      rows.add(row("valid JSON" + suffix, summary.validJson, null));
    }
    rows.add(
        row(
            "ROUGE-L" + suffix,
            Scores.shown(summary.rougeL, null),
            null,
            summary.exactMatch.answers()));
    return rows;
  }

  private List<Object> row(String name, Share own, @Nullable Share ofBase) {
    return row(name, own.text(), ofBase, own.answers());
  }

  private List<Object> row(String name, String own, @Nullable Share ofBase, int answers) {
    return hasBase
        ? Sheet.row(
            OneLine.of(name),
            own,
            ofBase == null ? "-" : Scores.shown(ofBase.value(), null),
            answers)
        : Sheet.row(OneLine.of(name), own, answers);
  }
}

package io.tributary.cli.evaluate;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.client.answers.Answered;
import io.tributary.client.answers.Answered.Pair;
import io.tributary.training.scoring.RightShares;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * How well a model calls tools. The components are keys of the JSON. The first three count the
 * answers that should call a tool, and the fourth those that have tools and should call none.
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
record CallScores(
    @Nullable Share rightCalls,
    @Nullable Share rightTools,
    @Nullable Share missed,
    @Nullable Share unwanted,
    SortedMap<String, OfTool> tools) {
  /**
   * Of one tool.
   *
   * @param rightCalls among its expected calls
   * @param arguments among its written calls that have the argument, or should
   */
  record OfTool(Share rightCalls, SortedMap<String, Share> arguments) {}

  static CallScores of(List<Answered> answers) {
    List<Answered> wanted = wanted(answers);
    List<Answered> others = answers.stream().filter(each -> each.expected().isEmpty()).toList();
    return new CallScores(
        Share.of(wanted, Answered::hasRightCalls),
        Share.of(wanted, Answered::hasRightTools),
        Share.of(wanted, each -> each.written().isEmpty()),
        Share.of(others, each -> !each.written().isEmpty()),
        byTool(wanted));
  }

  private static List<Answered> wanted(List<Answered> answers) {
    return answers.stream().filter(each -> !each.expected().isEmpty()).toList();
  }

  static RightShares rightCalls(List<Answered> answers) {
    return Share.count(wanted(answers), Answered::record, Answered::hasRightCalls);
  }

  private static SortedMap<String, OfTool> byTool(List<Answered> answers) {
    Map<String, RightShares> calls = new TreeMap<>();
    Map<String, Map<String, RightShares>> arguments = new TreeMap<>();
    for (Answered answer : answers) {
      for (Pair pair : answer.pairs()) {
        String tool = pair.expected().name();
        calls.computeIfAbsent(tool, _ -> new RightShares()).add(answer.record(), pair.isRight());
        Map<String, RightShares> own = arguments.computeIfAbsent(tool, _ -> new TreeMap<>());
        pair.arguments()
            .forEach((key, right) ->
                own.computeIfAbsent(key, _ -> new RightShares()).add(answer.record(), right));
      }
    }
    SortedMap<String, OfTool> tools = new TreeMap<>();
    calls.forEach((tool, counts) -> {
      SortedMap<String, Share> own = new TreeMap<>();
      arguments.getOrDefault(tool, Map.of()).forEach((key, each) -> own.put(key, Share.of(each)));
      tools.put(tool, new OfTool(Share.of(counts), own));
    });
    return tools;
  }

  /** Returns the shares of all tools together, by their titles. */
  Map<String, Share> totals() {
    Map<String, Share> rows = new LinkedHashMap<>();
    if (rightCalls != null && rightTools != null && missed != null) {
      rows.put("right tool and arguments", rightCalls);
      rows.put("right tool", rightTools);
      rows.put("missed call", missed);
    }
    if (unwanted != null) {
      rows.put("unwanted call", unwanted);
    }
    return rows;
  }

  /** The same for each tool and each of its arguments. */
  Map<String, Share> details() {
    Map<String, Share> rows = new LinkedHashMap<>();
    tools.forEach((tool, own) -> {
      rows.put(tool, own.rightCalls);
      own.arguments.forEach((key, share) -> rows.put(tool + ": " + key, share));
    });
    return rows;
  }
}

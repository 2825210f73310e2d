package io.tributary.cli.evaluate;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.cli.evaluate.GeneratedScores.Share;
import io.tributary.training.chat.ToolCall;
import io.tributary.training.scoring.GeneratedAnswer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * How well a model calls tools. The components are keys of the JSON. The first three count the
 * answers that should call a tool, and the last one those that have tools and should call none.
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
record CallScores(
    @Nullable Share rightCalls,
    @Nullable Share rightTools,
    @Nullable Share missed,
    @Nullable Share unwanted) {
  /** The calls of one answer. Neither their order nor that of their arguments matters. */
  record Calls(List<ToolCall> expected, List<ToolCall> written) {
    boolean haveRightTools() {
      return match((one, other) -> one.name().equals(other.name()));
    }

    boolean areRight() {
      return match((one, other) ->
          one.name().equals(other.name())
              && new GeneratedAnswer(one.arguments(), other.arguments()).isSameJson());
    }

    private boolean match(BiPredicate<ToolCall, ToolCall> same) {
      List<ToolCall> left = new ArrayList<>(written);
      for (ToolCall wanted : expected) {
        ToolCall found =
            left.stream().filter(call -> same.test(wanted, call)).findFirst().orElse(null);
        if (found == null) {
          return false;
        }
        left.remove(found);
      }
      return left.isEmpty();
    }
  }

  static CallScores of(List<Calls> answers) {
    List<Calls> wanted = answers.stream().filter(calls -> !calls.expected.isEmpty()).toList();
    List<Calls> others = answers.stream().filter(calls -> calls.expected.isEmpty()).toList();
    return new CallScores(
        share(wanted, Calls::areRight),
        share(wanted, Calls::haveRightTools),
        share(wanted, calls -> calls.written.isEmpty()),
        share(others, calls -> !calls.written.isEmpty()));
  }

  private static @Nullable Share share(List<Calls> answers, Predicate<Calls> counts) {
    return answers.isEmpty() ? null : Share.of(answers.stream().map(counts::test));
  }

  List<List<Object>> rows(String suffix) {
    List<List<Object>> rows = new ArrayList<>();
    if (rightCalls != null && rightTools != null && missed != null) {
      rows.add(rightCalls.row("right tool and arguments" + suffix));
      rows.add(rightTools.row("right tool" + suffix));
      rows.add(missed.row("missed call" + suffix));
    }
    if (unwanted != null) {
      rows.add(unwanted.row("unwanted call" + suffix));
    }
    return rows;
  }
}

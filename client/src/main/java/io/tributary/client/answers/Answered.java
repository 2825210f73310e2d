package io.tributary.client.answers;

import io.tributary.client.predict.GenerationPredictor;
import io.tributary.client.predict.Prediction;
import io.tributary.training.chat.ToolCall;
import io.tributary.training.scoring.GeneratedAnswer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A question and what a model wrote. Neither the order of calls nor that of arguments matters. */
public record Answered(Question question, GenerationPredictor.Reply reply) {
  /** An expected call, and the written one of its tool that is most like it. */
  public record Pair(ToolCall expected, @Nullable ToolCall written) {
    /** Says for each argument of either whether both have it with the same value. */
    public Map<String, Boolean> arguments() {
      return written == null
          ? Map.of()
          : new GeneratedAnswer(expected.arguments(), written.arguments()).fields();
    }

    public boolean isRight() {
      return written != null && !arguments().containsValue(false);
    }

    private long mistakes() {
      return arguments().values().stream().filter(right -> !right).count();
    }
  }

  public int record() {
    return question.record();
  }

  public List<ToolCall> expected() {
    return question.answer().calls();
  }

  public List<ToolCall> written() {
    return reply.calls();
  }

  /** One for each expected call. The right ones are paired first, so that none is taken away. */
  public List<Pair> pairs() {
    List<ToolCall> left = new ArrayList<>(written());
    List<Pair> pairs = new ArrayList<>();
    List<ToolCall> open = new ArrayList<>(expected());
    for (boolean onlyRight : List.of(true, false)) {
      for (ToolCall wanted : List.copyOf(open)) {
        left.stream()
            .filter(call -> call.name().equals(wanted.name()))
            .map(call -> new Pair(wanted, call))
            .filter(pair -> !onlyRight || pair.isRight())
            .min(Comparator.comparingLong(Pair::mistakes))
            .ifPresent(pair -> {
              pairs.add(pair);
              open.remove(wanted);
              left.remove(pair.written);
            });
      }
    }
    open.forEach(wanted -> pairs.add(new Pair(wanted, null)));
    return pairs;
  }

  public boolean hasRightTools() {
    return written().size() == expected().size()
        && pairs().stream().allMatch(pair -> pair.written != null);
  }

  public boolean hasRightCalls() {
    return written().size() == expected().size() && pairs().stream().allMatch(Pair::isRight);
  }

  /** Both texts without their thoughts, of which some formats leave only the end. */
  public GeneratedAnswer texts() {
    String thought = "(?s)^.*?</think>";
    return new GeneratedAnswer(
        question.expected().replaceFirst(thought, ""),
        reply.message().content().replaceFirst(thought, ""));
  }

  public boolean isUnfinished() {
    return reply.prediction() instanceof Prediction.Unanswered
        || GenerationPredictor.isCutOff(reply.prediction());
  }

  /** Names the kind of error. With tools, only the calls are judged. */
  public Optional<String> error() {
    if (question.hasTools() ? hasRightCalls() : (texts().isExact() || texts().isSameJson())) {
      return Optional.empty();
    } else if (isUnfinished()) {
      return Optional.of("unfinished");
    } else if (!question.hasTools()) {
      return Optional.of("other text");
    } else if (written().isEmpty() || expected().isEmpty()) {
      return Optional.of(written().isEmpty() ? "missed call" : "unwanted call");
    }
    long paired = pairs().stream().filter(pair -> pair.written != null).count();
    return Optional.of(
        paired < Math.min(written().size(), expected().size())
            ? "wrong tool"
            : written().size() == expected().size()
                ? "wrong arguments"
                : written().size() < expected().size() ? "too few calls" : "too many calls");
  }
}

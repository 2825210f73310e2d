package io.tributary.cli.evaluate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.client.answers.Answered;
import io.tributary.client.answers.Question;
import io.tributary.client.predict.GenerationPredictor;
import io.tributary.client.predict.Prediction;
import io.tributary.common.scores.Interval;
import io.tributary.training.chat.Message;
import io.tributary.training.chat.Message.Role;
import io.tributary.training.chat.Tool;
import io.tributary.training.chat.ToolCall;
import io.tributary.training.scoring.RightShares;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AnsweredTest {
  /** Each word is a tool's letter and the value of its argument x. */
  private static List<ToolCall> calls(String words) {
    return Stream.of(words.split(" "))
        .filter(word -> !word.isEmpty())
        .map(word -> new ToolCall(word.substring(0, 1), "{\"x\": " + word.substring(1) + "}"))
        .toList();
  }

  private static Answered answered(String expected, String written) {
    List<Message> asked =
        Message.withTools(List.of(Message.of(Role.USER, "Go")), List.of(new Tool("f", "{}")));
    return new Answered(
        new Question(
            asked, new Message(Role.ASSISTANT, "So.", true, calls(expected), List.of()), 0, ""),
        new GenerationPredictor.Reply(new Prediction.Generation("", false, ""), calls(written)));
  }

  @ParameterizedTest
  @CsvSource({
    "f1 g2, g2.0 f1, ''",
    "'', '', ''",
    "f1, '', missed call",
    "'', f1, unwanted call",
    "f1, g1, wrong tool",
    "f1 f2, f2 f3, wrong arguments",
    "f1 f2, f2, too few calls",
    "f1, f1 f1, too many calls"
  })
  void eachWrongAnswerHasItsKind(String expected, String written, String kind) {
    assertThat(answered(expected, written).error().orElse("")).isEqualTo(kind);
  }

  @Test
  void aWrongCallDoesNotTakeTheRightOnesPartner() {
    CallScores.OfTool scores = CallScores.of(List.of(answered("f1 f2", "f2 f3"))).tools().get("f");
    assertThat(scores.rightCalls().value()).isEqualTo(0.5);
    assertThat(scores.arguments().get("x").value()).isEqualTo(0.5);
  }

  @Test
  void answersThatRepeatWithinARecordNarrowNoInterval() {
    RightShares alone = new RightShares();
    RightShares repeated = new RightShares();
    IntStream.range(0, 20).forEach(record -> alone.add(record, record < 15));
    IntStream.range(0, 100).forEach(answer -> repeated.add(answer / 5, answer < 75));
    for (RightShares shares : List.of(alone, repeated)) {
      Interval interval = shares.interval(); // Wilson's for 15 of 20
      assertThat(interval.lower()).isCloseTo(0.5313, within(1e-4));
      assertThat(interval.upper()).isCloseTo(0.8881, within(1e-4));
    }
  }
}

package io.tributary.client.predict;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.runtime.Daemons;
import io.tributary.training.engine.Pauses;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SharedPredictorTest {
  private static final String LONG = "word ".repeat(100);

  private final CompletableFuture<Boolean> begun = new CompletableFuture<>();
  private final List<String> answered = new ArrayList<>();

  /** It works on the long text until it has answered another. */
  private final class Echo implements Predictor<String, Prediction> {
    @Override
    public List<Prediction> predictAll(List<? extends String> texts) {
      String text = texts.get(0);
      begun.complete(true);
      while (text.equals(LONG) && answered.isEmpty()) {
        Pauses.offer();
      }
      answered.add(text);
      return List.of(new Prediction.Unanswered(text));
    }

    @Override
    public void close() {
      answered.add("closed");
    }
  }

  @Test
  void shortCallsAnswerOnceOrFailAloneWhileALongOneRuns() {
    try (var shared = new SharedPredictor<String>(Echo::new)) {
      var slow =
          CompletableFuture.supplyAsync(
              () -> shared.predict(LONG), work -> Daemons.start("caller", work));
      begun.join();
      assertThatThrownBy(() -> shared.predictAll(List.of()))
          .isInstanceOf(IndexOutOfBoundsException.class);
      assertThat(shared.predict("short").note()).isEqualTo("short");
      assertThat(slow.join().note()).isEqualTo(LONG);
    }
    assertThat(answered).containsExactly("short", LONG, "closed");
  }
}

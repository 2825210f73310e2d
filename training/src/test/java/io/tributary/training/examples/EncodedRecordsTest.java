package io.tributary.training.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.spill.SavedWork;
import io.tributary.common.spill.WorkScope;
import io.tributary.training.engine.TokenBatch;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EncodedRecordsTest {
  private static final int RECORDS = 100;

  @TempDir Path run;
  private final AtomicInteger encoded = new AtomicInteger();

  private EncodedRecords encode(String tokenizer, int failing) {
    encoded.set(0);
    SavedWork work = new SavedWork();
    work.keepIn(run);
    Iterator<EncodedRecords.Input> inputs =
        IntStream.range(0, RECORDS)
            .mapToObj(n ->
                new EncodedRecords.Input(
                    EncodedRecords.BLOCK_CHARS / 10,
                    () -> {
                      if (n == failing) {
                        throw new CancellationException();
                      }
                      encoded.incrementAndGet();
                      return IntStream.range(0, n).toArray();
                    }))
            .iterator();
    try {
      return new WorkScope(work, "", () -> 0, () -> "data")
          .run(() -> new EncodedRecords(tokenizer, inputs, 1));
    } finally {
      work.close();
    }
  }

  @Test
  void aRestartTokenizesOnlyWhatIsMissingAndKeepsTheOrder() {
    assertThatThrownBy(() -> encode("one", 75)).isInstanceOf(CancellationException.class);
    EncodedRecords records = encode("one", -1);

    assertThat(encoded).hasValue(30);
    for (int n = 0; n < RECORDS; n++) {
      assertThat(records.get(n)).isEqualTo(IntStream.range(0, n).toArray());
    }
    encode("another", -1);
    assertThat(encoded).hasValue(RECORDS);
  }

  @Test
  void windowsReachBeyondFourBillionTokens() {
    AtomicLong last = new AtomicLong();
    TextTokens text =
        new TextTokens() {
          @Override
          public long size() {
            return 10_000_000_000L;
          }

          @Override
          public int token(long index) {
            last.set(index);
            return 1;
          }
        };
    Examples windows = new NextTokenExamples(text, 1_000, 0, 1).training(1, 0);
    windows.fill(windows.count() - 1, new TokenBatch(1, 1_000), 0);

    assertThat(windows.count()).isCloseTo(10_000_000, within(1));
    assertThat(last.get()).isCloseTo(text.size(), within(1_000L));
  }
}

package io.tributary.training.examples;

import io.tributary.training.engine.TokenBatch;
import java.util.function.IntUnaryOperator;

/** A row of examples, each made when it is asked for: an epoch's, or those held out. */
public interface Examples {
  /** How many. */
  int count();

  /**
   * Sets one sequence of a batch.
   *
   * @param index of the example, below {@link #count()}
   * @param batch of the model's shape, whose sequence is empty
   * @param sequence which sequence of it
   */
  void fill(int index, TokenBatch batch, int sequence);

  /** Returns the text or image that an example is made of, where that is one. */
  default int record(int index) {
    return index;
  }

  /** Does the work of {@link #fill}. */
  @FunctionalInterface
  interface Filler {
    void fill(int index, TokenBatch batch, int sequence);
  }

  static Examples of(int count, Filler filler) {
    return of(count, index -> index, filler);
  }

  /** The same for examples that know their {@link #record}. */
  static Examples of(int count, IntUnaryOperator records, Filler filler) {
    record Filled(int count, IntUnaryOperator records, Filler filler) implements Examples {
      @Override
      public int record(int index) {
        return records.applyAsInt(index);
      }

      @Override
      public void fill(int index, TokenBatch batch, int sequence) {
        filler.fill(index, batch, sequence);
      }
    }
    return new Filled(count, records, filler);
  }

  /** Makes an example of each of these records. The filler gets the record in place of an index. */
  static Examples of(int[] records, Filler filler) {
    return of(
        records.length,
        index -> records[index],
        (index, batch, sequence) -> filler.fill(records[index], batch, sequence));
  }
}

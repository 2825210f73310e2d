package io.tributary.lab.finetune;

import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.Examples;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Tokens, and what to answer: at each position, or once for the text. A negative target is not
 * asked for.
 */
record Example(List<Integer> inputs, List<Integer> targets) {
  /** What a batch of one holds. */
  static Example of(TokenBatch one) {
    List<Integer> inputs =
        IntStream.range(0, one.length()).takeWhile(one::present).mapToObj(one::input).toList();
    return new Example(
        inputs,
        IntStream.range(0, Math.min(one.slots(), inputs.size())).mapToObj(one::target).toList());
  }

  /** A list as the engine reads it. */
  static Examples all(List<Example> examples, boolean classifies) {
    return Examples.of(
        examples.size(),
        (index, batch, sequence) -> {
          Example example = examples.get(index);
          for (int at = 0; at < example.inputs().size(); at++) {
            batch.setInput(sequence, at, example.inputs().get(at));
            if (!classifies) {
              batch.setTarget(sequence, at, example.targets().get(at));
            }
          }
          if (classifies) {
            batch.setLabel(sequence, example.targets().get(0));
          }
        });
  }

  long asked() {
    return targets.stream().filter(target -> target >= 0).count();
  }

  /** The tokens before the first answer. */
  Example prompt() {
    return new Example(
        inputs.subList(0, 1 + (int) targets.stream().takeWhile(target -> target < 0).count()),
        List.of());
  }
}

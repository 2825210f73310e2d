package io.tributary.lab.finetune;

import io.tributary.client.data.images.Preprocessing;
import io.tributary.client.data.images.SiteImages;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.VisionRules;
import io.tributary.training.engine.BatchImage;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Tokens, and what to answer: at each position, or once for the text. A negative target is not
 * asked for. An image has one input, its index in the plan's files.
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

  /** At most so many of a job's validation examples, evenly spread. */
  static List<Example> validation(JobSpec job, ExampleSource source, int max) {
    TokenBatch one = TokenBatch.of(job.model().textConfig(), 1);
    Examples all = source.heldOut();
    int count = Math.min(all.count(), max);
    List<Example> chosen = new ArrayList<>();
    for (long i = 0; i < count; i++) {
      one.clear();
      all.fill((int) (i * all.count() / count), one, 0);
      chosen.add(of(one));
    }
    return chosen;
  }

  /** Each of these. */
  static List<Example> each(JobSpec job, Examples all) {
    return each(job, all, Example::of);
  }

  private static List<Example> each(JobSpec job, Examples all, Function<TokenBatch, Example> read) {
    TokenBatch one = TokenBatch.of(job.model().textConfig(), 1);
    List<Example> examples = new ArrayList<>();
    for (int i = 0; i < all.count(); i++) {
      one.clear();
      all.fill(i, one, 0);
      examples.add(read.apply(one));
    }
    return examples;
  }

  /** The conversations that call a tool, without their other answers. */
  static List<Example> calls(JobSpec job, Examples all) {
    return each(job, all, Example::withCallsOnly).stream()
        .filter(each -> each.asked() > 0)
        .toList();
  }

  private static Example withCallsOnly(TokenBatch one) {
    Example whole = of(one);
    List<Integer> targets = new ArrayList<>(whole.targets);
    int start = 0;
    for (int end = 0; end <= targets.size(); end++) {
      if (end == targets.size() || targets.get(end) < 0) {
        if (end > start && !one.callsTool(0, start, end)) {
          Collections.fill(targets.subList(start, end), TokenBatch.NO_TARGET);
        }
        start = end + 1;
      }
    }
    return new Example(whole.inputs, targets);
  }

  /** A list of images as the engine reads it. */
  static Examples all(List<Example> examples, SiteImages images, VisionRules vision) {
    return Examples.of(
        examples.size(),
        (index, batch, sequence) -> {
          int image = examples.get(index).inputs().get(0);
          batch.setImage(
              sequence,
              new BatchImage(
                  () -> Preprocessing.normalized(images.pixels(image, vision), vision), null));
          batch.setLabel(sequence, examples.get(index).targets().get(0));
        });
  }

  /** A list of texts as the engine reads it. */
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

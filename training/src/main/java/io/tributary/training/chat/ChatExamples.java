package io.tributary.training.chat;

import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;
import io.tributary.training.examples.HeldOutSplit;
import io.tributary.training.examples.RecordExamples;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * A site's conversations for one model. Each is one example and one record; one without a target
 * keeps its place, and is never in a batch.
 */
public final class ChatExamples implements RecordExamples {
  private final List<ChatExample> examples = new ArrayList<>();
  private final SortedMap<String, Integer> leftOut = new TreeMap<>();
  private final int[] hashes; // of the text, so that every model gets the same validation set
  private final int contextLength;
  private String sample = "";

  /** Encodes so many conversations. */
  public ChatExamples(
      int count, IntFunction<List<Message>> conversations, ChatEncoder encoder, int contextLength) {
    this.contextLength = contextLength;
    this.hashes = new int[count];
    for (int i = 0; i < count; i++) {
      List<Message> messages = conversations.apply(i);
      hashes[i] = messages.stream().map(Message::content).toList().hashCode();
      ChatExample example = encode(messages, encoder);
      examples.add(example);
      if (sample.isEmpty() && example.targetCount() > 0) {
        sample = encoder.shown(messages, contextLength);
      }
    }
  }

  private ChatExample encode(List<Message> messages, ChatEncoder encoder) {
    try {
      ChatExample example = encoder.example(messages, contextLength);
      if (example.targetCount() == 0) {
        leftOut.merge(
            example.isCut()
                ? "no answer begins within %d tokens: raise model.context-length"
                    .formatted(contextLength)
                : "there is no answer to learn",
            1,
            Integer::sum);
      }
      return example;
    } catch (IllegalArgumentException e) {
      leftOut.merge(String.valueOf(e.getMessage()), 1, Integer::sum);
      return ChatExample.NONE;
    }
  }

  /** All of them, in the order of the data. */
  public List<ChatExample> all() {
    return Collections.unmodifiableList(examples);
  }

  /** How many have no target, by the reason. No reason quotes the data. */
  public SortedMap<String, Integer> leftOut() {
    return Collections.unmodifiableSortedMap(leftOut);
  }

  /** The first usable one as the model reads it; empty if there is none. */
  public String sample() {
    return sample;
  }

  @Override
  public boolean isUsable(int index) {
    return index < examples.size() && examples.get(index).targetCount() > 0;
  }

  @Override
  public void fill(
      int index, boolean whole, RandomGenerator random, TokenBatch batch, Runnable filled) {
    if (isUsable(index)) {
      batch.clear();
      examples.get(index).fill(batch, 0);
      filled.run();
    }
  }

  /**
   * Splits the usable ones into a training and a validation set.
   *
   * @throws IllegalArgumentException if there are fewer than two
   */
  public ExampleSource split(double heldOutShare, long seed) {
    int[] usable = IntStream.range(0, examples.size()).filter(this::isUsable).toArray();
    if (usable.length < 2) {
      throw new IllegalArgumentException(
          "%d of this site's %d conversations can be learned from, but at least 2 are needed%s"
              .formatted(
                  usable.length,
                  examples.size(),
                  leftOut.isEmpty() ? "" : " (" + String.join("; ", leftOut.keySet()) + ")"));
    }
    HeldOutSplit split =
        new HeldOutSplit(usable.length, i -> IntStream.of(hashes[usable[i]]), heldOutShare, seed);
    Examples.Filler filler = (i, batch, sequence) -> examples.get(usable[i]).fill(batch, sequence);
    return new ExampleSource.Of(
        contextLength,
        Examples.of(split.training(), filler),
        Examples.of(split.heldOut(), filler),
        IntStream.of(split.heldOut()).mapToLong(i -> examples.get(usable[i]).targetCount()).sum());
  }
}

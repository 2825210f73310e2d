package io.tributary.training.chat;

import io.tributary.common.runtime.Views;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.EncodedRecords;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;
import io.tributary.training.examples.HeldOutSplit;
import io.tributary.training.examples.PackedInts;
import io.tributary.training.examples.RecordExamples;
import io.tributary.training.examples.RecordPersons;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A site's conversations for one model. Each is one record, and each of its sequences an example.
 * One without a target keeps its place, and is never in a batch.
 */
public final class ChatExamples implements RecordExamples {
  /** A context that cuts nothing. Such examples are only counted, and keep no tokens. */
  public static final int UNCUT = Integer.MAX_VALUE - 1;

  private final EncodedRecords records;
  private final int[] targetCounts;
  private final int[] sequenceCounts;
  private final SortedMap<String, Integer> leftOut = new TreeMap<>();
  private final int[] hashes; // of the text, so that every model gets the same validation set
  private final int contextLength;
  private String sample = "";

  /** The same; {@code lacksMemory} says that the site has chosen less than the job's context. */
  public ChatExamples(
      EncodedRecords records,
      IntFunction<List<Message>> conversations,
      ChatEncoder encoder,
      int contextLength,
      boolean lacksMemory) {
    this.records = records;
    this.contextLength = contextLength;
    this.hashes = new int[records.count()];
    this.targetCounts = new int[hashes.length];
    this.sequenceCounts = new int[hashes.length];
    for (int i = 0; i < hashes.length; i++) {
      List<int[]> parts = PackedInts.split(records.get(i));
      hashes[i] = parts.get(0)[0];
      targetCounts[i] = parts.get(0)[1];
      sequenceCounts[i] = parts.get(0)[2];
      if (targetCounts[i] == 0) {
        String why =
            lacksMemory && ChatExample.of(parts.get(2)).isCut()
                ? noAnswerWithin(contextLength, "give this site the memory for longer ones")
                : new String(parts.get(1), 0, parts.get(1).length);
        leftOut.merge(why, 1, Integer::sum);
      } else if (sample.isEmpty()) {
        sample = encoder.shown(conversations.apply(i), contextLength);
      }
    }
  }

  /** Encodes one conversation, on any thread. */
  public static int[] encode(List<Message> messages, ChatEncoder encoder, int contextLength) {
    ChatExample example = ChatExample.NONE;
    String whyLeftOut = "";
    try {
      example = encoder.example(messages, contextLength);
      if (example.targetCount() == 0) {
        whyLeftOut =
            example.isCut()
                ? noAnswerWithin(contextLength, "raise model.context-length")
                : "there is no answer to learn";
      }
    } catch (IllegalArgumentException e) {
      whyLeftOut = String.valueOf(e.getMessage());
    }
    int hash = messages.stream().map(Message::content).toList().hashCode();
    return PackedInts.join(
        new int[] {hash, example.targetCount(), example.sequences().size()},
        whyLeftOut.codePoints().toArray(),
        example.pack(contextLength != UNCUT));
  }

  private static String noAnswerWithin(int contextLength, String advice) {
    return "no answer begins within %d tokens: %s".formatted(contextLength, advice);
  }

  /** Saves the tokens with the thread's run, unless that has them. */
  public void save() {
    records.save();
  }

  private ChatExample example(int index) {
    return ChatExample.of(PackedInts.split(records.get(index)).get(2));
  }

  /** All of them, in the order of the data. */
  public List<ChatExample> all() {
    return Views.list(hashes.length, this::example);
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
    return index < hashes.length && targetCounts[index] > 0;
  }

  @Override
  public void fill(
      int index, boolean whole, RandomGenerator random, TokenBatch batch, Runnable filled) {
    if (!isUsable(index)) {
      return;
    }
    List<ChatSequence> all = example(index).sequences();
    for (ChatSequence sequence :
        whole || all.size() == 1 ? all : List.of(all.get(random.nextInt(all.size())))) {
      batch.clear();
      sequence.fill(batch, 0, contextLength);
      filled.run();
    }
  }

  /** Returns the conversations that {@link #split} trains on. */
  public IntStream training(RecordPersons persons, double heldOutShare, long seed) {
    int[] usable = IntStream.range(0, hashes.length).filter(this::isUsable).toArray();
    return IntStream.of(split(usable, persons, heldOutShare, seed).training()).map(i -> usable[i]);
  }

  private HeldOutSplit split(int[] usable, RecordPersons persons, double heldOutShare, long seed) {
    return new HeldOutSplit(
        usable.length,
        i -> IntStream.of(hashes[usable[i]]),
        persons.select(IntStream.of(usable)),
        heldOutShare,
        seed);
  }

  /**
   * Splits the usable ones into a training and a validation set.
   *
   * @throws IllegalArgumentException if there are fewer than two
   */
  public ExampleSource split(RecordPersons persons, double heldOutShare, long seed) {
    int[] usable = IntStream.range(0, hashes.length).filter(this::isUsable).toArray();
    if (usable.length < 2) {
      throw new IllegalArgumentException(
          "%d of this site's %d conversations can be learned from, but at least 2 are needed%s"
              .formatted(
                  usable.length,
                  hashes.length,
                  leftOut.isEmpty() ? "" : " (" + reasonsForOthers() + ")"));
    }
    HeldOutSplit split = split(usable, persons, heldOutShare, seed);
    return new ExampleSource.Of(
        contextLength,
        examples(IntStream.of(split.training()).map(i -> usable[i]).toArray()),
        examples(IntStream.of(split.heldOut()).map(i -> usable[i]).toArray()),
        IntStream.of(split.heldOut()).mapToLong(i -> targetCounts[usable[i]]).sum());
  }

  /** A template could spell a row out by its choice of errors, so its words stay at the site. */
  private String reasonsForOthers() {
    return leftOut.keySet().stream()
        .map(why -> why.startsWith(ChatEncoder.REFUSED) ? ChatEncoder.REFUSED : why)
        .distinct()
        .collect(Collectors.joining("; "));
  }

  private Examples examples(int[] conversations) {
    int[] records =
        IntStream.of(conversations)
            .flatMap(each -> IntStream.range(0, sequenceCounts[each]).map(_ -> each))
            .toArray();
    int[] places =
        IntStream.of(conversations)
            .flatMap(each -> IntStream.range(0, sequenceCounts[each]))
            .toArray();
    return Examples.of(
        records.length,
        index -> records[index],
        (index, batch, sequence) -> {
          example(records[index])
              .sequences()
              .get(places[index])
              .fill(batch, sequence, contextLength);
          batch.setContinues(sequence, places[index] > 0);
        });
  }
}

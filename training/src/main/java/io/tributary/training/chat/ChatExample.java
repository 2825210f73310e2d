package io.tributary.training.chat;

import io.tributary.training.examples.PackedInts;
import java.util.List;
import java.util.stream.Stream;

/**
 * One conversation as a model reads it.
 *
 * @param sequences those with a target; several if the chat template rewrites earlier turns
 * @param length the tokens of the longest before the cut
 * @param isCut whether the context is too short for its last answer
 * @param isCountedWhole false if it is so long that only its beginning was tokenized
 */
public record ChatExample(
    List<ChatSequence> sequences, int length, boolean isCut, boolean isCountedWhole) {
  /** Of a conversation that cannot be written, or an empty record. */
  public static final ChatExample NONE = new ChatExample(List.of(), 0, false, true);

  public ChatExample {
    sequences = sequences.stream().filter(each -> each.targetCount() > 0).toList();
  }

  /** Reads what {@link #pack} gave. */
  static ChatExample of(int[] packed) {
    List<int[]> parts = PackedInts.split(packed);
    int[] counts = parts.getFirst();
    return new ChatExample(
        parts.stream().skip(1).map(ChatSequence::new).toList(),
        counts[0],
        counts[1] > 0,
        counts[2] > 0);
  }

  /** Without its tokens it can only be counted. */
  int[] pack(boolean withTokens) {
    return PackedInts.join(
        Stream.concat(
                Stream.of(new int[] {length, isCut ? 1 : 0, isCountedWhole ? 1 : 0}),
                sequences.stream().map(each -> each.pack(withTokens)))
            .toArray(int[][]::new));
  }

  /** Tokens that the loss counts. */
  public int targetCount() {
    return sequences.stream().mapToInt(ChatSequence::targetCount).sum();
  }
}

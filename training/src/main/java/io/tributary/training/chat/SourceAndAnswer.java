package io.tributary.training.chat;

import io.tributary.training.chat.ChatText.Kind;
import io.tributary.training.chat.ChatText.Piece;
import java.util.BitSet;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A conversation as an encoder-decoder reads it. The decoder writes the last answer, and the
 * messages before that are its source.
 *
 * @param begin before both texts
 * @param end after both
 */
record SourceAndAnswer(
    String begin,
    String end,
    int decoderStart,
    TokenGuard guard,
    Function<List<Piece>, ChatTokens> tokenizer) {
  ChatExample example(List<Message> all, int contextLength) {
    Beginning asked = Beginning.of(all.subList(0, lastAnswer(all)), contextLength);
    Beginning answered = answered(all, contextLength);
    int[] source = source(asked.messages()).ids();
    int[] answer =
        IntStream.concat(IntStream.of(decoderStart), IntStream.of(answer(answered).ids()))
            .toArray();
    BitSet targets = new BitSet();
    targets.set(1, answer.length);
    ChatSequence sequence = new ChatSequence(source, answer, targets, new BitSet(), contextLength);
    return new ChatExample(
        List.of(sequence),
        source.length + answer.length,
        sequence.isCut(),
        asked.isWhole() && answered.isWhole());
  }

  String shown(List<Message> all, int contextLength) {
    List<Message> asked = Beginning.of(all.subList(0, lastAnswer(all)), contextLength).messages();
    return source(asked).shown(contextLength)
        + "\n"
        + answer(answered(all, contextLength)).shown(contextLength);
  }

  private static int lastAnswer(List<Message> messages) {
    int last = messages.stream().map(Message::learned).toList().lastIndexOf(true);
    if (last < 1) {
      throw new IllegalArgumentException("there is no answer after a prompt");
    }
    return last;
  }

  private static Beginning answered(List<Message> all, int contextLength) {
    return Beginning.of(List.of(all.get(lastAnswer(all))), contextLength);
  }

  ChatTokens source(List<Message> messages) {
    String all = messages.stream().map(Message::content).collect(Collectors.joining("\n\n"));
    return tokenizer.apply(List.of(new Piece(Kind.PROMPT, begin + guard.text(all) + end)));
  }

  private ChatTokens answer(Beginning answer) {
    String text = guard.text(answer.messages().getFirst().content());
    return tokenizer.apply(
        List.of(
            new Piece(Kind.PROMPT, begin),
            new Piece(Kind.ANSWER, text + (answer.isWhole() ? end : ""))));
  }
}

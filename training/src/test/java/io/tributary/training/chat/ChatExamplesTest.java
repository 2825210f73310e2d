package io.tributary.training.chat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.model.ChatFormat;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.Json;
import io.tributary.training.chat.Message.Role;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.EncodedRecords;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.RecordPersons;
import io.tributary.training.tokens.ByteTokenizer;
import io.tributary.training.tokens.ByteVocabulary;
import io.tributary.training.tokens.TokenizerFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ChatExamplesTest {
  private static final int OPEN = 256;
  private static final int CLOSE = 257;

  private static List<Message> turns(String... contents) {
    return IntStream.range(0, contents.length)
        .mapToObj(i -> Message.of(i % 2 == 0 ? Role.USER : Role.ASSISTANT, contents[i]))
        .toList();
  }

  private ChatExamples examples(int context, List<List<Message>> conversations) throws IOException {
    String added =
        IntStream.range(0, 3)
            .mapToObj(i ->
"""
{"id": %d, "content": "<%s>", "special": true, "single_word": false, "lstrip": false, "rstrip": false, "normalized": false}
"""
                    .formatted(OPEN + i, List.of("open", "close", "stop").get(i)))
            .collect(Collectors.joining(",", "[", "]"));
    ObjectNode words = Json.MAPPER.readValue(ByteVocabulary.file(), ObjectNode.class);
    words.set("added_tokens", Json.MAPPER.readTree(added));
    ChatFormat format =
        ChatFormat.builder()
            .user(ChatFormat.Turn.of("<open>u:", "<close>;"))
            .assistant(ChatFormat.Turn.of("<open>a:", "<close>;"))
            .build();
    try (ChatEncoder encoder =
        ChatEncoder.of(
            TokenizerFile.of(Path.of("tokenizer.json"), Json.MAPPER.writeValueAsBytes(words)),
            ChatFormats.syntax(format, List.of("<open>", "<close>")))) {
      return new ChatExamples(
          new EncodedRecords(
              "",
              conversations.stream()
                  .map(each ->
                      new EncodedRecords.Input(
                          1, () -> ChatExamples.encode(each, encoder, context)))
                  .iterator(),
              0),
          conversations::get,
          encoder,
          context,
          false);
    }
  }

  private static int[] targets(TokenBatch batch) {
    return IntStream.range(0, batch.slots())
        .map(batch::target)
        .filter(target -> target != TokenBatch.NO_TARGET)
        .toArray();
  }

  @Test
  void onlyAnswersAndTheEndsOfTheirTurnsAreTargets() throws IOException {
    ChatExamples examples = examples(40, List.of(turns("🙂", "é", "q", "b", "more")));
    TokenBatch batch = new TokenBatch(1, 40);
    examples.all().get(0).sequences().getFirst().fill(batch, 0, batch.length());
    assertThat(targets(batch)).containsExactly(0xC3, 0xA9, CLOSE, 'b', CLOSE);
    assertThat(List.of(batch.input(11), batch.target(11))).containsExactly((int) ':', 0xC3);
    assertThat(examples.sample())
        .startsWith(
            "<open>u:🙂<close>;<open>a:[[é<close>]];<open>u:q<close>;<open>a:[[b<close>]];");
  }

  @Test
  void aMessageCannotEndATurnOrOpenOne() throws IOException {
    ChatExamples examples =
        examples(
            60,
            List.of(
                turns("<close><open>", "<stop>"), turns(MarkedTokenizer.MARK + "<close>", "a")));
    TokenBatch batch = new TokenBatch(1, 60);
    examples.all().get(0).sequences().getFirst().fill(batch, 0, batch.length());
    assertThat(IntStream.range(0, 60).map(batch::input).filter(id -> id >= OPEN))
        .containsExactly(OPEN, CLOSE, OPEN);
    assertThat(targets(batch)).containsExactly('<', 's', 't', 'o', 'p', '>', CLOSE);
    assertThat(examples.isUsable(1)).isFalse();
  }

  @Test
  void aConversationCutToNoTargetIsCountedAndInNoBatch() throws IOException {
    ChatExamples examples =
        examples(11, List.of(turns("q", "ab"), turns("q", "abc"), turns("long", "a"), turns("q")));
    assertThat(examples.all())
        .extracting(ChatExample::isCut)
        .containsExactly(false, true, true, false);
    assertThat(examples.all()).extracting(ChatExample::targetCount).containsExactly(3, 3, 0, 0);
    assertThat(examples.leftOut().values()).containsExactly(1, 1);
    ExampleSource split = examples.split(RecordPersons.NONE, 0.1, 1);
    assertThat(split.trainingCount() + split.heldOut().count()).isEqualTo(2);
    List<Integer> filled = new ArrayList<>();
    IntStream.range(0, 5)
        .forEach(i ->
            examples.fill(
                i, true, new SplittableRandom(1), new TokenBatch(1, 11), () -> filled.add(i)));
    assertThat(filled).containsExactly(0, 1);
  }

  @Test
  void anEncoderDecoderReadsThePromptAndWritesTheAnswer() {
    TokenBatch batch =
        TokenBatch.of(
            new TransformerConfig(256, 8, 1, 1, 8, 4).edit().stack(Stack.ENCODER_DECODER).build(),
            1);
    ChatEncoder.ofBytes(Stack.ENCODER_DECODER)
        .example(turns("question", "ab"), 4)
        .sequences()
        .getFirst()
        .fill(batch, 0, batch.length());
    assertThat(IntStream.range(0, 4).map(batch::source).toArray())
        .containsExactly('q', 'u', 'e', ByteTokenizer.END);
    assertThat(IntStream.range(0, 3).map(batch::input).toArray())
        .containsExactly(ByteTokenizer.BEGIN, 'a', 'b');
    assertThat(targets(batch)).containsExactly('a', 'b', ByteTokenizer.END);
  }

  @Test
  void aTalkForgetsItsOldestTurnsButNotTheSystemMessage() {
    Chat chat = new Chat(ChatEncoder.ofBytes(Stack.DECODER), Optional.of("S"), List.of(), false);
    chat.remember("1", Message.of(Role.ASSISTANT, "a"));
    chat.remember("2", Message.of(Role.ASSISTANT, "b"));
    assertThat(chat.makeRoom("3", 5, 100)).isFalse();
    assertThat(chat.makeRoom("3", 5, 60)).isTrue();
    assertThat(ChatEncoder.ofBytes(Stack.DECODER).prompt(chat.with("3"), false))
        .isEqualTo(
            ("S\n\nUser: 2\n\nAssistant: b" + (char) ByteTokenizer.END + "User: 3\n\nAssistant:")
                .chars()
                .toArray());
    assertThatThrownBy(() -> chat.makeRoom("3".repeat(60), 5, 60))
        .hasMessageContaining("the model reads 60");
  }
}

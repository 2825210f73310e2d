package io.tributary.training.chat;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.store.Json;
import io.tributary.training.decode.TokenText;
import io.tributary.training.decode.TokenizerText;
import io.tributary.training.tokens.ByteVocabulary;
import io.tributary.training.tokens.HuggingFaceTextTokenizer;
import io.tributary.training.tokens.TokenizerFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A chat template with a tokenizer of bytes, in which each of its marks is a special token. */
final class TemplateModel implements AutoCloseable {
  static final Map<String, String> TOKENS = Map.of("bos_token", "<s>", "eos_token", "</s>");
  private static final Pattern MARK =
      Pattern.compile(
          "<[|｜][^<>\\s'+~{}]+>|<\\w+\\|>|\\[/?[A-Z_]{4,}]|<(start|end)_of_\\w+>|</assistant>");
  private static final Pattern ORDINARY = Pattern.compile("</?(think|tool_call|tool_response)>");

  final ChatEncoder encoder;
  final TokenizerFile file;
  private final HuggingFaceTextTokenizer words;

  TemplateModel(String source) {
    List<String> added =
        Stream.concat(
                Stream.of("<s>", "</s>", "<|user|>", "<|assistant|>"),
                Stream.of(MARK, ORDINARY)
                    .flatMap(mark -> mark.matcher(source).results().map(MatchResult::group)))
            .distinct()
            .toList();
    try {
      ObjectNode json = Json.MAPPER.readValue(ByteVocabulary.file(), ObjectNode.class);
      ArrayNode tokens = json.putArray("added_tokens");
      for (String token : added) {
        ObjectNode entry = tokens.addObject().put("id", 255 + tokens.size()).put("content", token);
        List.of("single_word", "lstrip", "rstrip", "normalized")
            .forEach(key -> entry.put(key, false));
        entry.put("special", !ORDINARY.matcher(token).matches());
      }
      file = TokenizerFile.of(Path.of("tokenizer.json"), Json.MAPPER.writeValueAsBytes(json));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    encoder = ChatEncoder.of(file, new ChatSyntax(new OwnTemplate(source, TOKENS).whole(), added));
    words = HuggingFaceTextTokenizer.open(Path.of("tokenizer.json"), file, List.of());
  }

  List<ChatTokens> sequences(List<Message> messages) {
    return encoder.written(new Beginning(messages, true), 100_000);
  }

  String text(int... ids) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    IntStream.of(ids).forEach(id -> bytes.writeBytes(words.spelling(id)));
    return bytes.toString(StandardCharsets.UTF_8);
  }

  ChatPrompt prompt(List<Message> messages, boolean thinks, AnswerRules rules) {
    return new ChatPrompt(
        encoder, new TokenizerText(words, file.vocabularySize()), messages, thinks, rules);
  }

  /**
   * Has a model that has learned a conversation by heart give each answer as serving asks for it.
   * It must have been trained on that very prompt, and decoding must allow each of its tokens.
   */
  List<Reply> replay(List<Message> messages) {
    List<ChatTokens> sequences = sequences(messages);
    List<Reply> replies = new ArrayList<>();
    for (int at = 0; at < messages.size(); at++) {
      if (!messages.get(at).learned()) {
        continue;
      }
      boolean thinks = encoder.reasons() && Thought.isLearned(messages.get(at));
      ChatPrompt chat = prompt(messages.subList(0, at), thinks, AnswerRules.of(Optional.empty()));
      int[] prompt = chat.prompt("");
      ChatTokens learned =
          sequences.stream()
              .filter(each -> each.targets().get(prompt.length))
              .filter(each -> Arrays.equals(prompt, Arrays.copyOf(each.ids(), prompt.length)))
              .findFirst()
              .orElseThrow(() -> new AssertionError("no answer is trained after " + text(prompt)));
      int end = learned.targets().nextClearBit(prompt.length);
      replies.add(answer(chat, Arrays.copyOfRange(learned.ids(), prompt.length, end)));
    }
    return replies;
  }

  private Reply answer(ChatPrompt chat, int[] tokens) {
    TokenText.Reader reader = chat.read(chat.prompt(""));
    ByteArrayOutputStream said = new ByteArrayOutputStream();
    for (int at = 0; at < tokens.length; at++) {
      int count = at + 1;
      assertThat(reader.allows(tokens[at]) && chat.endsText(tokens[at]) == (count == tokens.length))
          .as(() -> "decoding allows " + text(Arrays.copyOf(tokens, count)))
          .isTrue();
      said.writeBytes(count < tokens.length ? reader.next(tokens[at]) : new byte[0]);
    }
    return chat.reply(said.toString(StandardCharsets.UTF_8), true);
  }

  @Override
  public void close() {
    encoder.close();
    words.close();
  }
}

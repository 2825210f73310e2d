package io.tributary.client.data.texts;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.tributary.common.store.Json;
import io.tributary.training.chat.Message;
import io.tributary.training.examples.EncodedRecords;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.function.Function;

/**
 * The conversations in a {@link TextStore}. They may exceed the heap, so each lies on disk as one
 * text, whose form no other class knows. Digests of data and the records of private jobs hash that
 * text, so the JSON of a {@link Message} must not change.
 */
public record StoredConversations(TextStore store) {
  /** A conversation in which nothing is said becomes an empty record. */
  static String text(List<Message> conversation) {
    return conversation.stream()
            .allMatch(each -> each.content().isBlank() && each.calls().isEmpty())
        ? ""
        : Json.MAPPER.valueToTree(conversation).toString();
  }

  public int count() {
    return store.count();
  }

  public List<Message> get(int index) {
    try {
      return List.of(Json.MAPPER.readValue(store.annotated(index).text(), Message[].class));
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Encodes each conversation by a function that is safe on any thread. */
  public EncodedRecords encodeEach(String identity, Function<List<Message>, int[]> encode) {
    return store.encodeEach(identity, index -> encode.apply(get(index)));
  }
}

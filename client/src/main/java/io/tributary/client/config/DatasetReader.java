package io.tributary.client.config;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.exc.ValueInstantiationException;
import io.tributary.client.data.DataSource;
import io.tributary.common.config.Kinds;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Reads an entry of {@code datasets}: a path alone, or the keys of {@code data} mixed with its own.
 */
public abstract class DatasetReader<T extends Record> extends JsonDeserializer<T> {
  private final Class<T> type;

  /** Takes the entry's record, which has a component {@code data}. */
  protected DatasetReader(Class<T> type) {
    this.type = type;
  }

  @Override
  @SuppressWarnings("ReferenceEquality")
  public T deserialize(JsonParser parser, DeserializationContext context) throws IOException {
    String key = "datasets." + parser.currentName();
    Map<String, Object> parts = new HashMap<>();
    try {
      JsonParser data =
          parser.isExpectedStartObjectToken() ? new OnlyDataKeys(parser, context, parts) : parser;
      if (data == parser || data.nextToken() != JsonToken.END_OBJECT) {
        parts.put("data", context.readValue(data, DataSource.class));
      }
      return Kinds.create(type, parts);
    } catch (ValueInstantiationException | IllegalArgumentException e) {
      Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
      String message = String.valueOf(cause.getMessage());
      String named =
          message.startsWith("data.")
              ? key + message.substring("data".length())
              : key + ": " + message;
      throw ValueInstantiationException.from(
          parser, named, context.constructType(type), new IllegalArgumentException(named, e));
    }
  }

  /**
   * Sets the entry's own keys aside while reading. A tree would lose how words such as No or 01 are
   * spelled.
   */
  private final class OnlyDataKeys extends JsonParserDelegate {
    private final DeserializationContext context;
    private final Map<String, Object> parts;
    private final int depth;

    OnlyDataKeys(JsonParser parser, DeserializationContext context, Map<String, Object> parts) {
      super(parser);
      this.context = context;
      this.parts = parts;
      this.depth = parser.getParsingContext().getNestingDepth();
    }

    @Override
    public JsonToken nextToken() throws IOException {
      while (delegate.nextToken() == JsonToken.FIELD_NAME
          && getParsingContext().getNestingDepth() == depth) {
        String key = currentName();
        RecordComponent own = Kinds.components(type).get(key);
        if (own == null) {
          break;
        }
        try {
          if (delegate.nextToken() != JsonToken.VALUE_NULL) {
            parts.put(
                key,
                context.readValue(
                    delegate, context.getTypeFactory().constructType(own.getGenericType())));
          }
        } catch (JsonMappingException e) {
          e.prependPath(type, key);
          throw e;
        }
      }
      return currentToken();
    }
  }
}

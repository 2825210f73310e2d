package io.tributary.cli.manual;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.NumberOrNone;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Derives the keys and types of a JSON Schema from the records that read a file. A library would
 * not know that a kind's parameters stand beside its name, nor our short forms.
 */
final class RecordSchema {
  private static final Set<Class<?>> WHOLE =
      Set.of(int.class, Integer.class, long.class, Long.class);
  private static final Set<Class<?>> REAL =
      Set.of(double.class, Double.class, float.class, Float.class);

  private RecordSchema() {}

  static ObjectNode of(Type type) {
    if (type instanceof ParameterizedType collection) {
      Type[] arguments = collection.getActualTypeArguments();
      ObjectNode element = of(arguments[arguments.length - 1]);
      return Map.class.isAssignableFrom((Class<?>) collection.getRawType())
          ? typed("object").set("additionalProperties", element)
          : typed("array").set("items", element);
    }
    Class<?> plain = (Class<?>) type;
    if (plain.isRecord()) {
      return ofRecord(plain);
    } else if (plain.isEnum()) {
      return words(Stream.of(plain.getEnumConstants()).map(Object::toString).toList());
    } else if (!Kinds.of(plain).isEmpty()) {
      return words(Kinds.of(plain).keySet());
    } else if (plain == String.class) { // a text is taken as it is written, so 007 is one
      return typed("string", "number", "boolean");
    } else if (plain == boolean.class || plain == Boolean.class) {
      return typed("boolean");
    } else if (WHOLE.contains(plain) || REAL.contains(plain)) {
      return typed(WHOLE.contains(plain) ? "integer" : "number");
    }
    throw new IllegalArgumentException("no schema is known for " + plain);
  }

  private static ObjectNode ofRecord(Class<?> group) {
    ObjectNode schema = typed("object").put("additionalProperties", false);
    ObjectNode keys = schema.putObject("properties");
    for (Method creator : group.getDeclaredMethods()) {
      JsonCreator kind = creator.getAnnotation(JsonCreator.class);
      if (kind != null && kind.mode() == JsonCreator.Mode.DELEGATING) {
        allow(schema, of(creator.getParameterTypes()[0]));
      }
    }
    Kinds.components(group)
        .forEach((key, component) -> {
          ObjectNode value = ofComponent(component);
          if (component.getAccessor().isAnnotationPresent(JsonUnwrapped.class)) {
            allow(schema, value);
            keys.setAll(value.withObjectProperty("properties"));
            return;
          }
          keys.set(key, value);
          for (Class<?> kind : Kinds.of(component.getType()).values()) {
            keys.setAll(ofRecord(kind).withObjectProperty("properties"));
          }
        });
    return schema;
  }

  private static ObjectNode ofComponent(RecordComponent component) {
    ObjectNode schema = of(component.getGenericType());
    JsonFormat format = component.getAccessor().getAnnotation(JsonFormat.class);
    if (component.getAccessor().isAnnotationPresent(NumberOrNone.class)) {
      ObjectNode either = JsonNodeFactory.instance.objectNode();
      either.putArray("anyOf").add(schema).add(words(List.of(NumberOrNone.NONE)));
      return either;
    } else if (format != null
        && List.of(format.with()).contains(JsonFormat.Feature.ACCEPT_SINGLE_VALUE_AS_ARRAY)) {
      allow(schema, schema.withObjectProperty("items"));
    }
    return schema;
  }

  /** Lets a schema take the types of another too, in an order that reflection does not decide. */
  static void allow(ObjectNode schema, ObjectNode other) {
    List<String> types =
        Stream.of(schema, other)
            .map(each -> each.get("type"))
            .flatMap(type -> type.isArray() ? type.valueStream() : Stream.of(type))
            .map(type -> type.asText())
            .distinct()
            .sorted()
            .toList();
    types.forEach(schema.putArray("type")::add);
  }

  /** In a file, null means that a key is not stated. */
  static void allowNull(ObjectNode schema) {
    if (schema.get("enum") instanceof ArrayNode words) {
      words.addNull();
    } else if (schema.get("anyOf") instanceof ArrayNode choices) {
      choices.add(typed("null"));
    } else {
      allow(schema, typed("null"));
    }
  }

  static ObjectNode typed(String... types) {
    ObjectNode schema = JsonNodeFactory.instance.objectNode();
    if (types.length == 1) {
      return schema.put("type", types[0]);
    }
    Stream.of(types).forEach(schema.putArray("type")::add);
    return schema;
  }

  static ObjectNode words(Collection<String> words) {
    ObjectNode schema = JsonNodeFactory.instance.objectNode();
    ArrayNode all = schema.putArray("enum");
    words.forEach(all::add);
    return schema;
  }
}

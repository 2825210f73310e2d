package io.tributary.common.config;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonRootName;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.ContextualDeserializer;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.exc.ValueInstantiationException;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Things of which a job chooses one kind by name, such as a rule of aggregation.
 *
 * <p>The things have an interface, and each kind is a record that implements it: its components are
 * the parameters of that kind alone, its constructor has their defaults and bounds. The interface
 * lists its kinds by {@link JsonSubTypes}, the default first; that line is all that a new kind
 * needs to be known here, to whoever reads jobs and to whoever lists kinds.
 *
 * <p>A group of a job's keys that has such a choice is a record with the interface as a component,
 * written by {@link Writer} and read by {@link Reader}. In files a kind's parameters stand beside
 * its name and the group's other keys:
 *
 * <pre>
 * server: {optimizer: adam, learning-rate: 0.01, beta1: 0.8}
 *
 * record ServerRules(ServerOptimizer optimizer, Double learningRate, …)
 * record Adam(Double beta1, Double beta2, Double tau) implements ServerOptimizer
 * </pre>
 */
public final class Kinds {
  private static final Map<Class<?>, Map<String, RecordComponent>> COMPONENTS =
      new ConcurrentHashMap<>();

  private Kinds() {}

  /** The kinds of an interface by name, the default first; none of any other type. */
  public static Map<String, Class<?>> of(Class<?> type) {
    Map<String, Class<?>> kinds = new LinkedHashMap<>();
    JsonSubTypes registered = type.getAnnotation(JsonSubTypes.class);
    if (registered != null) {
      for (JsonSubTypes.Type kind : registered.value()) {
        kinds.put(kind.name(), kind.value());
      }
    }
    return kinds;
  }

  /** The name of a thing's kind. */
  public static String name(Class<?> type, Object thing) {
    return of(type).entrySet().stream()
        .filter(kind -> kind.getValue().isInstance(thing))
        .map(Map.Entry::getKey)
        .findFirst()
        .orElseThrow(
            () -> new IllegalArgumentException(thing + " is of no kind that a job can name"));
  }

  /** The components of a record by their keys in files. */
  public static Map<String, RecordComponent> components(Class<?> type) {
    return COMPONENTS.computeIfAbsent(
        type,
        record -> {
          Map<String, RecordComponent> components = new LinkedHashMap<>();
          for (RecordComponent component : record.getRecordComponents()) {
            String key = component.getName().replaceAll("(?=[A-Z])", "-").toLowerCase(Locale.ROOT);
            components.put(key, component);
          }
          return Collections.unmodifiableMap(components);
        });
  }

  /** The parameters of a record by their keys, those that are null left out. */
  public static Map<String, Object> parameters(Object thing) {
    Map<String, Object> parameters = new LinkedHashMap<>();
    components(thing.getClass())
        .forEach((key, component) -> {
          Object value = value(component, thing);
          if (value != null) {
            parameters.put(key, value);
          }
        });
    return parameters;
  }

  /**
   * Makes a record.
   *
   * @param offered parameters by key; those that the record does not have are left out of account
   * @throws IllegalArgumentException if a parameter does not fit
   */
  public static <T> T create(Class<T> type, Map<String, ?> offered) {
    Map<String, RecordComponent> components = components(type);
    Class<?>[] types =
        components.values().stream().map(RecordComponent::getType).toArray(Class<?>[]::new);
    try {
      Constructor<T> constructor = type.getDeclaredConstructor(types);
      constructor.setAccessible(true); // a record need not be public
      return constructor.newInstance(components.keySet().stream().map(offered::get).toArray());
    } catch (ReflectiveOperationException e) {
      if (e.getCause() instanceof IllegalArgumentException
          || e.getCause() instanceof UserErrorException) {
        throw (RuntimeException) e.getCause();
      }
      throw new IllegalStateException("cannot make " + type, e);
    }
  }

  /**
   * Makes a thing of the named kind.
   *
   * @param offered parameters by key; those that the kind does not have are left out of account, so
   *     that whoever tries all kinds need not know them
   * @throws IllegalArgumentException if there is no such kind, or a parameter does not fit
   */
  public static <T> T make(Class<T> type, String name, Map<String, ?> offered) {
    Class<?> kind = of(type).get(name);
    if (kind == null) {
      throw new IllegalArgumentException(
          "\"" + name + "\" is none of " + String.join(", ", of(type).keySet()));
    }
    return type.cast(create(kind, offered));
  }

  /** A copy of a record with another value for one key, checked as every new one is. */
  @SuppressWarnings("unchecked") // the class of a T makes a T
  public static <T extends Record> T with(T thing, String key, Object value) {
    if (!components(thing.getClass()).containsKey(key)) {
      throw new IllegalStateException(thing.getClass() + " has no key " + key);
    }
    Map<String, Object> parts = parameters(thing);
    parts.put(key, value);
    return (T) create(thing.getClass(), parts);
  }

  private static Object value(RecordComponent component, Object thing) {
    try {
      return component.getAccessor().invoke(thing);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot read " + component, e);
    }
  }

  /** Writes a group of keys that has a choice, all keys in their order. */
  public static final class Writer extends JsonSerializer<Object> {
    @Override
    public void serialize(Object group, JsonGenerator out, SerializerProvider provider)
        throws IOException {
      ObjectMapper mapper = (ObjectMapper) out.getCodec();
      Map<String, JsonNode> fields = new TreeMap<>();
      for (Map.Entry<String, Object> part : parameters(group).entrySet()) {
        String key = part.getKey();
        RecordComponent component = components(group.getClass()).get(key);
        Map<String, Class<?>> kinds = of(component.getType());
        if (kinds.isEmpty()) {
          fields.put(key, mapper.valueToTree(part.getValue()));
          continue;
        }
        String name = name(component.getType(), part.getValue());
        boolean usual = name.equals(kinds.keySet().iterator().next());
        if (!usual || !component.getAccessor().isAnnotationPresent(JsonInclude.class)) {
          fields.put(key, TextNode.valueOf(name));
        }
        if (!parameters(part.getValue()).isEmpty()) {
          JsonNode parameters = mapper.valueToTree(part.getValue());
          parameters.properties().forEach(each -> fields.put(each.getKey(), each.getValue()));
        }
      }
      out.writeStartObject(group);
      for (Map.Entry<String, JsonNode> field : fields.entrySet()) {
        out.writeFieldName(field.getKey());
        out.writeTree(field.getValue());
      }
      out.writeEndObject();
    }
  }

  /** Reads a group of keys that has a choice; a parameter of another kind is an error. */
  public static final class Reader extends JsonDeserializer<Object>
      implements ContextualDeserializer {
    private final JavaType group;

    /** For the type of wherever it is used. */
    public Reader() {
      this(null);
    }

    private Reader(JavaType group) {
      this.group = group;
    }

    @Override
    public JsonDeserializer<?> createContextual(
        DeserializationContext context, BeanProperty property) {
      return new Reader(context.getContextualType());
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      if (!parser.hasToken(JsonToken.START_OBJECT)) {
        return context.handleUnexpectedToken(group, parser);
      }
      ObjectNode keys = context.readTree(parser).require();
      Map<String, Object> values = new HashMap<>();
      for (Map.Entry<String, RecordComponent> part : components(group.getRawClass()).entrySet()) {
        String key = part.getKey();
        Class<?> type = part.getValue().getType();
        values.put(
            key,
            of(type).isEmpty()
                ? value(key, type, keys, context)
                : thing(key, type, keys, parser, context));
      }
      return checked(() -> create(group.getRawClass(), values), parser);
    }

    private Object value(String key, Class<?> type, ObjectNode keys, DeserializationContext context)
        throws IOException {
      if (!keys.hasNonNull(key)) {
        return null;
      }
      try {
        return context.readTreeAsValue(keys.get(key), context.constructType(type));
      } catch (JsonMappingException e) {
        e.prependPath(group.getRawClass(), key);
        throw e;
      }
    }

    private Object thing(
        String key,
        Class<?> type,
        ObjectNode keys,
        JsonParser parser,
        DeserializationContext context)
        throws IOException {
      Map<String, Class<?>> kinds = of(type);
      String name =
          keys.hasNonNull(key) ? keys.get(key).asText() : kinds.keySet().iterator().next();
      Class<?> kind = kinds.get(name);
      if (kind == null) {
        JsonMappingException unknown =
            MismatchedInputException.from(parser, type, name + " is no " + key);
        unknown.prependPath(group.getRawClass(), key);
        throw unknown;
      }
      Set<String> own = components(kind).keySet();
      for (Map.Entry<String, Class<?>> other : kinds.entrySet()) {
        for (String parameter : components(other.getValue()).keySet()) {
          if (keys.hasNonNull(parameter) && !own.contains(parameter)) {
            String stated = keys.get(parameter).asText();
            return checked(() -> refuse(parameter, stated, key, name, other.getKey()), parser);
          }
        }
      }
      return own.isEmpty()
          ? create(kind, Map.of())
          : context.readTreeAsValue(keys.deepCopy().retain(own), context.constructType(kind));
    }

    private Object refuse(
        String parameter, String stated, String choice, String name, String user) {
      throw new IllegalArgumentException(
          "%s.%s is %s but the %s %s does not use it: remove it, or use the %s %s"
              .formatted(
                  group.getRawClass().getAnnotation(JsonRootName.class).value(),
                  parameter,
                  stated,
                  choice,
                  name,
                  choice,
                  user));
    }

    /** What a record refuses is told as of every other record. */
    private Object checked(Supplier<Object> made, JsonParser parser) throws IOException {
      try {
        return made.get();
      } catch (IllegalArgumentException e) {
        throw ValueInstantiationException.from(parser, e.getMessage(), group, e);
      }
    }
  }
}

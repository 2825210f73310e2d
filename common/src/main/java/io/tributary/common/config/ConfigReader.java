package io.tributary.common.config;

import static io.tributary.common.config.UserErrorException.failed;
import static io.tributary.common.config.UserErrorException.usage;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.cfg.CoercionAction;
import com.fasterxml.jackson.databind.cfg.CoercionInputShape;
import com.fasterxml.jackson.databind.cfg.MapperBuilder;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.type.LogicalType;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLGenerator;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLParser;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.lang.reflect.RecordComponent;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.reader.UnicodeReader;

/**
 * Turns YAML files and JSON bytes into validated records, and says in one line what is wrong.
 *
 * <p>The only door for configuration: files come through {@link #readYaml}, the job that a
 * coordinator offers comes through {@link #readJson}, and both end in the same records with the
 * same checks. Keys are kebab-case; an unknown key is an error with a suggestion, a duplicate key
 * is an error, and no value is silently converted (a text is not a number). Sizes and nesting are
 * bounded before anything is read; nothing in the input can name a class.
 */
public final class ConfigReader {
  /** Most bytes of one configuration; real ones have a few hundred. */
  public static final int MAX_CONFIG_BYTES = 480 * 1024;

  /** Keys of each record; a site reads a job with every offer. As many as there are records. */
  private static final Map<JavaType, Map<String, JavaType>> KEYS = new ConcurrentHashMap<>();

  /** Keys that only one kind of file has at its top, for who gives one kind in place of another. */
  private static final Map<String, String> TELLTALES =
      Map.of("coordinator", "a site's", "listen", "a coordinator's", "rounds", "a job's");

  static final int MAX_NESTING = 32;

  /** Where a text is wanted, {@code No} is that word. */
  static final ObjectMapper YAML =
      configure(YAMLMapper.builder(yamlFactory()))
          .enable(DeserializationFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
          .withCoercionConfig(
              LogicalType.Textual,
              config -> config.setCoercion(CoercionInputShape.Boolean, CoercionAction.TryConvert))
          .build();

  private static final ObjectMapper JSON = configure(JsonMapper.builder(jsonFactory())).build();

  private ConfigReader() {}

  /**
   * Reads a YAML file.
   *
   * @throws UserErrorException naming file, key, value and what to do
   */
  public static <T> T readYaml(Path file, Class<T> type) {
    return parse(YAML, bytesOf(file), type, file.toString());
  }

  /** The keys that a file states, which was read before; words such as {@code no} stay words. */
  public static ObjectNode readYamlKeys(Path file) {
    YAMLMapper mapper =
        YAMLMapper.builder(yamlFactory())
            .enable(YAMLParser.Feature.PARSE_BOOLEAN_LIKE_WORDS_AS_STRINGS)
            .build();
    return parse(mapper, bytesOf(file), ObjectNode.class, file.toString());
  }

  /**
   * Reads YAML (or JSON, which is YAML too) that came from elsewhere.
   *
   * @param source how the error message calls the input, such as "the submitted job"
   */
  public static <T> T readYamlText(byte[] text, Class<T> type, String source) {
    return parse(YAML, text, type, source);
  }

  /**
   * Reads JSON bytes that came from elsewhere.
   *
   * @param source how the error message calls the input, such as "the offered job"
   */
  public static <T> T readJson(byte[] json, Class<T> type, String source) {
    return parse(JSON, json, type, source);
  }

  /** Canonical JSON: sorted keys, no spaces, absent values left out. Equal records, equal bytes. */
  public static byte[] toCanonicalJson(Object config) {
    return write(JSON, config);
  }

  /**
   * The effective configuration, defaults filled in, as YAML: what {@code --print-config} shows.
   */
  public static String toYaml(Object config) {
    return new String(write(YAML, config), StandardCharsets.UTF_8);
  }

  /** The same with decimals in plain digits, of which each keeps as many as the context allows. */
  public static String toYaml(Object config, MathContext digits) {
    StringWriter text = new StringWriter();
    try (JsonGenerator plain =
        new JsonGeneratorDelegate(YAML.createGenerator(text), false) {
          @Override
          public void writeNumber(double value) throws IOException {
            BigDecimal shown = BigDecimal.valueOf(value).round(digits).stripTrailingZeros();
            writeNumber(shown.setScale(Math.max(1, shown.scale())).toPlainString());
          }
        }) {
      YAML.writeValue(plain, config);
    } catch (IOException e) {
      throw new IllegalStateException("cannot write " + config.getClass(), e);
    }
    return text.toString();
  }

  private static byte[] write(ObjectMapper mapper, Object config) {
    try {
      return mapper.writeValueAsBytes(config);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("cannot write " + config.getClass(), e);
    }
  }

  /** The bytes of a configuration file that is within the bound, converted to UTF-8. */
  public static byte[] bytesOf(Path file) {
    try {
      return toUtf8(BoundedFile.read(file, MAX_CONFIG_BYTES), file);
    } catch (NoSuchFileException e) {
      throw usage(file + " does not exist: give the path of a YAML file", e);
    } catch (BoundedFile.FileTooLargeException e) {
      throw usage(file + " has more than the " + MAX_CONFIG_BYTES + " bytes that are read", e);
    } catch (IOException e) {
      throw failed(
          file + " cannot be read (" + reason(e) + "): check that it is a file you may read", e);
    }
  }

  /** A file is UTF-8, or UTF-16 with a byte-order mark. */
  private static byte[] toUtf8(byte[] bytes, Path file) throws IOException {
    StringWriter text = new StringWriter();
    try (Reader in = new UnicodeReader(new ByteArrayInputStream(bytes))) {
      in.transferTo(text);
    } catch (CharacterCodingException e) {
      throw notUtf8(file, new String(bytes, StandardCharsets.UTF_8));
    }
    if (text.toString().indexOf(0) >= 0) {
      throw notUtf8(file, text.toString());
    }
    return text.toString().getBytes(StandardCharsets.UTF_8);
  }

  private static UserErrorException notUtf8(Path file, String text) {
    long sound =
        text.lines().takeWhile(line -> line.indexOf(0) < 0 && !line.contains("\uFFFD")).count();
    return usage(
        "%s is not UTF-8 in line %d: give a YAML file, saved as UTF-8".formatted(file, sound + 1));
  }

  @SuppressWarnings("ReferenceEquality")
  private static <T> T parse(ObjectMapper mapper, byte[] bytes, Class<T> type, String source) {
    if (bytes.length > MAX_CONFIG_BYTES) {
      throw usage(
          "%s has %s bytes but at most %s are read"
              .formatted(source, bytes.length, MAX_CONFIG_BYTES));
    }
    String yaml = mapper == YAML ? new String(bytes, StandardCharsets.UTF_8) : null;
    ConfigFaults faults = new ConfigFaults(source, yaml, loaderOptions());
    JavaType wanted = mapper.constructType(type);
    JsonNode tree = null;
    try {
      tree = mapper.readTree(bytes);
      if (type.isRecord() && (tree == null || tree.isMissingNode() || tree.isNull())) {
        throw usage(
            source + " is empty: it takes " + String.join(", ", keys(mapper, wanted).keySet()));
      }
      // Before the values are looked at: a mistyped key would otherwise be reported as a missing
      // one.
      refuseUnknownKeys(mapper, tree, wanted, "", faults, new KeyAdvice(mapper, wanted));
      ReadAs readAs = type.getAnnotation(ReadAs.class);
      if (readAs == null) {
        return mapper.readValue(bytes, type);
      }
      ReadAs.Reading reading = Kinds.create(readAs.value(), Map.of());
      Predicate<JsonNode> complete = yaml == null ? reading::complete : reading::completeYaml;
      if (checked(complete::test, tree, source)) {
        // A plain tree of YAML has lost how texts such as 007 were written.
        JsonNode whole = yaml == null ? tree : YamlTree.read(bytes, source, type);
        boolean unusedChanged = complete.test(whole);
        tree = whole;
        bytes = whole.toString().getBytes(StandardCharsets.UTF_8);
        mapper = JSON;
      }
      T read = mapper.readValue(bytes, type);
      return type.cast(checked(keys -> reading.meant(read, keys), tree, source));
    } catch (IOException e) {
      throw faults.of(e, tree);
    }
  }

  private static <T> T checked(Function<JsonNode, T> reading, JsonNode keys, String source) {
    try {
      return reading.apply(keys);
    } catch (IllegalArgumentException e) {
      throw UserErrorException.inFile(source, String.valueOf(e.getMessage()), e);
    }
  }

  static Map<String, JavaType> keysOf(ObjectMapper mapper, JavaType record) {
    return KEYS.computeIfAbsent(record, type -> keys(mapper, type));
  }

  /** Both mappers name keys alike. */
  private static Map<String, JavaType> keys(ObjectMapper mapper, JavaType type) {
    Map<String, JavaType> known = new TreeMap<>();
    Map<String, RecordComponent> components =
        type.isRecordType() ? Kinds.components(type.getRawClass()) : Map.of();
    if (components.values().stream().anyMatch(ConfigReader::isUnwrapped)) {
      components.forEach((key, component) -> {
        JavaType part = mapper.constructType(component.getGenericType());
        known.putAll(isUnwrapped(component) ? keys(mapper, part) : Map.of(key, part));
      });
      return known;
    }
    // These keys steer the reading, and the record does not keep them.
    JsonIgnoreProperties steering = type.getRawClass().getAnnotation(JsonIgnoreProperties.class);
    if (steering != null && type.getRawClass().isAnnotationPresent(ReadAs.class)) {
      for (String key : steering.value()) {
        known.put(key, mapper.constructType(String.class));
      }
    }
    for (BeanPropertyDefinition property :
        mapper.getDeserializationConfig().introspect(type).findProperties()) {
      known.put(property.getName(), property.getPrimaryType());
      // Parameters stand beside the name of what has them; which of them it has is checked later.
      for (Class<?> kind : Kinds.of(property.getPrimaryType().getRawClass()).values()) {
        known.putAll(keys(mapper, mapper.constructType(kind)));
      }
    }
    return known;
  }

  /** Whether its keys stand beside those of its record. */
  private static boolean isUnwrapped(RecordComponent component) {
    return component.getAccessor().isAnnotationPresent(JsonUnwrapped.class);
  }

  private static void refuseUnknownKeys(
      ObjectMapper mapper,
      JsonNode node,
      JavaType type,
      String parent,
      ConfigFaults faults,
      KeyAdvice advice) {
    if (node != null && node.isArray() && type.isCollectionLikeType()) {
      for (int i = 0; i < node.size(); i++) {
        String item = parent + "[" + i + "]";
        refuseUnknownKeys(mapper, node.get(i), type.getContentType(), item, faults, advice);
      }
    }
    if (node != null && type.isMapLikeType()) {
      for (Map.Entry<String, JsonNode> entry : node.properties()) {
        refuseUnknownKeys(
            mapper,
            entry.getValue(),
            type.getContentType(),
            parent + "." + entry.getKey(),
            faults,
            advice);
      }
    }
    if (node == null || !node.isObject() || !type.isRecordType()) {
      return; // a value of the wrong kind is reported with its key and place by the reading itself
    }
    Map<String, JavaType> known = keysOf(mapper, type);
    String group = parent.isEmpty() ? "" : parent + ".";
    for (Map.Entry<String, JsonNode> entry : node.properties()) {
      String key = group + entry.getKey();
      JavaType valueType = known.get(entry.getKey());
      if (valueType == null) {
        String kind =
            TELLTALES.keySet().stream()
                .filter(telltale -> group.isEmpty() && node.has(telltale))
                .filter(telltale -> !known.containsKey(telltale))
                .findFirst()
                .map(telltale -> "this looks like " + TELLTALES.get(telltale) + " file; ")
                .orElse("");
        throw faults.ofUnknownKey(key, kind + advice.of(entry.getKey(), group, known.keySet()));
      }
      refuseUnknownKeys(mapper, entry.getValue(), valueType, key, faults, advice);
    }
  }

  private static String firstLine(String message) {
    return message == null ? "unreadable" : message.lines().findFirst().orElse("unreadable");
  }

  private static String reason(IOException e) {
    return e instanceof java.nio.file.AccessDeniedException
        ? "permission denied"
        : firstLine(
            e instanceof FileSystemException named && named.getReason() != null
                ? named.getReason()
                : e.getMessage());
  }

  private static LoaderOptions loaderOptions() {
    LoaderOptions options = new LoaderOptions();
    options.setAllowDuplicateKeys(false);
    options.setCodePointLimit(MAX_CONFIG_BYTES);
    options.setMaxAliasesForCollections(MAX_CONFIG_BYTES); // YamlAliases bounds what they repeat
    options.setNestingDepthLimit(MAX_NESTING);
    return options;
  }

  private static YAMLFactory yamlFactory() {
    YAMLFactory factory =
        new YamlDialect(
            YAMLFactory.builder()
                .loaderOptions(loaderOptions())
                .disable(YAMLGenerator.Feature.WRITE_DOC_START_MARKER)
                .enable(YAMLGenerator.Feature.MINIMIZE_QUOTES)
                .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION));
    factory.setStreamReadConstraints(constraints());
    return factory;
  }

  private static JsonFactory jsonFactory() {
    return JsonFactory.builder()
        .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
        .streamReadConstraints(constraints())
        .build();
  }

  private static StreamReadConstraints constraints() {
    return StreamReadConstraints.builder()
        .maxDocumentLength(MAX_CONFIG_BYTES)
        .maxNestingDepth(MAX_NESTING)
        .maxStringLength(MAX_CONFIG_BYTES)
        .maxNumberLength(64)
        .build();
  }

  private static <M extends ObjectMapper, B extends MapperBuilder<M, B>> B configure(B builder) {
    return builder
        .propertyNamingStrategy(PropertyNamingStrategies.KEBAB_CASE)
        .defaultPropertyInclusion(
            JsonInclude.Value.construct(JsonInclude.Include.NON_NULL, JsonInclude.Include.NON_NULL))
        .enable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
        .enable(SerializationFeature.WRITE_ENUMS_USING_TO_STRING)
        .enable(DeserializationFeature.READ_ENUMS_USING_TO_STRING)
        .disable(MapperFeature.ALLOW_COERCION_OF_SCALARS)
        .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
        .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
        .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
        .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
        .withCoercionConfig(
            LogicalType.Textual,
            config -> {
              config.setCoercion(CoercionInputShape.Boolean, CoercionAction.Fail);
              config.setCoercion(CoercionInputShape.Integer, CoercionAction.TryConvert);
            });
  }
}

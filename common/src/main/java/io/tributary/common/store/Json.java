package io.tributary.common.store;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tributary.common.config.ConfigReader;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * Plain JSON, with Jackson's defaults. What people write is read by {@link ConfigReader} instead.
 *
 * <p>Commands name no class of Jackson's, in code or signature: the JVM would load hundreds of them
 * to print a help text.
 */
public final class Json {
  /** Shared by the whole process: never configure it. */
  public static final ObjectMapper MAPPER = new ObjectMapper();

  private Json() {}

  /** Writes a record, a map or a list of them on one line. */
  public static String of(Object result) {
    try {
      return MAPPER.writeValueAsString(result);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("cannot write " + result.getClass() + " as JSON", e);
    }
  }

  /** The same in canonical JSON: keys by name, and none without a value. */
  public static String canonical(Object result) {
    return new String(ConfigReader.toCanonicalJson(result), StandardCharsets.UTF_8);
  }

  /** A record's fields, to which more may be added. */
  public static Map<String, Object> fields(Object result) {
    return MAPPER.convertValue(result, new TypeReference<>() {});
  }
}

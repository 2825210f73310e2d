package io.tributary.common.config;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import java.io.IOException;
import java.math.BigDecimal;

/** Reads a cell of a table as it is written: to YAML, {@code no} and {@code 1.0} are no texts. */
public final class Word extends JsonDeserializer<String> {
  @Override
  public String deserialize(JsonParser parser, DeserializationContext context) throws IOException {
    return parser.currentToken().isScalarValue()
        ? parser.getText()
        : (String) context.handleUnexpectedToken(String.class, parser);
  }

  /** The same word as YAML: in quotes where it would be read as something else. */
  public static String yaml(String word) {
    return word.matches("[\\p{L}\\p{N}_]([\\p{L}\\p{N}_ .-]*[\\p{L}\\p{N}_])?")
            && !word.equalsIgnoreCase("null")
        ? word
        : "'" + word.replace("'", "''") + "'";
  }

  /** A number without an exponent or zeros at its end. */
  public static String of(double number) {
    return new BigDecimal(Float.toString((float) number)).stripTrailingZeros().toPlainString();
  }
}

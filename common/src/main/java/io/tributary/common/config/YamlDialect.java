package io.tributary.common.config;

import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.IOContext;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactoryBuilder;
import com.fasterxml.jackson.dataformat.yaml.YAMLParser;
import java.io.IOException;
import java.util.Iterator;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.events.Event;
import org.yaml.snakeyaml.events.ScalarEvent;

/**
 * YAML as people mean it: aliases are resolved, {@code 010} is ten, {@code 1:30.5} is no number,
 * and {@code NULL} in a list is that word. Only parsers of byte arrays speak it.
 */
final class YamlDialect extends YAMLFactory {
  private static final long serialVersionUID = 1L;
  private static final Pattern LEADING_ZERO = Pattern.compile("[-+]?0[0-9_]+");

  YamlDialect(YAMLFactoryBuilder builder) {
    super(builder);
  }

  @Override
  protected YAMLParser _createParser(byte[] bytes, int offset, int length, IOContext context)
      throws IOException {
    return new YAMLParser(
        context,
        _parserFeatures,
        _yamlParserFeatures,
        _loaderOptions,
        _objectCodec,
        _createReader(bytes, offset, length, null, context)) {
      private Iterator<Event> events;

      @Override
      protected Event getEvent() {
        if (events == null) {
          events = YamlAliases.resolved(_yamlParser).iterator();
        }
        return events.hasNext() ? events.next() : null;
      }

      @Override
      protected JsonToken _decodeScalar(ScalarEvent scalar) throws IOException {
        JsonToken token = super._decodeScalar(scalar);
        String text = scalar.getValue();
        boolean implicit = scalar.isPlain() && scalar.getTag() == null;
        if ((implicit || token == JsonToken.VALUE_NUMBER_INT)
            && LEADING_ZERO.matcher(text).matches()) {
          String decimal = text.replace("_", "").replaceFirst("0*(?=[0-9])", "");
          JsonToken number = _decodeNumberScalar(decimal, decimal.length());
          _cleanedTextValue = decimal; // the text stays as written, for keys that take a text
          return number;
        }
        boolean word =
            (token == JsonToken.VALUE_NUMBER_FLOAT && text.contains(":"))
                || (token == JsonToken.VALUE_NULL
                    && _parsingContext.inArray()
                    && text.matches("NULL|Null"));
        return word ? JsonToken.VALUE_STRING : token;
      }
    };
  }
}

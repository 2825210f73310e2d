package io.tributary.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.SiteConfig;
import io.tributary.client.config.SitePolicy;
import io.tributary.common.config.ConfigReader;
import io.tributary.coordinator.CoordinatorConfig;
import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The references of the site's and the coordinator's file agree with the records that read them.
 */
class FileReferencesTest {
  static Stream<Arguments> references() {
    return Stream.of(
        Arguments.of("reference/site-file.md", SiteConfig.class),
        Arguments.of("reference/coordinator-file.md", CoordinatorConfig.class));
  }

  @ParameterizedTest
  @MethodSource("references")
  void everyKeyHasARowAndEveryRowAKey(String page, Class<?> type) throws IOException {
    List<String> rows = new ArrayList<>(Manual.firstColumn(page, "key"));
    if (type == SiteConfig.class) { // it links to the coordinator's rows for these groups
      Manual.firstColumn("reference/coordinator-file.md", "key").stream()
          .filter(key -> key.matches("admin\\.(https|sign-on)\\..*"))
          .forEach(rows::add);
    }
    List<String> keys = keys("", type).toList();
    assertThat(keys).as("keys without a row").filteredOn(key -> !rows.contains(key)).isEmpty();
    assertThat(rows).doesNotHaveDuplicates().isSubsetOf(keys);
  }

  @ParameterizedTest
  @MethodSource("references")
  void statingADocumentedNumberChangesNothing(String page, Class<?> type) throws IOException {
    String text = Files.readString(Manual.DOCS.resolve(page));
    String example = Manual.matches("(?s)```yaml\n(.*?)```", text).get(0);
    List<String> rows = Manual.matches("(?m)^\\| `([a-z]+\\.[a-z-]+` \\| \\d+) \\|", text);
    assertThat(rows).hasSizeGreaterThan(3);
    for (String row : rows) {
      String stated = row.replaceFirst("(.*)\\.(.*)` \\| (.*)", "$1: {$2: $3}");
      assertThat(read(example + stated, type)).as(stated).isEqualTo(read(example, type));
    }
  }

  @Test
  void theDocumentedSizesOfModelsAreThoseOfASiteWithoutAPolicy() throws IOException {
    assertThat(Files.readString(Manual.DOCS.resolve("reference/site-file.md")))
        .contains(
            "| `policy.max-model-bytes` | " + (SitePolicy.DEFAULT.maxModelBytes() >> 30) + " GiB",
            "| `policy.max-base-bytes` | " + (SitePolicy.DEFAULT.maxBaseBytes() >> 30) + " GiB");
  }

  private static Object read(String yaml, Class<?> type) {
    return ConfigReader.readYamlText(yaml.getBytes(StandardCharsets.UTF_8), type, "the example");
  }

  private static Stream<String> keys(String path, Type type) {
    if (type == SiteConfig.Dataset.class) { // its groups have the keys that the site's own have
      return Stream.of(SiteConfig.Dataset.class.getRecordComponents())
          .map(part -> path.substring(1) + (part.getName().equals("data") ? "" : "." + key(part)));
    }
    if (type instanceof ParameterizedType collection) {
      Type[] arguments = collection.getActualTypeArguments();
      if (arguments[arguments.length - 1] instanceof Class<?> element && element.isRecord()) {
        return keys(collection.getRawType().equals(Map.class) ? path + ".NAME" : path, element);
      }
    }
    if (type instanceof Class<?> group && group.isRecord()) {
      return Stream.of(group.getRecordComponents())
          .flatMap(part -> keys(path + "." + key(part), part.getGenericType()));
    }
    return Stream.of(path.substring(1));
  }

  private static String key(RecordComponent component) {
    return component.getName().replaceAll("(?=[A-Z])", "-").toLowerCase(Locale.ROOT);
  }
}

package io.tributary.common.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.Yaml;

class YamlDialectTest {
  record Entry(String name, Long seed, Double rate, Boolean quiet, List<String> words) {}

  record Entries(List<Entry> entries) {}

  private static <T> T read(String yaml, Class<T> type) {
    return ConfigReader.readYamlText(yaml.getBytes(StandardCharsets.UTF_8), type, "it");
  }

  @Property(seed = "57")
  void shouldReadLeadingZerosAsDecimalOrAsText(@ForAll long number, @ForAll boolean plus) {
    String written =
        (number < 0 ? "-00" : plus ? "+0" : "0") + Long.toString(number).replace("-", "");
    assertThat(read("{name: %s, seed: %1$s, rate: %1$s}".formatted(written), Entry.class))
        .isEqualTo(new Entry(written, number, (double) number, null, null));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "No",
        "Yes",
        "off",
        "TRUE",
        "1.10",
        "010",
        "08",
        "0x1F",
        "1e3",
        "1_0",
        "1:30",
        "1:30.5",
        "2020-01-02"
      })
  void shouldKeepNamesAsWrittenAlsoThroughTreesAndWriting(String name) {
    String yaml = "{name: %s, quiet: yes, words: [%1$s, NULL]}".formatted(name);
    Entry meant = new Entry(name, null, null, true, List.of(name, "NULL"));
    assertThat(read(yaml, Entry.class)).isEqualTo(meant);
    JsonNode tree = YamlTree.read(yaml.getBytes(StandardCharsets.UTF_8), "it", Entry.class);
    assertThat(read(ConfigReader.toYaml(tree), Entry.class)).isEqualTo(meant);
  }

  @Test
  void shouldResolveAliasesAndMergeKeysAsSnakeYamlDoes() {
    String yaml =
        """
        entries:
          - &a {name: &n first, seed: 1, words: &w [x, *n]}
          - &b {seed: 2, rate: 0.5, words: *w}
          - &c {name: own, <<: [*b, *a]}
          - {<<: *c, seed: 3}
          - *a
        """;
    Object theirs = new Yaml().load(yaml);
    assertThat(read(yaml, Entries.class))
        .isEqualTo(
            ConfigReader.readJson(ConfigReader.toCanonicalJson(theirs), Entries.class, "it"));
  }

  @Test
  void shouldBoundWhatAliasesRepeatAndHowDeep() {
    assertThatThrownBy(() -> read(chain(9), JsonNode.class))
        .hasMessageContaining("1048576 characters");
    assertThatThrownBy(() -> read(chain(1), JsonNode.class)).hasMessageContaining("32 levels");
    assertThatThrownBy(() -> read("[".repeat(100_000), JsonNode.class))
        .hasMessageContaining("32 levels");
  }

  private static String chain(int width) {
    return IntStream.range(0, 99)
        .mapToObj(i -> "- &a" + (i + 1) + " " + Collections.nCopies(width, "*a" + i))
        .collect(Collectors.joining("\n", "- &a0 x\n", ""));
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void shouldReadWhatAByteOrderMarkSays(String encoding, @TempDir Path directory)
      throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("a.yaml"),
            "\ufeffname: März €\r\n---\r\n",
            Charset.forName(encoding));
    assertThat(ConfigReader.readYaml(file, Entry.class).name()).isEqualTo("März €");
  }

  @ParameterizedTest
  @CsvSource({"windows-1252, 2", "UTF-16LE, 1"})
  void shouldNameTheLineThatIsNotUtf8(String encoding, int line, @TempDir Path directory)
      throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("a.yaml"), "# a\r\nname: März\r\n", Charset.forName(encoding));
    assertThatThrownBy(() -> ConfigReader.readYaml(file, Entry.class))
        .hasMessageContaining(file + " is not UTF-8 in line " + line);
  }

  @Test
  void shouldNameWhatPastingBringsAlong() {
    assertThatThrownBy(() -> read("```yaml\nname: a\n```", Entry.class))
        .hasMessageContaining("Markdown");
    assertThatThrownBy(() -> read("name:\u00a0a\nseed: 1", Entry.class))
        .hasMessageContaining("line 1 has a no-break space");
  }
}

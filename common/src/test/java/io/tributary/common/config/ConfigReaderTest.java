package io.tributary.common.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigReaderTest {
  record Inner(Integer port, String host) {}

  record Outer(Integer retries, Boolean quiet, Inner listen) {}

  @TempDir Path directory;

  private Outer read(String yaml) throws IOException {
    Path file = directory.resolve("c.yaml");
    Files.writeString(file, yaml);
    return ConfigReader.readYaml(file, Outer.class);
  }

  @Test
  void readsNestedKeys() throws IOException {
    assertThat(read("retries: 3\nlisten: {port: 1, host: a}"))
        .isEqualTo(new Outer(3, null, new Inner(1, "a")));
  }

  @Test
  void aMissingFileIsNamed() {
    assertThatThrownBy(() -> ConfigReader.readYaml(directory.resolve("none.yaml"), Outer.class))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("none.yaml does not exist");
  }

  @Test
  void aDirectoryInPlaceOfAFileIsAnErrorNotATrace() {
    assertThatThrownBy(() -> ConfigReader.readYaml(directory, Outer.class))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("cannot be read");
  }

  @Test
  @org.junit.jupiter.api.Tag("slow")
  void aDeviceThatNeverEndsIsNotRead() {
    Path endless = Path.of("/dev/zero");
    assumeThat(endless).exists();
    assertThatThrownBy(() -> ConfigReader.readYaml(endless, Outer.class))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("/dev/zero cannot be read (it is not a regular file)");
  }

  @Test
  void anUnknownKeyGetsASuggestionWithItsWholePath() {
    assertThatThrownBy(() -> read("listen: {prot: 1}"))
        .hasMessageContaining("unknown key listen.prot: did you mean listen.port?");
  }

  @Test
  void aDuplicateKeyIsRefused() {
    assertThatThrownBy(() -> read("retries: 1\nretries: 2"))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("retries");
  }

  @Test
  void textIsNotSilentlyANumberNorANumberABoolean() {
    assertThatThrownBy(() -> read("retries: \"3\"")).hasMessageContaining("a whole number");
    assertThatThrownBy(() -> read("quiet: 1")).hasMessageContaining("true or false");
  }

  @Test
  void brokenSyntaxNamesLineAndColumn() {
    assertThatThrownBy(() -> read("retries: [1"))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("line");
  }

  /** What people get wrong, and what they are told: the line, what was expected, and a mark. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          retries 3                     | 1,1 a colon and a space are missing behind the key
          retries:3                     | 1,1 a colon and a space are missing behind the key
          retries: 1.5                  | 1,10 retries is 1.5 but must be a whole number
          retries: 3.                   | 1,10 retries is 3.0 but must be a whole number
          retries: 1,000                | 1,10 retries is the text "1,000" but must be a whole number
          retries: [1]                  | 1,10 retries is a list but must be a whole number
          retries: 99999999999          | 1,10 retries is 99999999999, which is too large
          quiet: maybe                  | 1,8 quiet is the text "maybe" but must be true or false
          listen: {host: [a]}           | 1,16 listen.host is a list but must be a text: put it in quotes
          listen: {host: *a}            | 1,16 the alias *a has no anchor &a
          listen: &a {host: *a}         | 1,19 the alias *a has no anchor &a that ends above it
          listen: {<<: 1}               | 1,10 the merge key << takes a group of keys
          listen: {host: !ENV a}        | 1,16 !ENV is a YAML tag
          listen: a                     | 1,9 listen is the text "a" but must be a group of keys
          listen: {port:1}              | 1,10 unknown key listen.port:1: write a space behind the colon
          listen: {prot: 1}             | 1,10 unknown key listen.prot: did you mean listen.port?
          listen: {port: 1 host: a}     | 1,22 a comma or a closing bracket is missing
          listen: {port: 1              | 1,9 the bracket that is opened here is never closed
          listen: {host: 'a             | 1,16 the quote that is opened here is never closed
          listen: {host: @a}            | 1,16 this sign has another meaning in YAML
          listen:;  port 1;  host: a    | 2,3 a colon and a space are missing behind the key
          listen:;  port: 1;   host: a  | 3,4 this is indented more than the key above
          listen:;  port: 1; host: a    | 3,2 this is not in line with the keys above
          listen:;→port: 1              | 2,1 there is a tab: use spaces
          listen: {host: a: b}          | 1,17 a comma or a closing bracket is missing
          retries: 1: 2                 | 1,11 there is a second colon
          retries: 1;retries: 2         | 2,8 retries is set twice: leave one out
          """)
  void saysWhatIsWrongAndMarksTheLine(String yaml, String expected) {
    String text = yaml.replace(';', '\n').replace('→', '\t');
    text += yaml.startsWith("quiet") ? "" : "\nquiet: true";
    String[] parts = expected.split("[, ]", 3);
    int line = Integer.parseInt(parts[0]);
    String shown = text.lines().toList().get(line - 1).replace('\t', ' ');
    for (String saved : new String[] {text, text.replace("\n", "\r\n")}) {
      assertThatThrownBy(() -> read(saved))
          .isInstanceOf(UserErrorException.class)
          .hasMessageContaining("c.yaml line " + line + ": " + parts[2])
          .hasMessageContaining(
              "\n  "
                  + line
                  + " | "
                  + shown
                  + "\n    | "
                  + " ".repeat(Integer.parseInt(parts[1]) - 1)
                  + "^");
    }
  }

  @Test
  void nothingThatAStrangerSentReachesTheMessageAsItWas() {
    for (String json :
        new String[] {
          "{\"retries\": \"\\u001b[31m\\u202e\\u2028\"}",
          "{\"\\u001b[31m\\u202e\\u2028\": 1}",
          "{\"\\u009b\": 1, \"\\u009b\": 2}",
          "{\"retries\": \u202e\u001b}",
          "\u0000"
        }) {
      assertThatThrownBy(() ->
              ConfigReader.readJson(
                  json.getBytes(StandardCharsets.UTF_8), Outer.class, "the offered job"))
          .isInstanceOf(UserErrorException.class)
          .satisfies(e -> assertThat(e.getMessage()).matches("the offered job[ -~]+"));
    }
  }

  @Test
  void anEmptyFileSaysSo() {
    assertThatThrownBy(() -> read("")).isInstanceOf(UserErrorException.class);
    assertThatThrownBy(() -> read("# only a comment")).isInstanceOf(UserErrorException.class);
  }

  @Test
  void aliasBombsAndOversizedFilesAreRefused() {
    assertThatThrownBy(() -> read("a: &a [1,1]\nb: &b [*a,*a]\nc: [*b,*b]"))
        .isInstanceOf(UserErrorException.class);
    assertThatThrownBy(() -> read("#".repeat(ConfigReader.MAX_CONFIG_BYTES + 1)))
        .hasMessageContaining("has more than the 491520 bytes that are read");
  }

  @Test
  void aFileOfTwoEncodingsIsRefused() throws IOException {
    Path file = directory.resolve("latin.yaml");
    Files.write(file, new byte[] {'#', (byte) 0xe9, (byte) 0xc3, (byte) 0xa9, '\n'});
    assertThatThrownBy(() -> ConfigReader.readYaml(file, Outer.class))
        .hasMessageContaining("is not UTF-8 in line 1");
  }

  @Test
  void aYamlTagCannotNameAClass() {
    assertThatThrownBy(() -> read("listen: !!javax.script.ScriptEngineManager [1]"))
        .isInstanceOf(UserErrorException.class);
  }

  @Property(tries = 300)
  void noBytesMakeTheReaderThrowAnythingElse(@ForAll byte[] bytes) {
    try {
      ConfigReader.readJson(bytes, Outer.class, "fuzz");
    } catch (UserErrorException expected) {
      assertThat(expected.getMessage()).startsWith("fuzz").doesNotContain("Stream", "java");
    }
  }

  @Property(tries = 300)
  @Tag("slow")
  void noTextMakesTheYamlReaderThrowAnythingElse(@ForAll String text) throws IOException {
    Path file = Files.createTempFile("config", ".yaml");
    try {
      Files.write(file, text.getBytes(StandardCharsets.UTF_8));
      ConfigReader.readYaml(file, Outer.class);
    } catch (UserErrorException expected) {
      assertThat(expected.getMessage()).isNotBlank();
    } finally {
      Files.delete(file);
    }
  }
}

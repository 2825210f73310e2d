package io.tributary.client.data.site;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.tables.Table;
import io.tributary.common.config.ConfigReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
class EncodingsTest {
  private final Path directory;

  EncodingsTest(@TempDir Path directory) {
    this.directory = directory;
  }

  private DataSource source(String name, byte[] bytes, String keys) throws IOException {
    Path file = Files.write(directory.resolve(name), bytes);
    return ConfigReader.readYamlText(
        "{path: '%s', %s}".formatted(file, keys).getBytes(UTF_8), DataSource.class, "data");
  }

  private List<String> column(byte[] bytes, String keys) throws IOException {
    Table table = Table.read(source("a.csv", bytes, keys), DataLimits.standard());
    return IntStream.range(0, table.rows()).mapToObj(table.texts(1)).toList();
  }

  private static SiteTexts readPrivately(DataSource source) {
    return (SiteTexts) SiteData.readWithBlanks(source, null, DataLimits.standard(), null);
  }

  private static List<String> texts(SiteTexts data) {
    return IntStream.range(0, data.texts().textCount())
        .mapToObj(at -> data.texts().annotated(at).text())
        .toList();
  }

  @ParameterizedTest
  @CsvSource({
    "windows-1250, Gdańsk, Łódź, 2",
    "windows-1250, dětské, oční, 2",
    "iso-8859-2, Brno, Plzeň, 3",
    "windows-1252, Bonn, Köln, 3",
    "windows-1251, здоров, болен, 2",
    "utf-16le, Bonn, Ulm, 1"
  })
  void aTableIsRefusedUntilItsEncodingIsSet(String encoding, String first, String second, int line)
      throws IOException {
    byte[] bytes = "x,y\n1,%s\n2,%s\n".formatted(first, second).getBytes(Charset.forName(encoding));

    assertThatThrownBy(() -> column(bytes, ""))
        .hasMessageContainingAll(
            "a.csv is not UTF-8 in line " + line + ":", "data.encoding", "--encoding");
    assertThat(column(bytes, "encoding: " + encoding)).containsExactly(first, second);
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
  void aByteOrderMarkDecides(String encoding) throws IOException {
    byte[] bytes = "\uFEFFx,y\n1,Łódź\n2,👍🏿\n".getBytes(Charset.forName(encoding));

    assertThat(column(bytes, "")).containsExactly("Łódź", "👍🏿");
    assertThat(column(bytes, "encoding: windows-1252")).containsExactly("Łódź", "👍🏿");
  }

  @ParameterizedTest
  @ValueSource(strings = {"\n", "\r\n", "\r"})
  void theLineIsRightFarIntoAFile(String end) {
    byte[] sound = ("x,y" + end + ("1,語😀" + end).repeat(30_000)).getBytes(UTF_8);
    byte[] wrong = ("2,Köln" + end + "3,a" + end).getBytes(ISO_8859_1);
    byte[] bytes = ByteBuffer.allocate(sound.length + wrong.length).put(sound).put(wrong).array();

    assertThatThrownBy(() -> column(bytes, "")).hasMessageContaining("in line 30002:");
  }

  @ParameterizedTest
  @ValueSource(strings = {"61c3", "e282", "6162ff63", "eda080", "c080", "f5808080"})
  void truncatedOverlongAndSurrogateSequencesAreNoText(String hex) throws IOException {
    DataSource source = source("a.txt", HexFormat.of().parseHex("610a" + hex), "");

    assertThatThrownBy(() -> SiteData.read(source, null))
        .hasMessageContainingAll("a.txt", "is not UTF-8 in line 2:");
  }

  @Test
  void everyCodePointIsText() throws IOException {
    int[] codes =
        IntStream.rangeClosed(1, Character.MAX_CODE_POINT)
            .filter(code -> Character.getType(code) != Character.SURROGATE)
            .toArray();
    byte[] bytes = new String(codes, 0, codes.length).getBytes(UTF_8);

    assertThat(((SiteTexts) SiteData.read(source("a.txt", bytes, ""), null)).texts().bytes())
        .isEqualTo(bytes);
  }

  @Test
  void aFileBeyondTheBoundIsRefused() throws IOException {
    DataSource source = source("a.csv", "x,y\n1,a\n2,b\n".getBytes(UTF_8), "");

    assertThatThrownBy(() -> Table.read(source, DataLimits.builder().maxFileBytes(11).build()))
        .hasMessageContaining("more than the 11 bytes");
  }

  @Test
  void aStoredSiteFileThatSaysAutoReadsUtf8() throws IOException {
    assertThat(column("x,y\n1,Łódź\n".getBytes(UTF_8), "encoding: auto")).containsExactly("Łódź");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          a.csv   | text: t, label: y | t,y~a,n~b,Köln~c,n~
          a.jsonl | text: t, label: y | {'t':'a','y':'n'}~{'t':'b','y':'Köln'}~{'t':'c','y':'n'}
          a.json  | text: t, label: y | [{'t':'a','y':'n'},{'t':'b','y':'Köln'},{'t':'c','y':'n'}]
          a.conll | format: conll     | a B-PER~~b B-Köln~~c O~
          """)
  void underPrivacyARecordInAnotherEncodingIsBlank(String name, String keys, String lines)
      throws IOException {
    byte[] bytes = lines.replace('~', '\n').replace('\'', '"').getBytes(ISO_8859_1);
    SiteTexts data = readPrivately(source(name, bytes, keys));

    assertThat(texts(data)).containsExactly("a", "c");
    assertThat(data.records().count()).isEqualTo(3);
  }

  @Test
  void underPrivacyHalfACharacterOfUtf16LeavesTheNextRecordAlone() throws IOException {
    String text = "\uFEFFy,t\nn,a\nn,b\uD83D\nn,c\n";
    ByteBuffer bytes = ByteBuffer.allocate(2 * text.length());
    bytes.asCharBuffer().put(text);
    SiteTexts data = readPrivately(source("a.csv", bytes.array(), "text: t, label: y"));

    assertThat(texts(data)).containsExactly("a", "c");
    assertThat(data.records().count()).isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(strings = {"windows-1252", "UTF-16LE"})
  void underPrivacyAHeaderInAnotherEncodingIsRefused(String encoding) throws IOException {
    DataSource source =
        source("a.csv", "x,Größe\n1,2\n3,4\n".getBytes(Charset.forName(encoding)), "");

    assertThatThrownBy(() -> readPrivately(source)).hasMessageContaining("is not UTF-8 in line 1:");
  }
}

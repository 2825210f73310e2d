package io.tributary.client.data.texts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.common.config.Kinds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TextCorpusTest {
  @TempDir Path directory;

  private DataSource write(String name, String content) throws IOException {
    return DataSource.of(Files.writeString(directory.resolve(name), content).toString());
  }

  private static void assertReadAs(DataSource deployed, TextDataset simulated) {
    assertThat(simulated.store().digest())
        .isEqualTo(DataReader.read(deployed, DataLimits.standard()).sound().store().digest());
  }

  @Test
  void aPartHasTheRecordsOfASiteThatJoinsWithIt() throws IOException {
    DataSource north = write("north.csv", "text,label\nGrüße,a\n,b\n\"two\nlines\",b\n");
    DataSource south = write("south.txt", "One paragraph.\n\nAnother.");
    Map<String, TextDataset> parts = new TextCorpus(DataSource.of(directory.toString())).read(null);
    assertReadAs(TextColumns.detect(north).orElseThrow(), parts.get("north"));
    assertReadAs(south, parts.get("south"));
  }

  @Test
  void aSiteColumnAndSerializingKeepEmptyTextsAndPersons() throws IOException {
    UnaryOperator<DataSource> byPerson =
        source -> Kinds.with(Kinds.with(source, "text", List.of("text")), "person", "who");
    DataSource all =
        byPerson.apply(
            write("all.csv", "text,who,at\n,di,s\none,al,n\n,bo,n\ntwo,cy,s\nthree,al,n\n"));
    DataSource north = byPerson.apply(write("n.csv", "text,who\none,al\n,bo\nthree,al\n"));
    TextDataset split = new TextCorpus(all).read("at").get("n");
    assertReadAs(north, split);
    assertReadAs(north, TextDatasets.deserialize(TextDatasets.serialize(split)));
  }

  @Test
  void aRowWithoutASiteIsNamed() throws IOException {
    TextCorpus corpus =
        new TextCorpus(
            write("all.jsonl", "{\"text\": \"a\", \"at\": 1}\n{\"text\": \"b\", \"at\": null}"));
    assertThatThrownBy(() -> corpus.read("at")).hasMessageContainingAll("line 2", "no site in at");
  }

  @Test
  void twoFilesOfOneSiteAreRefused() throws IOException {
    write("north.csv", "text\none");
    write("north.txt", "two");
    assertThatThrownBy(() -> new TextCorpus(DataSource.of(directory.toString())).read(null))
        .hasMessageContaining("two files or folders for the site north");
  }
}

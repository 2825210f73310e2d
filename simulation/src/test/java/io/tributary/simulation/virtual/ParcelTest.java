package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.texts.TextCorpus;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ParcelTest {
  @TempDir Path directory;

  @Test
  void textsArriveAtANodeWithTheirContentAndTheirWayOfDealing() throws IOException {
    Files.writeString(directory.resolve("north.txt"), "One text.");
    Files.writeString(directory.resolve("south.txt"), "Another, which is longer.");
    var parts = new TextCorpus(DataSource.of(directory.toString())).read(null);
    for (SimulatedData sent :
        List.of(
            new TextRecords(parts, false),
            new TextRecords(parts, true),
            new SimulatedData.Texts(
                List.of(SourceText.of("b", "To be"), SourceText.of("a", "or"))))) {
      List<SourceText> files = new ArrayList<>();
      Parcel parcel = Json.MAPPER.readValue(Json.of(sent.pack(files)), Parcel.class);
      SimulatedData arrived =
          parcel.unpack(
              files.stream().map(SourceText::name).toList(),
              files.stream().map(SourceText::bytes).iterator()::next,
              directory,
              directory);
      assertThat(arrived).hasSameClassAs(sent);
      assertThat(arrived.digest()).isEqualTo(sent.digest());
      assertThat(arrived.dealsByTargets()).isEqualTo(sent.dealsByTargets());
    }
  }
}

package io.tributary.training.hub;

import static io.tributary.training.hub.MockHub.status;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HubCacheTest extends HubFixture {
  @Test
  void theCacheHasPythonsLayout() throws IOException {
    Path snapshot = fetch().directory();
    assertThat(snapshot).isEqualTo(folder().resolve("snapshots/" + server.commit));
    assertThat(Files.readString(folder().resolve("refs/main"))).isEqualTo(server.commit);
    assertThat(Files.readSymbolicLink(snapshot.resolve("config.json")))
        .hasToString("../../blobs/9e26dfeeb6e641a33dae4961196235bdb965b21b");
    assertThat(folder().resolve(".no_exist/" + server.commit + "/vocab.txt")).isEmptyFile();
  }

  @Test
  void aCachedCommitNeedsNoRequest() {
    Snapshot first = fetch();
    server.reset();
    List<Path> shown = new ArrayList<>();
    assertThat(hub().fetch(MockHub.NAME, first.commit(), QUIET, shown::add)).isEqualTo(first);
    assertThat(shown).containsExactly(first.directory());
    assertThat(server.requests).isEmpty();
  }

  @Test
  void aPartialSnapshotWithoutLinksIsOnlyCompleted() throws IOException {
    Path snapshot = Files.createDirectories(folder().resolve("snapshots/" + server.commit));
    Files.writeString(snapshot.resolve("config.json"), "{}");
    Files.write(snapshot.resolve("model.safetensors"), server.weights);
    assertWhole(hub().fetch(MockHub.NAME, server.commit, QUIET));
    assertThat(server.requests)
        .extracting(MockHub.Request::line)
        .filteredOn(line -> line.contains("GET"))
        .isNotEmpty()
        .allMatch(line -> line.contains("1_Pooling"));
  }

  @Test
  void aHistoryIsFetchedForWeightsThatPythonHasCached() throws IOException {
    server.put("tributary_history.json", "{}");
    Path history = fetch().directory().resolve("tributary_history.json");
    Files.delete(history);
    assertWhole(hub().fetch(MockHub.NAME, server.commit, QUIET));
    assertThat(history).hasContent("{}");
  }

  @Test
  void aMovedBranchReusesUnchangedBlobs() {
    fetch();
    server.reset();
    server.commit = "b".repeat(40);
    assertThat(fetch().commit()).isEqualTo(server.commit);
    assertThat(server.sent(".*GET.*", "Host")).isEmpty();
  }

  @Test
  void aDeletedBlobIsFetchedAgain() throws IOException {
    Files.delete(fetch().directory().resolve("model.safetensors").toRealPath());
    assertWhole(fetch());
  }

  @ParameterizedTest
  @ValueSource(ints = {401, 429, 503})
  void theCacheAnswersAtOnceForAHubThatWillNot(int status) {
    Snapshot first = fetch();
    server.always(".*", status(status));
    assertThat(fetch()).isEqualTo(first);
    assertThat(waitedSeconds).isEmpty();
  }

  @Test
  void theCacheAnswersWithoutAConnection() {
    Snapshot first = fetch();
    server.always(".*", HttpExchange::close);
    assertThat(fetch()).isEqualTo(first);
  }

  @ParameterizedTest
  @ValueSource(strings = {"1", "ON", "yes", "True"})
  void offlineOnlyTheCacheAnswers(String value) {
    Snapshot first = fetch();
    server.reset();
    environment.put("HF_HUB_OFFLINE", value);
    assertThat(fetch()).isEqualTo(first);
    assertThatThrownBy(() -> hub().fetch("acme/other", null, QUIET))
        .hasMessageContaining("HF_HUB_OFFLINE");
    assertThat(server.requests).isEmpty();
  }

  @Test
  void anAdapterIsFetchedAndThenServesOffline() {
    server.files.clear();
    server.put("adapter_config.json", "{}");
    server.put("base_config.json", "{}");
    server.files.put("adapter_model.safetensors", server.weights);
    Snapshot snapshot = fetch();
    assertThat(snapshot.directory().resolve("adapter_model.safetensors"))
        .hasBinaryContent(server.weights);
    assertThat(snapshot.directory().resolve("base_config.json")).exists();
    environment.put("HF_HUB_OFFLINE", "1");
    assertThat(fetch()).isEqualTo(snapshot);
  }
}

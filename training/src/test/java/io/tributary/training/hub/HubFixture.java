package io.tributary.training.hub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** An empty cache, a {@link MockHub}, and a client whose waits are recorded and take no time. */
abstract class HubFixture {
  static final Hub.Progress QUIET = (file, done, total) -> {};

  @TempDir Path home;
  MockHub server;
  final Map<String, String> environment = new HashMap<>();
  final List<Long> waitedSeconds = new ArrayList<>();

  @BeforeEach
  void start() throws IOException {
    server = new MockHub();
    environment.put("HF_HOME", home.toString());
    environment.put("HF_ENDPOINT", server.endpoint() + "/");
  }

  @AfterEach
  void stop() {
    server.close();
  }

  Hub hub() {
    return Hub.of(environment, time -> waitedSeconds.add(time.toSeconds()));
  }

  Snapshot fetch() {
    return hub().fetch(MockHub.NAME, null, QUIET);
  }

  Path folder() {
    return home.resolve("hub/models--acme--tiny");
  }

  void assertWhole(Snapshot snapshot) throws IOException {
    assertThat(Files.readAllBytes(snapshot.directory().resolve("model.safetensors")))
        .isEqualTo(server.weights);
  }

  void assertRefused(String... words) {
    assertThatThrownBy(this::fetch)
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining(MockHub.NAME)
        .hasMessageContainingAll(words);
    assertThat(folder().resolve("refs/main")).doesNotExist();
    assertThat(folder().resolve("blobs/" + Sha256.hex(server.weights))).doesNotExist();
  }

  List<Path> unfinished() throws IOException {
    try (Stream<Path> all = Files.walk(home)) {
      return all.filter(file -> file.toString().matches(".*\\.(incomplete|tmp)")).toList();
    }
  }
}

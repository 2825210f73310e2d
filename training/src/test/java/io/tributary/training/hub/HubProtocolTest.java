package io.tributary.training.hub;

import static io.tributary.training.hub.MockHub.reply;
import static io.tributary.training.hub.MockHub.status;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.store.Json;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HubProtocolTest extends HubFixture {
  @Test
  void redirectsLeadToTheModelsFilesAndNoOthers() throws IOException {
    Snapshot snapshot = fetch();
    assertWhole(snapshot);
    assertThat(snapshot.directory().toFile().list())
        .containsOnly("config.json", "1_Pooling", "model.safetensors");
    assertThat(server.sent(".*", "Accept-Encoding")).containsOnly("identity");
    assertThat(server.requests)
        .extracting(MockHub.Request::line)
        .filteredOn(line -> line.contains("/main/"))
        .containsExactly("hub HEAD /acme/tiny/resolve/main/config.json");
  }

  @Test
  void aRenamedModelIsFollowed() throws IOException {
    assertWhole(hub().fetch("tiny", null, QUIET));
  }

  @Test
  void aRevisionWithSlashesIsOneSegmentOfTheAddress() {
    hub().fetch(MockHub.NAME, "refs/pr/1", QUIET);
    assertThat(server.requests.get(0).line()).contains("/refs%2Fpr%2F1/");
  }

  @Test
  void theTokenGoesToTheHubAlone() {
    environment.put("HF_TOKEN", "secret");
    fetch();
    assertThat(server.sent("hub.*", "Authorization")).containsOnly("Bearer secret");
    assertThat(server.sent("cdn.*", "Authorization")).containsOnly("none");
  }

  @Test
  void aPlainMirrorIsEnough() throws IOException {
    byte[] info = Json.MAPPER.writeValueAsBytes(Map.of("sha", server.commit));
    server.always(".*/api/models/acme/tiny/revision/main", reply(200, info));
    server.always(".*", server::mirror);
    assertWhole(fetch());
    assertThat(fetch().commit()).isEqualTo(server.commit);
  }

  @ParameterizedTest
  @CsvSource({
    "401, '', no such model",
    "403, '', no such model",
    "404, RepoNotFound, no such model",
    "401, GatedRepo, is gated",
    "403, GatedRepo, Accept its terms",
    "404, RevisionNotFound, no revision main",
    "404, EntryNotFound, no config.json",
    "404, '', no config.json",
    "503, '', HTTP 503",
    "429, '', throttles",
    "200, '', no hash"
  })
  void aRefusalIsExplainedAndWritesNothing(int status, String code, String words) {
    server.always(".*", status(status, "X-Error-Code", code));
    assertRefused(words);
    assertThat(home).isEmptyDirectory();
  }

  @Test
  void aBusyHubIsWaitedForAsLongAsItAsks() throws IOException {
    server.on(".*", 1, status(429, "RateLimit", "\"resolvers\";r=0;t=55", "Retry-After", "9"));
    server.on(".*", 1, status(502));
    server.on("hub GET.*", 1, status(429, "Retry-After", "7"));
    assertWhole(fetch());
    assertThat(waitedSeconds).containsExactly(55L, 1L, 7L);
  }

  @Test
  void aThrottleBeyondTheCallersPatienceFailsAtOnce() {
    server.always(".*", status(429, "Retry-After", "55"));
    assertThatThrownBy(
            () -> hub().waitingAtMost(Duration.ofSeconds(10)).fetch(MockHub.NAME, null, QUIET))
        .hasMessageContaining("again in 55 s");
    assertThat(waitedSeconds).isEmpty();
  }

  @Test
  void aSilentHubIsGivenUp() {
    environment.put("HF_HUB_ETAG_TIMEOUT", "0.05");
    server.always(".*", exchange -> {});
    assertRefused("cannot be reached", "no answer within");
  }

  @ParameterizedTest
  @CsvSource({"/again, more than 10 redirects", "file:///nothing, no HTTP address"})
  void aRedirectToNowhereIsRefused(String location, String words) {
    server.always(".*", status(302, "Location", location));
    assertRefused(words);
  }

  @Test
  void headersCannotNameAPath() {
    server.on(".*", 1, status(200, "ETag", "../x", "X-Repo-Commit", server.commit));
    assertRefused("no hash");
    server.on(".*", 1, status(200, "ETag", server.commit, "X-Repo-Commit", "../x"));
    assertRefused("no commit");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "../x", "/x", "a/../b", "a b", "a?b", "./a"})
  void aMalformedNameOrRevisionSendsNoRequest(String text) {
    assertThatThrownBy(() -> hub().fetch(text, null, QUIET)).hasMessageContaining("OWNER/MODEL");
    assertThatThrownBy(() -> hub().fetch(MockHub.NAME, text, QUIET)).hasMessageContaining("branch");
    assertThat(server.requests).isEmpty();
  }

  @Test
  @Tag("slow")
  void aProxyCarriesTheRequestsAndGetsItsPassword() throws IOException {
    environment.put("HF_ENDPOINT", "http://hub.invalid");
    environment.put("http_proxy", server.endpoint().replace("//", "//me:p%40ss@"));
    server.on(".*", 1, status(407, "Proxy-Authenticate", "Basic realm=\"proxy\""));
    assertWhole(fetch());
    assertThat(server.sent("hub.*", "Host")).containsOnly("hub.invalid");
    assertThat(server.sent("hub.*", "Proxy-Authorization")).contains("Basic bWU6cEBzcw==");
    assertThat(server.sent("cdn.*", "Proxy-Authorization")).containsOnly("none");
  }
}

package io.tributary.training.hub;

import static io.tributary.training.hub.MockHub.reply;
import static io.tributary.training.hub.MockHub.status;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HubDownloadTest extends HubFixture {
  @Test
  void aCutDownloadResumesAndItsProgressOnlyGrows() throws IOException {
    server.on("cdn.*", 1, server::cut);
    List<Long> seen = new ArrayList<>();
    assertWhole(
        hub()
            .fetch(
                MockHub.NAME,
                null,
                (file, done, total) -> {
                  if (total == server.weights.length) {
                    seen.add(done);
                  }
                }));
    assertThat(server.sent("cdn.*", "Range")).containsExactly("none", "bytes=100000-");
    assertThat(seen).isSorted().startsWith(0L).endsWith(200_000L);
  }

  @Test
  @Tag("slow")
  void aStalledDownloadResumes() throws IOException {
    environment.put("HF_HUB_DOWNLOAD_TIMEOUT", "2");
    server.on("cdn.*", 1, server::stall);
    assertWhole(fetch());
  }

  @ParameterizedTest
  @ValueSource(ints = {200, 416})
  void aServerWithoutRangesIsReadFromTheStart(int status) throws IOException {
    server.on("cdn.*", 1, server::cut);
    server.on("cdn.*", 1, reply(status, server.weights));
    assertWhole(fetch());
  }

  @Test
  void anExpiredAddressIsResolvedAgain() throws IOException {
    server.on("cdn.*", 1, status(403));
    assertWhole(fetch());
    assertThat(server.sent("hub GET.*safetensors", "Host")).hasSize(2);
  }

  @Test
  void theNextRunResumesADownloadThatWasGivenUp() throws IOException {
    server.always("cdn.*", server::cut);
    assertRefused("model.safetensors was cut after 100,000 bytes");
    server.reset();
    assertWhole(fetch());
    assertThat(server.sent("cdn.*", "Range")).containsExactly("bytes=100000-");
    assertThat(unfinished()).isEmpty();
  }

  @Test
  void aDamagedRemainderOfAnEarlierRunIsReplaced() throws IOException {
    server.always("cdn.*", server::cut);
    assertRefused("was cut");
    Files.writeString(unfinished().get(0), "damaged");
    server.reset();
    assertWhole(fetch());
  }

  @ParameterizedTest
  @CsvSource({"cdn.*, 200000, the hash", "cdn.*, 200001, more than", "hub GET.*, 2, the hash"})
  void wrongContentIsDiscarded(String request, int bytes, String words) throws IOException {
    server.always(request, reply(200, new byte[bytes]));
    assertRefused(words, "discarded");
    assertThat(unfinished()).isEmpty();
  }

  @Test
  void whatTheDiskCannotHoldIsNotBegun() throws IOException {
    // Weights of this size would be refused as too large for any disk.
    server.always(
        ".*tokenizer.json",
        status(302, "X-Linked-ETag", "b".repeat(64), "X-Linked-Size", "9".repeat(18)));
    assertRefused("disk is full", "HF_HUB_CACHE");
    assertThat(unfinished()).isEmpty();
  }

  @Test
  void twoFetchesAtOnceBothSucceed() throws IOException {
    List<Snapshot> second = new ArrayList<>();
    assertWhole(
        hub()
            .fetch(
                MockHub.NAME,
                null,
                (file, done, total) -> {
                  if (done == server.weights.length) {
                    second.add(fetch());
                  }
                }));
    assertWhole(second.get(0));
    assertThat(unfinished()).isEmpty();
  }

  @Test
  void aModelCanBeRefusedBeforeItsWeightsCome() {
    Consumer<Path> refuse =
        directory -> {
          assertThat(directory.resolve("1_Pooling/config.json")).exists();
          throw UserErrorException.usage("unsupported");
        };
    assertThatThrownBy(() -> hub().fetch(MockHub.NAME, null, QUIET, refuse))
        .hasMessage("unsupported");
    assertThat(server.sent(".*safetensors", "Host")).isEmpty();
  }

  @Test
  void withoutSafetensorsOnlyPyTorchsFileIsDownloadedAndThenNeedsNoRequest() {
    server.files.remove("model.safetensors");
    List.of("tf_model.h5", "flax_model.msgpack", "model.ckpt.index", "training_args.bin")
        .forEach(file -> server.put(file, "other"));
    assertRefused("neither model.safetensors nor pytorch_model.bin");
    server.put("pytorch_model.bin", "weights");
    Snapshot snapshot = fetch();
    assertThat(snapshot.directory().toFile().list())
        .containsExactlyInAnyOrder("config.json", "1_Pooling", "pytorch_model.bin");
    server.requests.clear();
    assertThat(hub().fetch(MockHub.NAME, snapshot.commit(), QUIET)).isEqualTo(snapshot);
    assertThat(server.requests).isEmpty();
  }

  @Test
  void safetensorsArePreferredEvenToAPyTorchFileThatPythonHasCached() throws IOException {
    server.put("pytorch_model.bin", "weights");
    Path snapshot = fetch().directory();
    assertThat(server.sent(".*bin", "Host")).isEmpty();

    Files.delete(snapshot.resolve("model.safetensors"));
    Files.writeString(snapshot.resolve("pytorch_model.bin"), "weights");
    environment.put("HF_HUB_OFFLINE", "1");
    assertThat(fetch().directory().resolve("model.safetensors")).doesNotExist();
    environment.remove("HF_HUB_OFFLINE");
    assertWhole(fetch());
  }

  @Test
  void shardsAndAdaptersComeInPyTorchsFormatToo() {
    server.files.remove("model.safetensors");
    server.put("pytorch_model.bin.index.json", Json.of(Map.of("weight_map", Map.of("a", "a.bin"))));
    assertRefused("pytorch_model.bin.index.json names a.bin");
    server.put("a.bin", "1");
    Path snapshot = fetch().directory();
    assertThat(snapshot.resolve("a.bin")).hasContent("1");

    environment.put("HF_HOME", home.resolve("other").toString());
    server.files.clear();
    server.put("adapter_config.json", "{}");
    server.put("adapter_model.bin", "2");
    assertThat(fetch().directory().resolve("adapter_model.bin")).hasContent("2");
  }

  @Test
  @Tag("slow")
  void aShardedModelNeedsEveryShard() {
    index("one.safetensors", "two.safetensors");
    server.put("one.safetensors", "1");
    assertRefused("two.safetensors");
    server.put("two.safetensors", "2");
    assertThat(fetch().directory().toFile().list()).contains("one.safetensors", "two.safetensors");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "../x.safetensors",
        "/x.safetensors",
        "a\\x.safetensors",
        "%2e.safetensors",
        "x.bin"
      })
  void aShardMustBeAPlainFileName(String shard) {
    index("one.safetensors", shard);
    assertRefused("not a plain NAME.safetensors");
  }

  private void index(String first, String second) {
    server.files.remove("model.safetensors");
    server.put(
        "model.safetensors.index.json",
        Json.of(Map.of("weight_map", Map.of("a", first, "b", second))));
  }

  @Test
  void shardsThatAreTooLargeTogetherAreRefusedBeforeOneIsDownloaded() {
    server.files.remove("model.safetensors");
    server.put(
        "model.safetensors.index.json",
        "{\"weight_map\": {\"a\": \"a.safetensors\", \"b\": \"b.safetensors\"}}");
    server.always(
        "hub HEAD.*/[ab].safetensors",
        status(
            302,
            "Location",
            "/stored",
            "X-Linked-ETag",
            "c".repeat(64),
            "X-Linked-Size",
            "" + (17L << 30),
            "X-Repo-Commit",
            server.commit));
    assertRefused("36,507,222,016 bytes", "32 GiB");
    assertThat(server.sent(".* GET.*safetensors", "Host")).isEmpty();
  }

  @Test
  void theConfigurationCanBeFetchedAlone() throws IOException {
    assertThat(hub().fetchConfig(MockHub.NAME, null).resolve("config.json")).hasContent("{}");
    assertThat(server.requests).allMatch(request -> request.line().endsWith("/config.json"));
    assertWhole(fetch());
  }
}

package io.tributary.training.hub;

import static io.tributary.training.hub.MockHub.reply;
import static io.tributary.training.hub.MockHub.status;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The client beside {@code huggingface_hub}, against {@link MockHub} and, where its script is
 * present, against an independent imitation of the hub.
 */
@Tag("slow")
@Timeout(180)
class HubStandInTest extends HubFixture {
  private static final Path SCRIPT =
      Path.of(System.getProperty("tributary.shared", "../../shared"), "hub_stand_in.py");
  private static final String PYTHON =
      System.getenv().getOrDefault("TRIBUTARY_TEST_TRANSFORMERS", "python3");

  @TempDir Path directory;
  private final Set<String> downloaded = new HashSet<>();
  private Process standIn;

  enum Imitation {
    MOCK,
    INDEPENDENT
  }

  static List<Imitation> imitations() {
    return Files.exists(SCRIPT) ? List.of(Imitation.values()) : List.of(Imitation.MOCK);
  }

  /** The flags are the script's. The mock is running already, and each test sets its faults. */
  private void serve(Imitation imitation, String... flags) throws IOException {
    if (imitation == Imitation.MOCK) {
      return;
    }
    Path model = Files.createDirectory(directory.resolve("model"));
    Files.writeString(model.resolve("config.json"), "{}");
    Files.write(model.resolve("model.safetensors"), server.weights);
    List<String> command =
        new ArrayList<>(List.of(PYTHON, SCRIPT.toString(), model.toString(), "acme/tiny"));
    command.addAll(List.of(flags));
    standIn = new ProcessBuilder(command).redirectError(directory.resolve("log").toFile()).start();
    environment.put("HF_ENDPOINT", standIn.inputReader(StandardCharsets.UTF_8).readLine());
  }

  @AfterEach
  void stopTheScript() {
    if (standIn != null) {
      standIn.destroyForcibly();
    }
  }

  private Path weights(String name, String revision) {
    return hub()
        .fetch(name, revision, (file, done, total) -> downloaded.add(file))
        .directory()
        .resolve("model.safetensors");
  }

  private boolean python(String code) throws IOException, InterruptedException {
    ProcessBuilder python =
        new ProcessBuilder(PYTHON, "-c", "import huggingface_hub as hub\n" + code);
    python.environment().keySet().removeIf(name -> name.startsWith("HF_"));
    python.environment().putAll(environment);
    Process process = python.redirectErrorStream(true).start();
    process.getInputStream().transferTo(System.out);
    return process.waitFor() == 0;
  }

  @ParameterizedTest
  @MethodSource("imitations")
  void aRenamedGatedModelComesThroughEveryFault(Imitation imitation) throws IOException {
    server.on("hub .*", 1, status(429));
    server.on("cdn GET .*", 1, status(403));
    server.on("cdn GET .*", 1, server::cut);
    serve(imitation, "--cut-once", "--throttle-once", "--expire-once", "--gated", "secret");
    environment.put("HF_TOKEN", "secret");
    assertThat(weights("tiny", null)).hasBinaryContent(server.weights);
    if (imitation == Imitation.MOCK) {
      assertThat(server.sent("hub .*", "Authorization")).containsOnly("Bearer secret");
      assertThat(server.sent("cdn GET .*", "Range")).hasSize(3).last().isNotEqualTo("none");
    } else {
      assertThat(directory.resolve("log"))
          .content()
          .contains(" 429 ", "cdn GET 403", "cdn GET 206");
    }
  }

  @ParameterizedTest
  @MethodSource("imitations")
  void eachRefusalHasItsOwnMessage(Imitation imitation) throws IOException {
    server.always(".*/acme/other/.*", status(404, "X-Error-Code", "RepoNotFound"));
    server.on(".*/acme/tiny/.*", 1, status(401, "X-Error-Code", "GatedRepo"));
    server.always(".*/v9/.*", status(404, "X-Error-Code", "RevisionNotFound"));
    server.always("cdn GET .*", reply(200, new byte[server.weights.length]));
    serve(imitation, "--corrupt", "--gated", "secret");
    assertThatThrownBy(() -> weights("acme/other", null)).hasMessageContaining("no such model");
    assertThatThrownBy(() -> weights("acme/tiny", null)).hasMessageContaining("gated");
    environment.put("HF_TOKEN", "secret");
    assertThatThrownBy(() -> weights("acme/tiny", "v9")).hasMessageContaining("no revision v9");
    assertThatThrownBy(() -> weights("acme/tiny", null)).hasMessageContaining("the hash");
  }

  @ParameterizedTest
  @MethodSource("imitations")
  void whatPythonCachedIsNotFetchedAgain(Imitation imitation) throws Exception {
    serve(imitation);
    assumeTrue(python(""), "needs huggingface_hub");
    // Python wants the commit in the answer after the redirect too.
    server.always(
        "hub .* /stored/.*",
        exchange -> {
          exchange.getResponseHeaders().set("X-Repo-Commit", server.commit);
          server.mirror(exchange);
        });
    // The mock cannot list its files.
    String download =
        imitation == Imitation.MOCK
            ? "for file in '%s'.split(): hub.hf_hub_download('acme/tiny', file)"
                .formatted(String.join(" ", server.files.keySet()))
            : "hub.snapshot_download('acme/tiny')";
    assertThat(python(download)).isTrue();
    assertThat(weights("acme/tiny", null)).hasBinaryContent(server.weights);
    assertThat(downloaded).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("imitations")
  void pythonReadsWhatWeCached(Imitation imitation) throws Exception {
    serve(imitation);
    assumeTrue(python(""), "needs huggingface_hub");
    weights("acme/tiny", null);
    assertThat(
            python(
                """
                import hashlib
                file = hub.hf_hub_download('acme/tiny', 'model.safetensors', local_files_only=True)
                assert hashlib.sha256(open(file, 'rb').read()).hexdigest() == '%s'
                assert not hub.scan_cache_dir().warnings
                """
                    .formatted(Sha256.hex(server.weights))))
        .isTrue();
  }
}

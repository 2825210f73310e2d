package io.tributary.training.hub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The client against an independent imitation of the hub, and beside {@code huggingface_hub}. */
@Tag("slow")
@Timeout(180)
class HubStandInTest {
  private static final Path SCRIPT =
      Path.of(System.getProperty("tributary.hub.standIn", "../../shared/hub_stand_in.py"));
  private static final String PYTHON =
      System.getenv().getOrDefault("TRIBUTARY_TEST_TRANSFORMERS", "python3");
  private static final String WEIGHTS = "weights ".repeat(50_000);

  @TempDir Path directory;
  private final Map<String, String> environment = new HashMap<>();
  private final Set<String> downloaded = new HashSet<>();
  private Process standIn;

  private void serve(String... flags) throws IOException {
    assumeTrue(Files.exists(SCRIPT), "needs " + SCRIPT);
    Path model = Files.createDirectory(directory.resolve("model"));
    Files.writeString(model.resolve("config.json"), "{}");
    Files.writeString(model.resolve("model.safetensors"), WEIGHTS);
    List<String> command =
        new ArrayList<>(List.of(PYTHON, SCRIPT.toString(), model.toString(), "acme/tiny"));
    command.addAll(List.of(flags));
    standIn = new ProcessBuilder(command).redirectError(directory.resolve("log").toFile()).start();
    environment.put("HF_ENDPOINT", standIn.inputReader(StandardCharsets.UTF_8).readLine());
    environment.put("HF_HOME", directory.resolve("home").toString());
  }

  @AfterEach
  void stop() {
    if (standIn != null) {
      standIn.destroyForcibly();
    }
  }

  private Path weights(String name, String revision) {
    return Hub.of(environment)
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

  @Test
  void aRenamedGatedModelComesThroughEveryFault() throws IOException {
    serve("--cut-once", "--throttle-once", "--expire-once", "--gated", "secret");
    environment.put("HF_TOKEN", "secret");
    assertThat(weights("tiny", null)).hasContent(WEIGHTS);
    assertThat(directory.resolve("log")).content().contains(" 429 ", "cdn GET 403", "cdn GET 206");
  }

  @Test
  void eachRefusalHasItsOwnMessage() throws IOException {
    serve("--corrupt", "--gated", "secret");
    assertThatThrownBy(() -> weights("acme/other", null)).hasMessageContaining("no such model");
    assertThatThrownBy(() -> weights("acme/tiny", null)).hasMessageContaining("gated");
    environment.put("HF_TOKEN", "secret");
    assertThatThrownBy(() -> weights("acme/tiny", "v9")).hasMessageContaining("no revision v9");
    assertThatThrownBy(() -> weights("acme/tiny", null)).hasMessageContaining("the hash");
  }

  @Test
  void whatPythonCachedIsNotFetchedAgain() throws Exception {
    serve();
    assumeTrue(python(""), "needs huggingface_hub");
    assertThat(python("hub.snapshot_download('acme/tiny')")).isTrue();
    assertThat(weights("acme/tiny", null)).hasContent(WEIGHTS);
    assertThat(downloaded).isEmpty();
  }

  @Test
  void pythonReadsWhatWeCached() throws Exception {
    serve();
    assumeTrue(python(""), "needs huggingface_hub");
    weights("acme/tiny", null);
    assertThat(
            python(
                """
        file = hub.hf_hub_download('acme/tiny', 'model.safetensors', local_files_only=True)
        assert open(file).read() == 'weights ' * 50000
        assert not hub.scan_cache_dir().warnings
        """))
        .isTrue();
  }
}

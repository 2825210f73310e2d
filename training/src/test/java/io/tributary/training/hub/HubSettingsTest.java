package io.tributary.training.hub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HubSettingsTest {
  @ParameterizedTest
  @CsvSource({
    "UNRELATED, /me/.cache/huggingface/hub",
    "XDG_CACHE_HOME, /me/x/huggingface/hub",
    "HF_HOME, /me/x/hub",
    "HF_HUB_CACHE, /me/x"
  })
  void theCacheIsWherePythonLooks(String variable, Path cache) {
    assertThat(new HubSettings(Map.of("HOME", "/me", variable, "~/x")).cache()).isEqualTo(cache);
  }

  @Test
  void theTokenIsTheVariableOrElseTheTrimmedFile(@TempDir Path home) throws IOException {
    String file = Files.writeString(home.resolve("token"), " saved\n").toString();
    assertThat(new HubSettings(Map.of("HF_HOME", home.toString())).token()).contains("saved");
    assertThat(new HubSettings(Map.of("HF_TOKEN_PATH", file)).token()).contains("saved");
    assertThat(new HubSettings(Map.of("HF_TOKEN_PATH", file, "HF_TOKEN", "set")).token())
        .contains("set");
  }

  @Test
  void aMalformedSecretIsNotQuoted() {
    HubSettings settings =
        new HubSettings(
            Map.of("HF_TOKEN", "secret\nx", "HF_ENDPOINT", "http://me:secret@hub.invalid"));
    assertThatThrownBy(settings::token)
        .hasMessageContaining("HF_TOKEN")
        .hasMessageNotContaining("secret");
    assertThatThrownBy(settings::endpoint)
        .hasMessageContaining("HF_ENDPOINT")
        .hasMessageNotContaining("secret");
  }

  @ParameterizedTest
  @ValueSource(strings = {"1500000000", "0", "soon"})
  void noVariableLiftsTheDeadline(String seconds) {
    assertThat(new HubSettings(Map.of("HF_HUB_ETAG_TIMEOUT", seconds)).firstAnswer()).hasSeconds(8);
  }
}

package io.tributary.training.hub;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.system.HttpAddresses;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/** The environment variables of {@code huggingface_hub}, with its defaults. */
final class HubSettings {
  private static final double LONGEST_FIRST_ANSWER_SECONDS = 8;
  private static final double LONGEST_SILENCE_SECONDS = 30;

  private final Map<String, String> environment;

  HubSettings(Map<String, String> environment) {
    this.environment = Map.copyOf(environment);
  }

  /** The hub's address, without a slash at its end. */
  URI endpoint() {
    String stated = variable("HF_ENDPOINT").orElse("https://huggingface.co");
    return HttpAddresses.parse(stated.replaceFirst("/+$", ""))
        .filter(address -> address.getUserInfo() == null && address.getQuery() == null)
        .orElseThrow(() ->
            UserErrorException.usage(
                "HF_ENDPOINT must be http[s]://HOST[:PORT][/PATH]: correct it, or unset it"));
  }

  Path cache() {
    return path("HF_HUB_CACHE")
        .or(() -> path("HUGGINGFACE_HUB_CACHE"))
        .orElseGet(() -> home().resolve("hub"));
  }

  boolean offline() {
    return variable("HF_HUB_OFFLINE").orElse("").matches("(?i)1|on|yes|true");
  }

  Optional<String> token() {
    Path file = path("HF_TOKEN_PATH").orElseGet(() -> home().resolve("token"));
    Optional<String> token = variable("HF_TOKEN").or(() -> savedToken(file));
    // Java would quote a malformed header, and with it the secret.
    if (token.isPresent() && !token.get().matches("\\p{Graph}+")) {
      throw UserErrorException.usage(
          "the token in HF_TOKEN or " + file + " must be one word of ASCII: copy it again");
    }
    return token;
  }

  /** How long a hub may take to show that it is there. */
  Duration firstAnswer() {
    return seconds("HF_HUB_ETAG_TIMEOUT", LONGEST_FIRST_ANSWER_SECONDS);
  }

  /** How long it may be silent after that: a mirror may first have to fetch a file itself. */
  Duration silence() {
    return seconds("HF_HUB_DOWNLOAD_TIMEOUT", LONGEST_SILENCE_SECONDS);
  }

  /** A variable can only shorten a deadline, because some environments set it to years. */
  private Duration seconds(String name, double most) {
    double stated =
        variable(name)
            .filter(text -> text.matches("\\d+(\\.\\d+)?"))
            .map(Double::valueOf)
            .filter(seconds -> seconds > 0)
            .orElse(most);
    return Duration.ofMillis((long) Math.ceil(1000 * Math.min(stated, most)));
  }

  private static Optional<String> savedToken(Path file) {
    if (!Files.isRegularFile(file)) {
      return Optional.empty();
    }
    try {
      return Optional.of(Files.readString(file).strip()).filter(text -> !text.isEmpty());
    } catch (IOException e) {
      throw UserErrorException.failed(
          "the token in %s cannot be read (%s): set HF_TOKEN".formatted(file, OneLine.of(e)), e);
    }
  }

  private Path home() {
    Path caches = path("XDG_CACHE_HOME").orElse(Path.of(userHome(), ".cache"));
    return path("HF_HOME").orElse(caches.resolve("huggingface"));
  }

  private String userHome() {
    return variable("HOME").orElse(System.getProperty("user.home"));
  }

  private Optional<Path> path(String name) {
    return variable(name)
        .map(text -> text.matches("~(/.*)?") ? userHome() + text.substring(1) : text)
        .map(text -> Path.of(text).toAbsolutePath());
  }

  private Optional<String> variable(String name) {
    return Optional.ofNullable(environment.get(name))
        .map(String::strip)
        .filter(text -> !text.isEmpty());
  }
}

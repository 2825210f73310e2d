package io.tributary.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A tiny random decoder with an end token, and data that it can learn. */
public final class TinyAssistant {
  private TinyAssistant() {}

  /**
   * Writes a checkpoint of the type {@code llama}, or of {@code ministral}, which has the same
   * tensors but is no native family.
   */
  public static void write(String type, Path directory) throws IOException {
    Path checkpoint = TinyChatModel.write(directory.resolve(type), TinyChatModel.TEMPLATE);
    Path config = checkpoint.resolve("config.json");
    Files.writeString(config, Files.readString(config).replace("\"llama\"", "\"" + type + "\""));
  }

  /** So many conversations of two turns each, as JSON Lines. */
  public static String conversations(int count) {
    String turn =
        "{\"role\": \"user\", \"content\": \"%1$d?\"}, {\"role\": \"assistant\", \"content\": \"aaa\"}";
    return IntStream.range(0, count)
        .mapToObj(i -> ("{\"messages\": [" + turn + ", " + turn + "]}\n").formatted(i))
        .collect(Collectors.joining());
  }
}

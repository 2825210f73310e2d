package io.tributary.cli.model;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.BaseModel;
import io.tributary.common.store.Json;
import io.tributary.training.hub.Hub;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Copies the files into a merged export that only other programs read. A base model's file lacks
 * them.
 */
@NullMarked
final class SourceExtras {
  private static final List<String> PROCESSORS =
      List.of("preprocessor_config.json", "processor_config.json");
  private static final List<String> FILES =
      List.of(
          PROCESSORS.get(0),
          PROCESSORS.get(1),
          "video_preprocessor_config.json",
          "tokenizer.model");

  private SourceExtras() {}

  static void copy(BaseModel base, Path export, Consumer<String> warn) throws IOException {
    JsonNode config = Json.MAPPER.readTree(export.resolve("config.json").toFile());
    boolean sees = config.has("vision_config");
    // llama.cpp's converter reads Gemma's vocabulary only from tokenizer.model.
    if (!sees && !config.path("model_type").asText().startsWith("gemma")) {
      return;
    }
    Path source = source(base).orElse(export);
    for (String name : FILES) {
      if (Files.isRegularFile(source.resolve(name)) && !Files.exists(export.resolve(name))) {
        Files.write(export.resolve(name), Files.readAllBytes(source.resolve(name)));
      }
    }
    if (sees && PROCESSORS.stream().map(export::resolve).noneMatch(Files::exists)) {
      warn.accept(
          "the model also reads images, but its source %s gives no processor here: for AutoProcessor, copy its %s into %s"
              .formatted(OneLine.of(base.name()), PROCESSORS.get(0), export));
    }
  }

  private static Optional<Path> source(BaseModel base) {
    try {
      return Optional.of(
          base.revision() == null
              ? Path.of(base.name())
              : Hub.fromEnvironment()
                  .waitingAtMost(Duration.ofSeconds(10))
                  .fetchFiles(base.name(), base.revision(), FILES));
    } catch (UserErrorException | InvalidPathException outOfReach) {
      return Optional.empty();
    }
  }
}

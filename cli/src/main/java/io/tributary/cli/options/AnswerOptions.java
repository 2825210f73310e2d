package io.tributary.cli.options;

import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.training.chat.Tool;
import io.tributary.training.chat.ToolCall;
import io.tributary.training.grammar.JsonSchema;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that give a chat model tools, or bind its answers to a schema. */
@NullMarked
public final class AnswerOptions {
  private static final int MAX_FILE_BYTES = 4 << 20;

  @Option(
      names = "--tools",
      paramLabel = "FILE",
      description =
          "Chat models: a JSON list of the tools that it may call, as OpenAI's API takes them. None is run.")
  private @Nullable Path tools;

  @Option(
      names = "--schema",
      paramLabel = "FILE",
      description = "Chat models: a JSON Schema that every answer must fit.")
  private @Nullable Path schema;

  public boolean areStated() {
    return tools != null || schema != null;
  }

  public List<Tool> tools() {
    return tools == null
        ? List.of()
        : read("--tools", tools, text -> Tool.listOf(ToolCall.parsed(text)));
  }

  public Optional<JsonSchema> schema() {
    return Optional.ofNullable(schema).map(file -> read("--schema", file, JsonSchema::parse));
  }

  private static <T> T read(String option, Path file, Function<String, T> parse) {
    try {
      return parse.apply(
          new String(BoundedFile.read(file, MAX_FILE_BYTES), StandardCharsets.UTF_8)
              .replace("\uFEFF", ""));
    } catch (IOException e) {
      throw UserErrorException.failed(
          "%s %s cannot be read (%s): name a JSON file".formatted(option, file, OneLine.of(e)), e);
    } catch (IllegalArgumentException e) {
      throw UserErrorException.usage(
          option + " " + file + ": " + OneLine.of(String.valueOf(e.getMessage()), 600), e);
    }
  }
}

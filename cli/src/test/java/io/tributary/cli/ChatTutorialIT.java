package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The commands of the tutorial, on the real model. */
@Tag("slow")
@Timeout(1200)
class ChatTutorialIT {
  @Test
  void threeFoldersBecomeAnAssistantThatAnswersAlikeInLlamaCpp(@TempDir Path directory)
      throws Exception {
    String llamaCpp = System.getenv("TRIBUTARY_TEST_LLAMA_CPP");
    assumeTrue(
        llamaCpp != null, "TRIBUTARY_TEST_LLAMA_CPP names no directory with llama-completion");
    Files.createSymbolicLink(
        directory.resolve("examples"),
        Path.of(System.getProperty("tributary.dist"), "examples").toAbsolutePath());

    String said =
        new Tutorial("fine-tune-a-model")
            .with("TRIBUTARY_JAVA_OPTS", "") // a real model is slow without the optimizing compiler
            .with("PATH", System.getenv("PATH") + ":" + llamaCpp)
            .with("LLAMA_ARG_THREADS", "1")
            .with("LLAMA_ARG_CACHE_TYPE_K", "f32")
            .with("LLAMA_ARG_CACHE_TYPE_V", "f32")
            .with("LLAMA_ARG_FLASH_ATTN", "off")
            .run(directory);

    assertThat(said)
        .contains("behind the blue door.<|im_end|>]]", "Willow garage", "I do not know that.");
    assertThat(directory.resolve("clinic/adapter/adapter_model.safetensors")).exists();
    String theirs = Files.readString(directory.resolve("clinic/llama.txt")).strip();
    // On a busy machine llama.cpp may exit before it has printed its last token.
    assertThat(Files.readString(directory.resolve("clinic/answer.txt")).strip() + " [end of text]")
        .startsWith(theirs)
        .hasSizeLessThan(theirs.length() + 20);
    assertThat(theirs).isNotBlank();
  }
}

package io.tributary.training.chat;

import io.tributary.common.config.OneLine;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.store.NewTarget;
import io.tributary.training.pretrained.ChatFiles;
import io.tributary.training.tokens.ByteVocabulary;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Arrays;

/** The file by which Ollama imports a GGUF file. */
public final class Modelfile {
  private static final String NAME = "Modelfile";

  private Modelfile() {}

  /** Writes it beside a GGUF file, under a name that overwrites nothing, and returns that. */
  public static Path write(TextModelConfig model, ChatHabits habits, Path tokenizer, Path gguf)
      throws IOException {
    String name = String.valueOf(gguf.getFileName());
    String from = name.matches("[\\w.-]+") ? "./" + name : "\"./" + name + "\"";
    byte[] text =
        ("FROM " + from + "\n" + settings(model, habits, tokenizer))
            .getBytes(StandardCharsets.UTF_8);
    Path file = gguf.resolveSibling(NAME);
    for (int taken = 1; Files.exists(file, LinkOption.NOFOLLOW_LINKS); taken++) {
      if (Files.isRegularFile(file)
          && Files.size(file) == text.length
          && Arrays.equals(Files.readAllBytes(file), text)) {
        return file;
      }
      file = gguf.resolveSibling(name + (taken == 1 ? "." : "." + taken + ".") + NAME);
    }
    NewTarget.file(file, out -> out.write(text));
    return file;
  }

  private static String settings(TextModelConfig model, ChatHabits habits, Path tokenizer) {
    // Ollama's own penalty would make even greedy answers differ from ours.
    String sampling = "PARAMETER repeat_penalty 1\n";
    if (ChatEncoder.readsBytes(model) && model.vocabularySize() == ByteVocabulary.SIZE) {
      return "TEMPLATE \"\"\"{{ .Prompt }}\"\"\"\n" + sampling;
    }
    ChatFiles files = ChatFiles.of(model, tokenizer);
    ChatSyntax syntax = new ChatExport(model, files, habits).syntax().orElse(null);
    if (syntax == null) {
      return "# The model's chat template could not be translated, so Ollama chooses one.\n"
          + sampling;
    }
    String end = syntax.endOfTurn();
    boolean isPlain =
        !end.contains("\"") && OneLine.of(end).equals(end); // the GGUF file names it too
    return "TEMPLATE \"\"\""
        + new OllamaTemplate(syntax, habits.thinks(), ChatFormats.begin(files)).text()
        + "\"\"\"\n"
        + sampling
        + (isPlain ? "PARAMETER stop \"" + end + "\"\n" : "");
  }
}

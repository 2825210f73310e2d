package io.tributary.training.pretrained;

import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.Json;
import io.tributary.training.pretrained.formats.SourceFiles;
import io.tributary.training.pretrained.formats.StatedTokens;
import io.tributary.training.tokens.SpecialTokens;
import io.tributary.training.tokens.TokenizerFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The special tokens and the chat template of an imported language model. They lie beside its
 * {@code tokenizer.json}, which jobs name by its digest and which therefore stays as it came.
 */
public final class TokenizerSettings {
  static final String TEMPLATE = "chat_template.jinja";

  private final SourceFiles files;
  private final TokenizerFile tokenizer;
  private final boolean trained;

  /**
   * Finds the settings beside a tokenizer; without any, special tokens go by their names.
   *
   * @param trained whether a job has trained the model since its import
   */
  public TokenizerSettings(Path file, TokenizerFile tokenizer, boolean trained) {
    this.files = SourceFiles.beside(file);
    this.tokenizer = tokenizer;
    this.trained = trained;
  }

  /** The files that an import keeps, by name. The ids of config.json join the generation's. */
  static Map<String, byte[]> keptOf(SourceFiles source) {
    Map<String, byte[]> kept = new TreeMap<>();
    ModelDirectory.TOKENIZER_SETTINGS.stream()
        .filter(source::has)
        .forEach(name -> kept.put(name, source.read(name)));
    TokenizerFile tokenizer = StatedTokens.tokenizer(source);
    Map<String, Object> stated = new TreeMap<>();
    for (String role : List.of("bos", "eos", "pad")) {
      List<Integer> ids = StatedTokens.ids(source, tokenizer, role);
      if (!ids.isEmpty()) {
        stated.put(role + "_token_id", role.equals("eos") ? ids : ids.get(0));
      }
    }
    if (!stated.isEmpty()) {
      kept.put("generation_config.json", Json.of(stated).getBytes(StandardCharsets.UTF_8));
    }
    return kept;
  }

  /** The tokenizer with the stated special tokens. */
  public TokenizerFile tokenizer() {
    return StatedTokens.tokenizer(files, tokenizer);
  }

  /**
   * All tokens that end a text. Sites agree on tokenizer.json alone, so their training teaches the
   * model the end token that is found by its name.
   */
  public List<Integer> ends() {
    Set<Integer> ends = new LinkedHashSet<>(StatedTokens.ids(files, tokenizer, "eos"));
    if ((trained || ends.isEmpty()) && tokenizer.special().end() != SpecialTokens.NONE) {
      ends.add(tokenizer.special().end());
    }
    return List.copyOf(ends);
  }

  /** The value of {@code chat_template} for a {@code tokenizer_config.json}. */
  public Optional<Object> chatTemplate() {
    return files.has(TEMPLATE)
        ? Optional.of(new String(files.read(TEMPLATE), StandardCharsets.UTF_8))
        : Optional.ofNullable(files.json(SourceFiles.TOKENIZER_CONFIG).keys().get("chat_template"));
  }
}

package io.tributary.training.pretrained.formats;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LetterCaseTest {
  private static final String UNCASED = "[PAD]\n[UNK]\n[CLS]\n[SEP]\n[MASK]\nals\n";

  @TempDir Path directory;

  private Optional<String> warningWith(String file, String content) throws IOException {
    Files.writeString(directory.resolve("config.json"), "{\"model_type\": \"bert\"}");
    Files.writeString(directory.resolve(file), content);
    return LetterCase.warning("acme/notes", SourceFiles.withoutWeights(directory));
  }

  @Test
  void aCasedVocabularyIsWarnedOfUntilTheAdviceIsFollowed() throws IOException {
    assertThat(warningWith("vocab.txt", UNCASED)).isEmpty();
    assertThat(warningWith("vocab.txt", UNCASED + "ALS\n").orElseThrow())
        .contains("acme/notes lower-cases", "1 of its 7 tokens", directory.toString())
        .contains("{\"do_lower_case\": false}");
    assertThat(warningWith("tokenizer_config.json", "{\"do_lower_case\": true}")).isPresent();
    assertThat(warningWith("tokenizer_config.json", "{\"do_lower_case\": false}")).isEmpty();
  }

  @Test
  void theSpellingOfBytesInBpeIsNoCapital() throws IOException {
    String tokenizer =
        "{\"normalizer\": {\"lowercase\": true}, \"model\": {\"merges\": [], \"vocab\": {\"%s\": 0}}}";
    assertThat(warningWith("tokenizer.json", tokenizer.formatted("Ġals"))).isEmpty();
    assertThat(warningWith("tokenizer.json", tokenizer.formatted("ĠALS"))).isPresent();
  }

  @Test
  void aTokenizerFileThatLowerCasesIsNamedToo() throws IOException {
    String tokenizer = "{\"normalizer\": {%s}, \"model\": {\"vocab\": [[\"ALS\", -1]]}}";
    assertThat(warningWith("tokenizer.json", tokenizer.formatted("\"lowercase\": false")))
        .isEmpty();
    assertThat(
            warningWith("tokenizer.json", tokenizer.formatted("\"type\": \"Lowercase\""))
                .orElseThrow())
        .contains("in its tokenizer.json");
  }
}

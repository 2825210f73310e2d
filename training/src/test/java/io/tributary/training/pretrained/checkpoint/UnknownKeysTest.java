package io.tributary.training.pretrained.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.config.UserErrorException;
import io.tributary.training.pretrained.BaseImport;
import io.tributary.training.pretrained.HuggingFaceFiles;
import io.tributary.training.pretrained.PretrainedImport;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A key of {@code config.json} is computed, or has no effect, or is refused by its name. */
class UnknownKeysTest {
  @TempDir Path directory;

  private Path llamaWith(String keys) throws IOException {
    return HuggingFaceFiles.llama()
        .write(
            directory,
            HuggingFaceFiles.LLAMA.replace("\"rope_scaling\":null", keys.replace('\'', '"')));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      value = {
        "'attn_logit_softcapping':50 | attn_logit_softcapping is 50",
        "'embedding_multiplier':12 | embedding_multiplier is 12",
        "'num_local_experts':8 | num_local_experts is 8",
        "'rope_interleaved':true | rope_interleaved is true",
        "'pruned_heads':{'0':[1]} | pruned_heads is",
        "'is_causal':false | is_causal is false",
        "'use_sliding_window':true | use_sliding_window is true",
        "'layer_types':['full_attention','sliding_attention'] | layer_types is",
        "'rope_parameters':{'mrope_section':[1,1]} | rope_parameters.mrope_section is",
        "'rope_parameters':{'partial_rotary_factor':0.5} | rope_parameters.partial_rotary_factor",
        "'rope_parameters':{'rope_type':'llama3','factor':8} | low_freq_factor is missing",
        "'rope_parameters':{'rope_theta':9},'rope_scaling':{'type':'yarn'} | type is yarn"
      })
  void whatChangesTheFunctionIsRefusedByName(String keys, String said) throws IOException {
    Path from = llamaWith(keys);
    assertThatThrownBy(() -> BaseImport.of(from, "m", null, null))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContainingAll("config.json", said);
    assertThatThrownBy(() -> PretrainedImport.read(from, ImportOptions.DEFAULTS))
        .hasMessageContaining(said);
  }

  @Test
  void notesTrainingSettingsAndWhatIsSwitchedOffPass() throws IOException {
    Path from =
        llamaWith(
            "'my_note':'x','attention_dropout':0.1,'rope_interleaved':false,'pruned_heads':{},'_attn_implementation':'sdpa','top_k':5,'clip_qkv':null,'head_dim':4");
    assertThat(BaseImport.of(from, "m", null, null).model().base().variant()).isNull();
  }
}

package io.tributary.common.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.config.ConfigReader;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class ArchitectureTest {
  private static final TuningRules LORA = TuningRules.lora(2, 4, "attention.input");

  private static TransformerConfig model(TuningRules tuning) {
    List<Architecture.Tensor> tensors =
        Architecture.grouped(
            List.of(
                new Architecture.Tensor(
                    "words.weight", List.of(300, 6), Architecture.Role.EMBEDDING, null),
                new Architecture.Tensor(
                    "h.0.q.weight", List.of(10, 6), Architecture.Role.ATTENTION_INPUT, null),
                new Architecture.Tensor(
                    "h.12.q.weight", List.of(10, 6), Architecture.Role.ATTENTION_INPUT, null)));
    assertThat(tensors).hasSize(2);
    BaseModel base =
        new BaseModel(
            "a",
            null,
            "0".repeat(64),
            1,
            false,
            false,
            null,
            null,
            null,
            new Architecture("own", 8, "lm_head", tensors),
            null);
    return new TransformerConfig(300, 6, 2, 1, 8, 8).edit().base(base).tuning(tuning).build();
  }

  @Test
  void theTuningDecidesWhatTravels() {
    assertThat(model(TuningRules.FULL).layout().parameterCount()).isEqualTo(1800 + 2 * 60);
    assertThat(model(TuningRules.frozenEmbeddings()).layout().parameterCount()).isEqualTo(2 * 60);
    assertThat(model(LORA).layout().parameterCount()).isEqualTo(2 * (12 + 20));
    assertThat(model(LORA.withFrozenA()).layout().tensors())
        .extracting(TensorSpec::name)
        .containsExactly("h.0.q.lora.up", "h.12.q.lora.up");
  }

  @Test
  void aTuningThatFindsNoTensorIsRefused() {
    assertThatThrownBy(() -> model(TuningRules.of(TuningRules.Kind.BIAS_ONLY)))
        .hasMessageContaining("no such tensor");
    assertThatThrownBy(() -> model(TuningRules.lora(2, 4, "attention.input", "head")))
        .hasMessageContainingAll("[head]", "[attention.input]");
  }

  @Test
  void aFrozenMatrixIsTheFirstValueOfATrainedOneWithSeedZero() {
    Layout trained = model(LORA).layout();
    Layout frozen = FrozenAdapters.completed(model(LORA.withFrozenA()));
    assertThat(Arrays.copyOfRange(FrozenAdapters.completed(frozen, new float[40]), 40, 52))
        .isEqualTo(Arrays.copyOf(InitialWeights.create(trained, 0), 12));
  }

  @Test
  void anAdapterCannotGoOnBesideAnotherA() {
    assertThatThrownBy(
            () -> StartingWeights.requireSameMeaning(model(LORA), model(LORA.withFrozenA())))
        .hasMessageContaining("freeze-a");
  }

  private static TuningRules quantized(TuningRules plain) {
    return new TuningRules(
        plain.kind(),
        plain.rank(),
        plain.alpha(),
        plain.targets(),
        null,
        null,
        TuningRules.Quantization.NF4,
        null);
  }

  @Test
  void quantizationIsWrittenOnlyWhereAJobStatesIt() {
    assertThat(new String(ConfigReader.toCanonicalJson(model(LORA)), StandardCharsets.UTF_8))
        .doesNotContain("quantization");
    byte[] json = ConfigReader.toCanonicalJson(quantized(LORA).withFrozenA());
    assertThat(new String(json, StandardCharsets.UTF_8)).contains("\"quantization\":\"nf4\"");
    assertThat(ConfigReader.readJson(json, TuningRules.class, "the job"))
        .isEqualTo(
            new TuningRules(
                TuningRules.Kind.LORA,
                2,
                4.0,
                LORA.targets(),
                null,
                true,
                TuningRules.Quantization.NF4,
                null));
  }

  @Test
  void onlyLoraOnABaseModelCanBeQuantized() {
    assertThat(TuningRules.quantizesBase(model(quantized(LORA)))).isTrue();
    assertThatThrownBy(() -> quantized(TuningRules.FULL))
        .hasMessageContainingAll("model.tuning.quantization", "lora");
    assertThatThrownBy(() -> model(quantized(LORA)).edit().base(null).build())
        .hasMessageContainingAll("model.tuning.quantization", "model.from");
  }
}

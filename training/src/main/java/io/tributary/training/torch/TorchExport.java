package io.tributary.training.torch;

import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.Json;
import io.tributary.training.engine.ComputeThreads;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An order to transformers and PEFT: to write a model's weights and configuration.
 *
 * @param adapter whether the adapter is written, and not the merged model
 * @param half whether values are float16
 * @param padding the token that pads a decoder's texts when it classifies
 */
public record TorchExport(
    boolean adapter, boolean half, @Nullable List<String> classes, @Nullable Integer padding) {
  /**
   * Writes into a directory that exists, and returns the name of the model's class of tokenizer.
   */
  public String write(TransformerConfig config, float[] weights, Path directory) {
    Map<String, Object> order = Json.fields(this);
    order.put("directory", directory.toAbsolutePath().toString());
    order.put("output", config.base().architecture().output());
    order.put("spread", config.head().spread());
    order.put("centre", config.head().centre());
    order.put("name", config.base().name());
    order.put("revision", config.base().revision());
    try (TorchModel model =
        new TorchModel(
            LocalTorch.runtime(), config, ComputeThreads.count(), TorchModel.Use.EXPORT)) {
      return model.ask("export", order, weights, TorchProcess.NOTHING).path("tokenizer").asText();
    }
  }
}

package io.tributary.training.export;

import io.tributary.common.store.NewTarget;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.common.usage.Require;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** One safetensors file with an external network's tensors, named and shaped as in its job. */
@NullMarked
record NamedTensors(Layout layout, WeightType type) implements ModelExport.Plan {
  NamedTensors {
    Require.that(
        layout.find("__metadata__").isEmpty(),
        "a tensor is called __metadata__, which safetensors reserves: rename it in model.json");
  }

  @Override
  public boolean directory() {
    return false;
  }

  @Override
  public void write(float[] weights, Map<String, String> metadata, Path out) throws IOException {
    List<ExportTensor> tensors =
        layout.tensors().stream().map(each -> view(each, weights)).toList();
    NewTarget.file(
        out,
        file -> {
          OutputStream buffered = new BufferedOutputStream(file);
          SafetensorsOutput.write(buffered, tensors, type, metadata);
          buffered.flush();
        });
  }

  private static ExportTensor view(TensorSpec tensor, float[] weights) {
    int start = Math.toIntExact(tensor.offset());
    return new ExportTensor(
        tensor.name(),
        tensor.shape(),
        (row, into) -> System.arraycopy(weights, start + row * into.length, into, 0, into.length));
  }
}

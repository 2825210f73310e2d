package io.tributary.cli.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.config.OneLine;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.model.Feature;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.model.VisionRules;
import io.tributary.common.stated.TextWindows;
import io.tributary.common.store.Json;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** What the model commands show of one model: a record for JSON, and the same as text. */
public record ModelView(
    Summary summary,
    List<Tensor> tensors,
    @JsonInclude(JsonInclude.Include.NON_NULL) TableConfig table) {
  private static final double PERCENT = 100;

  /**
   * A model as a whole.
   *
   * @param run the job that trained it, or where it was imported from
   * @param round rounds of training in it
   * @param digest SHA-256 of the weights
   * @param stack which stacks of blocks; this and the next four are null for an external network
   * @param head what it answers
   * @param tokenizer bytes, or sha256: and a file's digest
   * @param program digest of an external network's file; null for a model of the family
   * @param trainable how many parameters training may change
   * @param trainableShare the same as a part of 1
   * @param bytesPerUpdate what a site sends for a round, before any compression
   */
  public record Summary(
      String run,
      int round,
      String digest,
      String stack,
      String head,
      Integer vocabularySize,
      Integer contextLength,
      String tokenizer,
      String program,
      long parameters,
      long trainable,
      double trainableShare,
      long bytesPerUpdate,
      @JsonInclude(JsonInclude.Include.NON_NULL) BaseModel base,
      @JsonInclude(JsonInclude.Include.NON_NULL) TuningRules.Quantization quantization,
      @JsonInclude(JsonInclude.Include.NON_NULL) Integer window,
      @JsonInclude(JsonInclude.Include.NON_NULL) String prefix) {}

  /** A tensor; where it is trainable, updates carry it. */
  public record Tensor(String name, List<Integer> shape, int parameters, boolean trainable) {}

  /** Shows a model by its description; its weights are not read. */
  public static ModelView of(ModelDescription description) {
    Layout layout =
        description.model() == null
            ? description.config().layout()
            : description.model().wholeLayout();
    long trainable = layout.trainableCount();
    TextModelConfig text = description.config() instanceof TextModelConfig family ? family : null;
    boolean readsTokens = text != null && VisionRules.of(text).isEmpty();
    return new ModelView(
        new Summary(
            description.run(),
            description.round(),
            description.digest(),
            text == null ? null : text.stack().toString(),
            text == null ? null : text.head().kind().toString(),
            readsTokens ? text.vocabularySize() : null,
            readsTokens ? text.contextLength() : null,
            readsTokens ? text.tokenizer() : null,
            description.config() instanceof ExternalConfig external ? external.program() : null,
            layout.valueCount(),
            trainable,
            (double) trainable / layout.valueCount(),
            UpdateRules.DEFAULT.encoding().byteCount(trainable),
            description.config().base(),
            text instanceof TransformerConfig transformer
                ? transformer.tuning().quantization()
                : null,
            text == null || !TextWindows.areInAnswers(text) ? null : TextWindows.length(text),
            text == null ? null : text.head().prefix()),
        layout.tensors().stream().map(ModelView::tensor).toList(),
        description.table());
  }

  private static Tensor tensor(TensorSpec tensor) {
    return new Tensor(tensor.name(), tensor.shape(), tensor.size(), tensor.trainable());
  }

  /** Prints a line for each tensor. */
  public void printTensors(PrintWriter out) {
    int width = Math.max(6, tensors.stream().mapToInt(t -> t.name().length()).max().orElse(0));
    String line = "%-" + width + "s  %-16s %12s  %s%n";
    out.printf(Locale.ROOT, line, "tensor", "shape", "parameters", "trained");
    for (Tensor tensor : tensors) {
      out.printf(
          Locale.ROOT,
          line,
          tensor.name(),
          tensor.shape(),
          String.format(Locale.ROOT, "%,d", tensor.parameters()),
          tensor.trainable() ? "yes" : "no");
    }
    out.println();
  }

  /** Prints the whole, a line a fact. */
  public void printSummary(PrintWriter out) {
    fact(out, "run", "%s, round %d", summary.run(), summary.round());
    fact(out, "weights", "%s", summary.digest());
    if (table != null) {
      fact(
          out,
          "reads",
          "%s",
          table.image() != null
              ? "images of " + table.image() + " pixels"
              : table.features().stream().map(Feature::name).collect(Collectors.joining(", ")));
      fact(
          out,
          "answers",
          "%s: %s",
          table.label().name(),
          table.label().classes() == null
              ? "a number"
              : String.join(", ", table.label().classes()));
    } else if (summary.base() != null && summary.base().vision() != null) {
      fact(out, "model", "%s, %s", summary.stack(), summary.head());
      fact(out, "reads", "images, resized to %s pixels", summary.base().vision().size());
    } else if (summary.program() == null) {
      fact(out, "model", "%s, %s", summary.stack(), summary.head());
      fact(out, "context length", "%,d tokens", summary.contextLength());
      if (summary.window() != null) {
        fact(out, "long texts", "are read whole, in windows of %,d tokens", summary.window());
      }
      if (summary.prefix() != null) {
        fact(out, "prefix", "%s begins each window", Json.of(summary.prefix()));
      }
      fact(out, "vocabulary", "%,d tokens", summary.vocabularySize());
      fact(out, "tokenizer", "%s", summary.tokenizer());
    } else {
      fact(out, "model", "external, program %s", summary.program());
    }
    if (summary.base() != null) {
      fact(out, "base model", "%s", summary.base());
      fact(out, "base digest", "%s", summary.base().digest());
    }
    if (summary.quantization() != null) {
      fact(
          out,
          "quantization",
          "%s: the base is held in 4 bits, by PyTorch and bitsandbytes",
          summary.quantization());
    }
    fact(out, "parameters", "%,d", summary.parameters());
    fact(out, "trained", "%,d (%.2f %%)", summary.trainable(), PERCENT * summary.trainableShare());
    fact(out, "bytes per update", "%,d", summary.bytesPerUpdate());
  }

  @SuppressWarnings("AnnotateFormatMethod")
  private static void fact(PrintWriter out, String name, String format, Object... values) {
    String said = OneLine.ofEach(String.format(Locale.ROOT, format, values));
    out.printf(Locale.ROOT, "%-16s %s%n", name, said);
  }
}

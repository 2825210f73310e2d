package io.tributary.training.pretrained.checkpoint;

import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.tensor.Layout;
import io.tributary.training.mapping.TensorMapping;
import io.tributary.training.pretrained.checkpoint.Checkpoint.Form;
import io.tributary.training.pretrained.checkpoint.Checkpoint.Part;
import io.tributary.training.pretrained.formats.TensorFile;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Writes down what a family's table says, and holds it against the shapes in a checkpoint. */
public final class PartList implements TensorMapping {
  private final TransformerConfig model;
  private final Layout layout;
  private final TensorFile file;
  private final List<Part> parts = new ArrayList<>();
  private final Set<String> ignored = new HashSet<>();

  public PartList(TransformerConfig model, TensorFile file) {
    this.model = model;
    this.layout = model.wholeLayout();
    this.file = file;
  }

  /** The file's weights that have no place in the model, and are no copy, mask or index. */
  public List<String> unused() {
    return file.tensors().entrySet().stream()
        .filter(tensor -> tensor.getValue().type().readable())
        .filter(tensor -> List.of(1, 2).contains(tensor.getValue().shape().size()))
        .map(Map.Entry::getKey)
        .filter(name -> !ignored.contains(name))
        .filter(name ->
            parts.stream()
                .noneMatch(part -> part.theirs().equals(name) && model.isInBase(part.ours())))
        .toList();
  }

  @Override
  public void ignore(String theirs) {
    ignored.add(theirs);
  }

  public List<Part> parts() {
    return List.copyOf(parts);
  }

  @Override
  public Layout layout() {
    return layout;
  }

  @Override
  public void vector(String theirs, String ours, int start, int length) {
    add(new Part(theirs, ours, start, length, Form.PLAIN), List.of((long) length));
  }

  @Override
  public void matrix(String theirs, String ours, int firstColumn, int columns, boolean transposed) {
    long in = layout.tensor(ours).shape().get(0);
    add(
        new Part(theirs, ours, firstColumn, columns, transposed ? Form.TRANSPOSED : Form.PLAIN),
        transposed ? List.of((long) columns, in) : List.of(in, (long) columns));
  }

  @Override
  public void reshaped(String theirs, List<Long> shape, String ours, boolean transposed) {
    add(new Part(theirs, ours, 0, model.width(), transposed ? Form.TRANSPOSED : Form.PLAIN), shape);
  }

  @Override
  public void rows(String theirs, String ours) {
    matrix(theirs, ours, false);
  }

  @Override
  public void firstRowAdded(String theirs, String ours, int count) {
    file.requireRows(theirs, 1, model.width());
    parts.add(new Part(theirs, ours, 0, model.width(), Form.ADDED_ROW));
  }

  /** A layer of the head, as far as the model has it. */
  public void linearIfThere(String theirs, String ours) {
    layout
        .find(ModelTensors.weight(ours))
        .ifPresent(weight -> matrix(theirs + ".weight", weight.name(), true));
    layout.find(ModelTensors.bias(ours)).ifPresent(bias -> vector(theirs + ".bias", bias.name()));
  }

  private void add(Part part, List<Long> shape) {
    if (model.isInBase(part.ours())) {
      file.require(part.theirs(), shape);
    }
    parts.add(part);
  }
}

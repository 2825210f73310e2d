package io.tributary.cli.model;

import io.tributary.common.model.ModelDirectory;
import java.nio.file.Path;
import picocli.CommandLine.ITypeConverter;

/** The value of every {@code --model}: a model directory, or that of {@code simulate --out}. */
public final class ModelPath implements ITypeConverter<Path> {
  /** For the option's help. */
  public static final String HELP =
      "A model directory (runs/NAME/models in a coordinator's state directory, or one under finished/ in a site's), or the directory of `simulate --out`.";

  @Override
  public Path convert(String named) {
    return ModelDirectory.at(Path.of(named)).path();
  }
}

package io.tributary.cli.demo;

import java.nio.file.Path;
import picocli.CommandLine.Option;

/** Where a demo's files go: the same for every demo. */
abstract class DemoOptions {
  @Option(
      names = "--home",
      description = "Keep all files in this directory, which must be new or empty.")
  Path home;

  @Option(
      names = "--keep",
      description = "Keep the temporary directory with the model and the logs.")
  boolean keep;

  /** Whether the files are there after the demo. */
  final boolean kept() {
    return keep || home != null;
  }

  @Option(names = "--open", description = "Open the live page in a browser.")
  boolean open;
}

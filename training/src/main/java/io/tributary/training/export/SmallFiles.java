package io.tributary.training.export;

import io.tributary.common.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** Writes what lies beside a checkpoint's weights, such as its configuration and tokenizer. */
public final class SmallFiles {
  private SmallFiles() {}

  /** The files' names are relative to the directory. */
  public static void write(Map<String, byte[]> files, Path directory) throws IOException {
    for (Map.Entry<String, byte[]> file : files.entrySet()) {
      Files.createDirectories(directory.resolve(file.getKey()).getParent());
      DurableFiles.write(directory.resolve(file.getKey()), file.getValue());
    }
  }
}

package io.tributary.common.spill;

import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.lang.ref.Cleaner;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Predicate;

/**
 * A file that ends when this object is closed or collected, or with the process.
 *
 * <p>It loses its name at once, except on Windows, which deletes no open file. There a killed
 * process leaves it behind, and the next temporary file deletes it. A channel with DELETE_ON_CLOSE
 * would not need that, but one interrupted reader would close it for all.
 */
public final class TemporaryFile implements Closeable {
  private static final String PREFIX = "tributary-spill-";

  private final RandomAccessFile content;
  private final Closeable end;

  /** Creates one in Java's temporary directory. */
  public TemporaryFile() throws IOException {
    this(directory(), File::delete);
  }

  TemporaryFile(Path directory, Predicate<File> delete) throws IOException {
    File name = Files.createTempFile(directory, PREFIX, null).toFile();
    try {
      content = new RandomAccessFile(name, "rw");
    } catch (IOException e) {
      Files.deleteIfExists(name.toPath());
      throw e;
    }
    if (delete.test(name)) {
      end = content;
    } else {
      end = Cleaner.create().register(this, deletion(content, name))::clean;
      deleteLeftovers(directory, delete);
    }
  }

  /** Files that are in use stay, because the system refuses to delete them. */
  private static void deleteLeftovers(Path directory, Predicate<File> delete) {
    File[] files = directory.toFile().listFiles((parent, name) -> name.startsWith(PREFIX));
    for (File file : files == null ? new File[0] : files) {
      boolean unusedDeleted = delete.test(file);
    }
  }

  /** Returns what closes and deletes a file. Unless that has run, it happens at exit. */
  private static Runnable deletion(RandomAccessFile content, File name) {
    Runnable delete =
        () -> {
          try {
            content.close();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          } finally {
            name.delete();
          }
        };
    Thread hook = new Thread(delete);
    Runtime.getRuntime().addShutdownHook(hook);
    return () -> {
      delete.run();
      try {
        Runtime.getRuntime().removeShutdownHook(hook);
      } catch (IllegalStateException exiting) {
        // The hook finds nothing to do.
      }
    };
  }

  static Path directory() {
    return Path.of(System.getProperty("java.io.tmpdir"));
  }

  /** The caller must keep this object for as long as it uses the result. */
  public RandomAccessFile content() {
    return content;
  }

  @Override
  public void close() throws IOException {
    end.close();
  }
}

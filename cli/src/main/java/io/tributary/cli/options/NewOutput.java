package io.tributary.cli.options;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.Histories;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.NewTarget;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** What {@code --out} of the model commands promises: all of it, or nothing, and over nothing. */
public final class NewOutput {
  private NewOutput() {}

  /** Writes whole or not at all, and refuses what exists. */
  @FunctionalInterface
  public interface Writing<T> {
    T write() throws IOException;
  }

  /**
   * Writes.
   *
   * @throws UserErrorException REFUSED if there is something, FAILED if the disk does not do it
   */
  public static <T> T write(Path out, Writing<T> writing) {
    try {
      return writing.write();
    } catch (FileAlreadyExistsException e) {
      throw new UserErrorException(
          UserErrorException.Kind.REFUSED,
          out + " exists and is not overwritten: name another by --out",
          e);
    } catch (IOException e) {
      throw new UserErrorException(
          UserErrorException.Kind.FAILED,
          out
              + " cannot be written ("
              + e.getMessage()
              + "): check its directory's room and permissions, or name another",
          e);
    }
  }

  /**
   * Makes a model directory out of another one, whose tokenizer and history come along.
   *
   * @param from description of the other model, which lies in {@code source}
   */
  public static void model(
      Path out, Path source, ModelDescription from, ModelConfig config, float[] weights) {
    Path unused =
        write(
            out,
            () -> {
              NewTarget.directory(
                  out,
                  unfinished -> {
                    ModelDirectory model = new ModelDirectory(unfinished);
                    ModelDirectory.write(model.unsealedFile("new"), weights);
                    String digest = model.seal(model.unsealedFile("new"), weights.length);
                    new ModelDirectory(source).copyTokenizerTo(model);
                    new HistoryFile(digest, Histories.of(source, from)).writeInto(unfinished);
                    if (config.base() != null) {
                      BaseFiles.place(BaseFiles.locate(config.base()), unfinished);
                    }
                    model.describe(
                        ModelDescription.of(from.run(), from.round(), digest, config)
                            .naming(from.classes()));
                  });
              return out;
            });
  }

  /** Writes a text. */
  @FunctionalInterface
  public interface Text {
    void writeTo(Writer out) throws IOException;
  }

  /** Makes a file of a text; without a file, prints it. */
  public static void text(@Nullable Path out, PrintWriter otherwise, Text text) throws IOException {
    if (out == null) {
      text.writeTo(otherwise);
      otherwise.flush();
      return;
    }
    Path unused =
        write(
            out,
            () -> {
              NewTarget.file(
                  out,
                  bytes -> {
                    Writer writer =
                        new BufferedWriter(new OutputStreamWriter(bytes, StandardCharsets.UTF_8));
                    text.writeTo(writer);
                    writer.flush();
                  });
              return out;
            });
  }
}

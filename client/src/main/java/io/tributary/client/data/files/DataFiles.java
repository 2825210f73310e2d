package io.tributary.client.data.files;

import io.tributary.client.data.DataLimits;
import io.tributary.common.config.UserErrorException;
import java.nio.file.Path;
import java.util.List;

/**
 * The files of a site's data: one, or those of a directory with everything below it.
 *
 * <p>Files come in the order of their paths relative to the directory (compared by Unicode code
 * units, {@code /} between names), the same on every machine. Names that start with a dot are left
 * out, as is what Windows, macOS, Office and Spark put beside files; linked directories are not
 * followed.
 */
public final class DataFiles {

  private DataFiles() {}

  /**
   * The files at a path, in order; empty ones too.
   *
   * @throws UserErrorException if nothing is there or it cannot be listed
   */
  public static List<Path> at(Path path) {
    return FileListing.at(path, DataLimits.standard());
  }
}

package io.tributary.common.page;

import java.io.IOException;
import java.io.OutputStream;

/**
 * A file for the browser to save.
 *
 * @param bytes its length; −1 if that is not known beforehand
 */
public record Download(String name, String type, long bytes, Content content) implements Reply {
  /** Does the work, when the file is fetched. */
  public interface Content {
    /** Writes all of it. */
    void writeTo(OutputStream out) throws IOException;
  }
}

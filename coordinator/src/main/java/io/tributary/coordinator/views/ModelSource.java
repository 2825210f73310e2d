package io.tributary.coordinator.views;

import io.tributary.common.model.ModelDirectory;
import java.util.List;

/** Where the files of a job's model are read: in a home, or through the admin API. */
public interface ModelSource {
  /** A file of a model directory. */
  record Part(String name, long bytes, String sha256) {}

  /** All that is needed to use the model; nothing for a role that gets no models. */
  List<Part> parts();

  /** Some bytes of a file from an offset on; none at its end. */
  byte[] piece(String name, long offset);

  /**
   * Whether a model can have a file of this name. Neither end takes the other's word for a path.
   */
  static boolean isPart(String name) {
    return name.matches("[0-9a-f]{64}\\.(f32|base)")
        || name.equals(ModelDirectory.DESCRIPTION_FILE)
        || name.equals(ModelDirectory.TOKENIZER_FILE)
        || ModelDirectory.TOKENIZER_SETTINGS.contains(name);
  }
}

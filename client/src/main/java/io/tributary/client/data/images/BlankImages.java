package io.tributary.client.data.images;

import io.tributary.common.model.VisionRules.Window;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Names the images that show nothing, of which a model would still learn or predict a label. */
@NullMarked
final class BlankImages {
  private static final Logger LOG = LoggerFactory.getLogger(BlankImages.class);

  private final Set<String> logged = new HashSet<>(); // guarded by this

  /** The warning for these images through a job's window, or with null through their own. */
  public static Optional<String> among(List<StoredImage> images, @Nullable Window window) {
    List<String> blank =
        images.stream()
            .flatMap(image -> why(image, window).map(why -> image.name() + ": " + why).stream())
            .toList();
    return blank.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "%d of %d images show nothing, but still count. Take them out, or if a DICOM window hides them, set a fitting one by data.window in the job. %s%s"
                .formatted(
                    blank.size(),
                    images.size(),
                    blank.stream().limit(ImageListing.MAX_NAMED).collect(Collectors.joining("; ")),
                    blank.size() > ImageListing.MAX_NAMED ? "; and others" : ""));
  }

  private static Optional<String> why(StoredImage image, @Nullable Window window) {
    return window == null
        ? Optional.ofNullable(image.blank())
        : image.pixels(true, window).whyBlank();
  }

  /**
   * Logs the first images that a job's window leaves blank. A site does not know that window when
   * it checks its files, so it looks when a task decodes them.
   */
  public void notice(StoredImage image, @Nullable Window window, Pixels pixels) {
    if (window != null) {
      pixels.whyBlank().ifPresent(why -> log(image.name() + ": " + why));
    }
  }

  private synchronized void log(String warning) {
    if (logged.size() < ImageListing.MAX_NAMED && logged.add(warning)) {
      LOG.warn("{}", warning);
    }
  }
}

package io.tributary.client.data.images;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Resize;
import io.tributary.client.data.files.ImageFiles;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.ImageSize;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Reads images with their pixels: in folders by label, listed by a table, or in IDX files. */
public final class Pictures {
  /** Takes one picture; its label is empty if it has none, its place in the file counts from 1. */
  @FunctionalInterface
  public interface Sink {
    /** May leave by exception. */
    void picture(Path file, int place, String label, Picture picture);
  }

  private Pictures() {}

  /**
   * Reads all, in the order of their names.
   *
   * @throws UserErrorException naming the first files that cannot be read, and the remedy
   */
  public static void read(DataSource source, DataLimits limits, Sink sink) {
    List<String> broken = new ArrayList<>();
    for (ImageListing.Listed listed : ImageListing.of(source, limits, null)) {
      Path file = listed.file();
      try {
        if (ImageFiles.isIdx(file)) {
          IdxFiles.read(
              file,
              each ->
                  sink.picture(
                      file, each.place(), each.label(), each.picture().resized(source.resize())));
        } else {
          Images.read(
              file,
              (pixels, frame) ->
                  sink.picture(file, frame, listed.label(), Picture.of(pixels, source.resize())));
        }
      } catch (UserErrorException | UncheckedIOException e) {
        throw e;
      } catch (IOException | RuntimeException e) { // decoders throw all kinds on hostile bytes
        broken.add(ImageCheck.fault(file, e));
        if (broken.size() == ImageListing.MAX_NAMED) {
          break;
        }
      }
    }
    ImageCheck.requireNone(broken);
  }

  /** Decodes the frames of an image file's content, and resizes them. */
  public static List<Picture> decode(byte[] file, ImageSize size) throws IOException {
    List<Picture> frames = new ArrayList<>();
    Resize to = new Resize(size.width(), size.height());
    Images.decode(file, (pixels, frame) -> frames.add(Picture.of(pixels, to)));
    return frames;
  }
}

package io.tributary.client.data.tables;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.Resize;
import io.tributary.client.data.files.MemoryBounds;
import io.tributary.client.data.images.Picture;
import io.tributary.client.data.images.SiteImages;
import io.tributary.client.data.images.StoredImage;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.ImageSize;
import io.tributary.common.store.Sha256;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A table's images as a network from scratch reads them. Such a network reads each many times a
 * second, so pixels that were decoded are kept as long as there is room.
 */
@NullMarked
final class TablePictures {
  private final SiteImages images;
  private final @Nullable Resize resize;
  private final AtomicReferenceArray<@Nullable Picture> kept;
  private final AtomicLong room;

  TablePictures(SiteImages images, @Nullable Resize resize, DataLimits limits) {
    this.images = images;
    this.resize = resize;
    this.kept = new AtomicReferenceArray<>(images.count());
    this.room = new AtomicLong(MemoryBounds.room(limits));
  }

  SiteImages images() {
    return images;
  }

  Picture get(int row) {
    Picture picture = kept.get(row);
    if (picture == null) {
      StoredImage stored = images.get(row);
      picture =
          stored.held() != null
              ? stored.held().resized(resize)
              : Picture.of(stored.pixels(false, null), resize);
      if (room.addAndGet(-picture.bytes().length - MemoryBounds.BYTES_A_TEXT) >= 0) {
        kept.set(row, picture);
      }
    }
    return picture;
  }

  /** A digest of an image's pixels, or of its file if it is too large or has gone. */
  String digest(int row) {
    try {
      return Sha256.hex(get(row).bytes());
    } catch (IllegalArgumentException | UserErrorException unusable) {
      return Long.toHexString(images.identity(row));
    }
  }

  /** Why a model of that size cannot read an image, if so. Nothing is decoded. */
  Optional<String> misfit(int row, ImageSize wanted) {
    StoredImage stored = images.get(row);
    return resize == null
        ? Picture.misfit(stored.width(), stored.height(), wanted)
        : Picture.misfit(resize.width(), resize.height(), wanted);
  }
}

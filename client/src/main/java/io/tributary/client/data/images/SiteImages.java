package io.tributary.client.data.images;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Records;
import io.tributary.client.data.files.DamagedRecords;
import io.tributary.client.data.files.DataErrors;
import io.tributary.common.model.VisionRules;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The images of one site with their labels and patients. Their pixels stay in their files, and are
 * decoded when they are asked for. Immutable, and safe on any thread.
 */
@NullMarked
public final class SiteImages {
  private final List<StoredImage> images;
  private final boolean hasPersons;
  private final BlankImages blanks = new BlankImages();
  private @Nullable Records records; // guarded by this

  private SiteImages(List<StoredImage> images, boolean hasPersons) {
    this.images = List.copyOf(images);
    this.hasPersons = hasPersons;
  }

  /**
   * Lists the images of a source, and checks that each can be decoded.
   *
   * @param siteColumn of a table that lists the images of several sites; or null
   * @return the images of each site; without a column, all under the empty name
   * @throws io.tributary.common.config.UserErrorException naming files that are missing or damaged
   */
  public static SortedMap<String, SiteImages> read(DataSource source, @Nullable String siteColumn) {
    SortedMap<String, SiteImages> sites = new TreeMap<>();
    read(source, DataLimits.standard(), siteColumn, null, DamagedRecords.REFUSED).images.stream()
        .collect(Collectors.groupingBy(image -> Objects.toString(image.site(), "")))
        .forEach((site, own) -> sites.put(site, new SiteImages(own, source.person() != null)));
    return sites;
  }

  public static SiteImages read(
      DataSource source,
      DataLimits limits,
      @Nullable String siteColumn,
      @Nullable SiteImages earlier,
      DamagedRecords damaged) {
    List<StoredImage> all =
        new ImageCheck(
                source, Records::person, earlier == null ? List.of() : earlier.images, damaged)
            .all(ImageListing.of(source, limits, siteColumn, damaged));
    damaged.requireMostSound(all.size());
    if (all.isEmpty()) {
      throw DataErrors.failed(
          source.path() + " holds no images: name folders of them, or a table that lists them",
          null);
    }
    return new SiteImages(all, source.person() != null);
  }

  /** All images of these, in order. */
  public static SiteImages concat(Collection<SiteImages> parts) {
    return new SiteImages(
        parts.stream().flatMap(part -> part.images.stream()).toList(),
        parts.stream().anyMatch(part -> part.hasPersons));
  }

  /** The images with these indices. */
  public SiteImages select(int[] chosen) {
    return new SiteImages(IntStream.of(chosen).mapToObj(images::get).toList(), hasPersons);
  }

  /** Writes several sites' images into one file, for other machines that run the same build. */
  public static void pack(Collection<SiteImages> parts, Path archive) throws IOException {
    ImageArchive.write(parts.stream().map(part -> part.images).toList(), archive);
  }

  /** Reads what {@link #pack} wrote. The files go into a directory that the caller deletes. */
  public static List<SiteImages> unpack(Path archive, Path directory) throws IOException {
    return ImageArchive.read(archive, directory).stream()
        .map(part -> new SiteImages(part, part.stream().anyMatch(image -> image.person() != 0)))
        .toList();
  }

  public int count() {
    return images.size();
  }

  /** The label of an image, mapped by {@code data.labels}; empty if it has none. */
  public String label(int image) {
    return images.get(image).label();
  }

  /** The file that an image is in. */
  public Path file(int image) {
    return images.get(image).file();
  }

  /** A digest that is equal for the same frame of equal files. */
  public long identity(int image) {
    return images.get(image).identity();
  }

  /** A digest that is equal for all images of one patient, and without one for those of a file. */
  public long group(int image) {
    StoredImage stored = images.get(image);
    return stored.person() != 0 ? stored.person() : stored.content();
  }

  /** A digest of DICOM's Patient ID, which must stay at the site; 0 if the file has none. */
  public long patientId(int image) {
    return images.get(image).patientId();
  }

  /**
   * Names the images that show nothing.
   *
   * @param window of a job, for which all images are decoded again; null for each file's own
   */
  public Optional<String> blankWarning(VisionRules.@Nullable Window window) {
    return BlankImages.among(images, window);
  }

  /** Decodes an image at a model's size, as (channels, height, width) from 0 for black to 1. */
  public float[] pixels(int image, VisionRules rules) {
    Pixels pixels = images.get(image).pixels(true, rules.window());
    blanks.notice(images.get(image), rules.window(), pixels);
    return Preprocessing.resized(pixels, rules);
  }

  /** The records of a private job: its patients, or else its images. */
  public synchronized Records records() {
    if (records == null) {
      records =
          new Records(
              images.stream().mapToLong(this::recordName).toArray(),
              hasPersons,
              images.stream().anyMatch(StoredImage::tellsPatient));
    }
    return records;
  }

  private long recordName(StoredImage image) {
    return hasPersons ? image.person() : Records.name(image.identity() + "\0" + image.label());
  }

  public StoredImage get(int image) {
    return images.get(image);
  }

  /** Returns a hash of each image's person, or {@link Records#NOBODY}. */
  public LongStream persons() {
    return images.stream().mapToLong(StoredImage::person);
  }
}

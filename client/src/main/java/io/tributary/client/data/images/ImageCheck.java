package io.tributary.client.data.images;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.files.DamagedRecords;
import io.tributary.client.data.files.DataErrors;
import io.tributary.client.data.files.FileChanges;
import io.tributary.client.data.files.ImageFiles;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.ImageSize;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Semaphore;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decodes each listed file once, so that a damaged one is named before a job counts on the site. No
 * pixel is kept.
 */
@NullMarked
public final class ImageCheck {
  private static final Logger LOG = LoggerFactory.getLogger(ImageCheck.class);

  /** So many files are checked side by side between two looks at the faults and the clock. */
  private static final int GROUP = 256;

  /** A larger file is decoded alone, because a few at once might fill the heap. */
  private static final long MAX_SHARED_BYTES = 2L << 20;

  /** A small file may hold a large image, so a small heap decodes fewer at once. */
  private static final Semaphore DECODERS =
      new Semaphore((int) Math.min(GROUP, Math.max(1, Runtime.getRuntime().maxMemory() >> 27)));

  private static final Duration QUIET = Duration.ofSeconds(15);

  /** Said of an image for which {@link #isNearlyBlack} holds. */
  public static final String NEARLY_BLACK =
      "it has 16 bits but uses at most 12, so the model sees it nearly black: scale its values to the full range, or save it as DICOM";

  private record Checked(List<StoredImage> images, @Nullable String fault) {}

  private final DataSource source;
  private final DamagedRecords damaged;
  private final ToLongFunction<String> persons;
  private final Map<Path, List<StoredImage>> earlier;
  private final NavigableSet<Path> dark = new ConcurrentSkipListSet<>();
  private final Map<String, String> jobLabels = new ConcurrentHashMap<>();

  /**
   * Checks the files of one source.
   *
   * @param earlier of the reading before; a file that has not changed since is not opened
   */
  public ImageCheck(
      DataSource source,
      ToLongFunction<String> persons,
      List<StoredImage> earlier,
      DamagedRecords damaged) {
    this.damaged = damaged;
    this.source = source;
    this.persons = persons;
    this.earlier = earlier.stream().collect(Collectors.groupingBy(StoredImage::file));
  }

  /**
   * The images of these files, in their order.
   *
   * @throws UserErrorException naming the first files that cannot be read
   */
  public List<StoredImage> all(List<ImageListing.Listed> files) {
    List<StoredImage> images = new ArrayList<>(files.size());
    List<String> faults = new ArrayList<>();
    long told = System.nanoTime();
    for (int first = 0;
        first < files.size() && faults.size() < ImageListing.MAX_NAMED;
        first += GROUP) {
      for (Checked checked :
          files.subList(first, Math.min(files.size(), first + GROUP)).parallelStream()
              .map(this::check)
              .toList()) {
        images.addAll(checked.images());
        if (checked.fault() != null && faults.size() < ImageListing.MAX_NAMED) {
          faults.add(checked.fault());
        }
      }
      if (Thread.currentThread().isInterrupted()) {
        throw UserErrorException.failed(
            "the check of the images in " + source.path() + " was stopped");
      } else if (System.nanoTime() - told > QUIET.toNanos()) {
        LOG.info("checking the images in {}: {} of {} files", source.path(), first, files.size());
        told = System.nanoTime();
      }
    }
    requireNone(faults);
    if (!dark.isEmpty()) {
      LOG.warn("{} of the images are like {}: {}", dark.size(), dark.first(), NEARLY_BLACK);
    }
    return images;
  }

  /** Throws if any file cannot be read. */
  public static void requireNone(List<String> faults) {
    if (!faults.isEmpty()) {
      throw DataErrors.failed(
          String.join("\n  ", faults)
              + (faults.size() < ImageListing.MAX_NAMED
                  ? ""
                  : "\n  the files after it were not looked at"),
          null);
    }
  }

  /** Scanners often store 12 bits in a PNG or TIFF of 16, which does not say so. */
  public static boolean isNearlyBlack(Pixels pixels) {
    int values = pixels.width() * pixels.height() * pixels.channels();
    return pixels.deep()
        && IntStream.range(0, values).allMatch(at -> pixels.values().applyAsDouble(at) < 1.0 / 16)
        && IntStream.range(0, values).anyMatch(at -> pixels.values().applyAsDouble(at) > 0);
  }

  /** The sentence that names a bad file. */
  public static String fault(Path file, Exception cause) {
    return cause instanceof NoSuchFileException
        ? "the image " + file + " is missing: put it back, or take it out of the data"
        : "%s cannot be read as an image (%s): convert it, or take it out"
            .formatted(file, cause instanceof EOFException ? "it is cut short" : OneLine.of(cause));
  }

  private Checked check(ImageListing.Listed listed) {
    if (listed.isBlank()) {
      return blank(listed);
    }
    Path file = listed.file();
    List<StoredImage> images = new ArrayList<>(1);
    try {
      long stamp =
          StoredImage.digest(FileChanges.attributes(file).getBytes(StandardCharsets.UTF_8));
      List<StoredImage> known = earlier.getOrDefault(file, List.of());
      if (ImageFiles.isIdx(file)) {
        IdxFiles.read(
            file,
            each ->
                images.add(
                    image(
                        listed,
                        each.place(),
                        each.label().intern(),
                        each.picture().size().width(),
                        each.picture().size().height(),
                        StoredImage.digest(each.picture().bytes()),
                        0,
                        null,
                        stamp,
                        each.picture())));
      } else if (!known.isEmpty() && known.get(0).stamp() == stamp) {
        known.forEach(same ->
            images.add(
                image(
                    listed,
                    same.frame(),
                    listed.label(),
                    same.width(),
                    same.height(),
                    same.content(),
                    same.patientId(),
                    same.blank(),
                    stamp,
                    null)));
      } else if (Files.size(file) > MAX_SHARED_BYTES) {
        synchronized (this) {
          decode(listed, stamp, images);
        }
      } else {
        DECODERS.acquireUninterruptibly();
        try {
          decode(listed, stamp, images);
        } finally {
          DECODERS.release();
        }
      }
      return new Checked(images, null);
    } catch (IOException | RuntimeException e) { // decoders throw all kinds on hostile bytes
      if (!damaged.areBlanked() || ImageFiles.isIdx(file)) {
        return new Checked(List.of(), fault(file, e));
      }
      damaged.note(file, 0);
      return blank(listed);
    }
  }

  /** One black pixel without a label, which keeps the place and the person of a damaged image. */
  private Checked blank(ImageListing.Listed listed) {
    long person = listed.person() == null ? 0 : persons.applyAsLong(listed.person());
    long content = StoredImage.digest(listed.file().toString().getBytes(StandardCharsets.UTF_8));
    Picture black = new Picture(new ImageSize(1, 1, 1), new byte[1]);
    return new Checked(
        List.of(
            new StoredImage(
                listed.file(), 1, "", "", person, 0, null, listed.site(), 1, 1, content, 0, black)),
        null);
  }

  private void decode(ImageListing.Listed listed, long stamp, List<StoredImage> into)
      throws IOException {
    byte[] bytes = Images.bytes(listed.file());
    long content = StoredImage.digest(bytes);
    long patientId = Images.patient(bytes).map(id -> persons.applyAsLong(id.key())).orElse(0L);
    Images.decode(
        bytes,
        (pixels, frame) -> {
          if (frame == 1 && isNearlyBlack(pixels)) {
            dark.add(listed.file());
          }
          into.add(
              image(
                  listed,
                  frame,
                  listed.label(),
                  pixels.width(),
                  pixels.height(),
                  content,
                  patientId,
                  pixels.whyBlank().orElse(null),
                  stamp,
                  null));
        });
  }

  private StoredImage image(
      ImageListing.Listed listed,
      int frame,
      String label,
      int width,
      int height,
      long content,
      long patientId,
      @Nullable String blank,
      long stamp,
      @Nullable Picture held) {
    return new StoredImage(
        listed.file(),
        frame,
        label,
        jobLabels.computeIfAbsent(label, this::jobLabel),
        listed.person() == null ? 0 : persons.applyAsLong(listed.person()),
        patientId,
        blank,
        listed.site(),
        width,
        height,
        content,
        stamp,
        held);
  }

  /** A cell is mapped as a whole, or else label by label. */
  private String jobLabel(String own) {
    String whole = source.labelFor(own);
    List<String> parts = Stream.of(own.split("[,;|]", -1)).map(Words::strip).toList();
    List<String> mapped = parts.stream().map(source::labelFor).toList();
    return !whole.equals(own) || mapped.equals(parts) ? whole : String.join("|", mapped);
  }
}

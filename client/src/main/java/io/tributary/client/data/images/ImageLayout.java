package io.tributary.client.data.images;

import io.tributary.client.data.files.ImageFiles;
import io.tributary.common.config.OneLine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Notices what published data sets keep beside their training images: test images and masks. */
@NullMarked
final class ImageLayout {
  private static final Pattern MASK =
      word("masks?|seg|segmentations?|gt|ground.?truth|annotations?|label.?maps?");

  /** So many files that are named like masks are opened. */
  private static final int LOOKED_AT = 8;

  private enum Side {
    TRAINING("train(ing)?(set)?"),
    VALIDATION("(val|valid|validation|dev)(set)?"),
    TEST("test(ing)?(set)?");

    private final Pattern name;

    Side(String name) {
      this.name = word(name);
    }
  }

  private ImageLayout() {}

  private static Pattern word(String words) {
    return Pattern.compile("(?i)(?<!\\p{L})(" + words + ")(?!\\p{L})");
  }

  /**
   * Says if folders or tables side by side are named as the parts of a split. One such name alone
   * may be a class, as "train" is among vehicles.
   *
   * @param parts folders and tables below the root
   */
  public static Optional<String> split(Path root, Stream<Path> parts) {
    Map<Path, Map<Side, Path>> byParent = new TreeMap<>();
    parts
        .distinct()
        .flatMap(part -> Stream.iterate(part, at -> isBelow(root, at), Path::getParent))
        .forEach(part ->
            Stream.of(Side.values())
                .filter(side -> side.name.matcher(name(part)).find())
                .findFirst()
                .ifPresent(side ->
                    byParent
                        .computeIfAbsent(part.getParent(), any -> new EnumMap<>(Side.class))
                        .putIfAbsent(side, part)));
    return byParent.values().stream()
        .filter(sides -> sides.size() > 1)
        .findFirst()
        .map(sides -> sides.values().stream().map(Path::toString).collect(Collectors.joining(", ")))
        .map(names ->
            OneLine.of(names, Integer.MAX_VALUE)
                + " seem to be the parts of a split, so test images would be trained on: name only the training images, and keep the others apart for simulate --test or evaluate. If they are sites or classes, rename them");
  }

  private static boolean isBelow(Path root, Path part) {
    return part != null && part.startsWith(root) && !part.equals(root);
  }

  private static String name(Path file) {
    return String.valueOf(file.getFileName());
  }

  /**
   * Says if some of the files are segmentation masks. A name alone is no proof, as "mask" is a
   * class among photographs of faces: the file must be named after an image, or look like a mask.
   */
  public static Optional<String> masks(Path root, List<Path> files) {
    List<Path> named =
        files.stream()
            .filter(file -> MASK.matcher(root.relativize(file).toString()).find())
            .filter(ImageFiles::isImage)
            .toList();
    if (named.isEmpty()) {
      return Optional.empty();
    }
    Set<Path> stems =
        files.stream()
            .map(file -> file.resolveSibling(stem(name(file))))
            .collect(Collectors.toSet());
    int step = Math.max(1, named.size() / LOOKED_AT);
    return named.stream()
        .filter(file -> isNamedAfterAnother(file, stems))
        .findFirst()
        .or(() ->
            IntStream.iterate(0, at -> at < named.size(), at -> at + step)
                .mapToObj(named::get)
                .filter(file -> named.size() < files.size() && hasFewShades(file))
                .findFirst())
        .map(mask ->
            "files such as %s seem to be segmentation masks, which give the class away and would count as images: move them elsewhere, or list the images in a table"
                .formatted(OneLine.of(mask.toString(), Integer.MAX_VALUE)));
  }

  private static String stem(String name) {
    return name.replaceFirst("\\.[^.]*$", "").toLowerCase(Locale.ROOT);
  }

  /** As 7_mask.png and 7_mask_1.png are after 7.jpg. */
  private static boolean isNamedAfterAnother(Path file, Set<Path> stems) {
    String own = stem(name(file));
    String other = own.replaceFirst("[-_. ]*" + MASK.pattern() + "[-_. 0-9]*$", "");
    return !other.equals(own) && stems.contains(file.resolveSibling(other));
  }

  /** A mask that was saved as JPEG has more shades, but nearly all are close to black or white. */
  private static boolean hasFewShades(Path file) {
    try {
      Pixels pixels = Images.frame(Images.bytes(file), 1);
      int count = pixels.width() * pixels.height() * pixels.channels();
      int[] shades = new int[256];
      for (int at = 0; at < count; at++) {
        shades[(int) Math.round(255 * pixels.values().applyAsDouble(at))]++;
      }
      return IntStream.of(shades).filter(pixelsOfShade -> pixelsOfShade > 0).count() <= 16
          || IntStream.range(16, 240).map(shade -> shades[shade]).sum() < 0.03 * count;
    } catch (IOException | RuntimeException e) {
      return false; // the check of all images names it
    }
  }
}

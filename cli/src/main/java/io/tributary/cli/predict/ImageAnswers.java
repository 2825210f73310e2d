package io.tributary.cli.predict;

import io.tributary.cli.Usage;
import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Rows;
import io.tributary.client.data.images.Images;
import io.tributary.client.data.images.Preprocessing;
import io.tributary.client.data.internal.files.FileFormats;
import io.tributary.client.data.internal.files.SourceKeys;
import io.tributary.client.data.internal.images.ImageCheck;
import io.tributary.client.data.internal.images.ImageColumns;
import io.tributary.client.data.internal.images.ImageListing;
import io.tributary.client.data.internal.images.StoredImage;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.training.TextClassifier;
import io.tributary.training.engine.BatchImage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** A pretrained model's class, labels or number for image files. */
@NullMarked
final class ImageAnswers implements AutoCloseable {
  private final HeadRules head;
  private final VisionRules vision;
  private final TextClassifier classifier;

  ImageAnswers(AskedModel model) {
    TextModelConfig config = model.description().textConfig();
    head = config.head();
    vision = VisionRules.of(config).orElseThrow();
    classifier = new TextClassifier(config, model.weights().get());
  }

  /** A file, and the cells that stand before its answers. */
  record Row(Path file, List<String> cells) {}

  /** The files to answer, and the names of their cells. */
  record Asked(List<String> names, List<Row> rows) {}

  /** One image, those of a directory, or those that a table lists, each with its row. */
  static Asked asked(DataSource stated) {
    Path path = SourceKeys.location(stated);
    Optional<ImageColumns> table =
        Files.isDirectory(path) ? Optional.empty() : ImageColumns.of(stated);
    Usage.require(
        table.isPresent() || !FileFormats.hasRows(DataFormat.at(path)) || !Files.exists(path),
        "the model reads images, but no column of "
            + path
            + " names image files that are there: name that column by --image");
    DataSource source =
        table.map(ImageColumns::unlabelled).orElseGet(() -> DataSource.of(stated.path()));
    List<Path> files =
        ImageListing.of(source, DataLimits.standard(), null).stream()
            .map(ImageListing.Listed::file)
            .toList();
    Usage.require(!files.isEmpty(), path + " holds no images: name one, or a folder of them");
    if (table.isEmpty()) {
      return new Asked(
          List.of("file"),
          files.stream().map(file -> new Row(file, List.of(file.toString()))).toList());
    }
    List<String> names = new ArrayList<>();
    List<List<String>> cells = new ArrayList<>();
    Rows.ofTable(
        source,
        DataLimits.standard(),
        header -> {
          names.addAll(header);
          return (file, line, row) -> cells.add(List.of(row));
        });
    Usage.require(cells.size() == files.size(), path + " has changed while it was read: try again");
    return new Asked(
        names,
        IntStream.range(0, files.size())
            .mapToObj(at -> new Row(files.get(at), cells.get(at)))
            .toList());
  }

  /** An answer for each frame of a file; for a file that cannot be read, one that says why. */
  List<Answer> of(Path file) {
    List<float[]> frames = new ArrayList<>();
    List<String> notes = new ArrayList<>();
    List<Answer> answers = new ArrayList<>();
    try {
      byte[] bytes = Images.bytes(file);
      Images.dropColourProfile(bytes);
      Images.decode(
          bytes,
          StoredImage.forDecoder(vision.window()),
          (pixels, frame) -> {
            notes.add(
                pixels
                    .whyBlank()
                    .orElseGet(
                        () -> ImageCheck.isNearlyBlack(pixels) ? ImageCheck.NEARLY_BLACK : ""));
            frames.add(Preprocessing.resized(pixels, vision));
          });
    } catch (IOException | RuntimeException e) { // decoders throw all kinds on hostile bytes
      return List.of(Answer.none(ImageCheck.fault(file, e)));
    }
    for (float[] frame : frames) {
      double[] logits =
          classifier.logits(
              new BatchImage(() -> Preprocessing.normalized(frame.clone(), vision), null));
      answers.add(new Answer(TextAnswers.ofLogits(head, logits), "", notes.get(answers.size())));
    }
    return answers;
  }

  @Override
  public void close() {
    classifier.close();
  }
}

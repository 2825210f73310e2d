package io.tributary.client.predict;

import io.tributary.client.data.images.ImageCheck;
import io.tributary.client.data.images.Images;
import io.tributary.client.data.images.Preprocessing;
import io.tributary.client.data.images.StoredImage;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.training.ModelLogits;
import io.tributary.training.engine.BatchImage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Predicts a pretrained model's class, labels or number for images. */
public final class ImagePredictor implements Predictor<byte[], Prediction> {
  /** What a message calls an image that has no file. */
  static final Path UNNAMED = Path.of("the input");

  private final HeadRules head;
  private final VisionRules vision;
  private final OutputDecoder outputs;
  private final ModelLogits logits;

  private interface Content {
    byte[] read() throws IOException;
  }

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Frame(float[] pixels, String note) {}

  public ImagePredictor(AskedModel model, OutputDecoder outputs) {
    TextModelConfig config = model.description().textConfig();
    this.head = config.head();
    this.vision = VisionRules.of(config).orElseThrow();
    this.outputs = outputs;
    this.logits = new ModelLogits(config, model.weights().get());
  }

  @Override
  public List<Prediction> predictAll(List<? extends byte[]> images) {
    List<List<Prediction>> all = new ArrayList<>();
    logits.compute(
        images.size(),
        sink -> {
          for (byte[] image : images) {
            all.add(add(UNNAMED, image::clone, true, sink));
          }
        });
    return all.stream().map(frames -> frames.get(0)).toList();
  }

  /**
   * Answers each frame of each file. A file that cannot be read gets one answer, which says why.
   */
  public List<List<Prediction>> predictFrames(List<Path> files) {
    List<List<Prediction>> all = new ArrayList<>();
    logits.compute(
        files.size(),
        sink -> files.forEach(file -> all.add(add(file, () -> Images.bytes(file), false, sink))));
    return all;
  }

  /** Returns the list that the sink's callbacks will fill. */
  private List<Prediction> add(
      Path name, Content content, boolean onlyFirst, ModelLogits.Sink sink) {
    List<Frame> frames = new ArrayList<>();
    try {
      byte[] bytes = content.read();
      Images.dropColourProfile(bytes);
      Images.decode(
          bytes,
          StoredImage.forDecoder(vision.window()),
          (pixels, frame) ->
              frames.add(
                  new Frame(
                      Preprocessing.resized(pixels, vision),
                      pixels
                          .whyBlank()
                          .orElseGet(() ->
                              ImageCheck.isNearlyBlack(pixels) ? ImageCheck.NEARLY_BLACK : ""))));
    } catch (IOException | RuntimeException e) { // decoders throw all kinds on hostile bytes
      return List.of(new Prediction.Unanswered(ImageCheck.fault(name, e)));
    }
    List<Prediction> answers = new ArrayList<>();
    for (Frame frame : onlyFirst ? frames.subList(0, 1) : frames) {
      String note =
          onlyFirst ? (noteOnFirstOf(frames.size()) + " " + frame.note()).strip() : frame.note();
      sink.add(
          one ->
              one.setImage(
                  0,
                  new BatchImage(
                      () -> Preprocessing.normalized(frame.pixels().clone(), vision), null)),
          rows -> answers.add(outputs.ofLogits(head, rows.get(0), note)));
    }
    return Collections.unmodifiableList(answers);
  }

  static String noteOnFirstOf(int frames) {
    return frames == 1 ? "" : "This is the first of " + frames + " frames.";
  }

  @Override
  public void close() {
    logits.close();
  }
}

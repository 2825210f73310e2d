package io.tributary.client.predict;

import io.tributary.client.data.images.ImageCheck;
import io.tributary.client.data.images.Picture;
import io.tributary.client.data.images.Pictures;
import io.tributary.common.model.ImageSize;
import io.tributary.training.table.ScaledRows;
import io.tributary.training.table.TableEngine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;

/** Predicts for images with a network that was trained from scratch. */
public final class PixelPredictor implements Predictor<byte[], Prediction> {
  private final ImageSize size;
  private final OutputDecoder outputs;
  private final TableEngine engine;

  public PixelPredictor(AskedModel model, OutputDecoder outputs) {
    this.size = model.description().table().image();
    this.outputs = outputs;
    this.engine = new TableEngine(model.description().table(), model.weights().get());
  }

  /** Resizes each image to the model's size. */
  @Override
  public List<Prediction> predictAll(List<? extends byte[]> images) {
    Prediction[] all = new Prediction[images.size()];
    List<Picture> readable = new ArrayList<>();
    List<Consumer<double[]>> callbacks = new ArrayList<>();
    for (int i = 0; i < all.length; i++) {
      int place = i;
      try {
        List<Picture> frames = Pictures.decode(images.get(i), size);
        String note = ImagePredictor.noteOnFirstOf(frames.size());
        readable.add(frames.get(0));
        callbacks.add(values -> all[place] = outputs.of(values, note));
      } catch (IOException | RuntimeException e) { // decoders throw all kinds on hostile bytes
        all[i] = new Prediction.Unanswered(ImageCheck.fault(ImagePredictor.UNNAMED, e));
      }
    }
    Iterator<double[]> values = compute(readable);
    callbacks.forEach(callback -> callback.accept(values.next()));
    return List.of(all);
  }

  /** An image of another size gets no answer. */
  public List<Prediction> predictDecoded(List<Picture> images) {
    Iterator<double[]> values =
        compute(images.stream().filter(image -> image.misfit(size).isEmpty()).toList());
    return images.stream()
        .map(image ->
            image
                .misfit(size)
                .<Prediction>map(Prediction.Unanswered::new)
                .orElseGet(() -> outputs.of(values.next(), "")))
        .toList();
  }

  private Iterator<double[]> compute(List<Picture> images) {
    return engine
        .predictAll(
            new ScaledRows(
                images.size(), (row, into) -> images.get(row).read(size.channels(), into)))
        .iterator();
  }

  @Override
  public void close() {
    engine.close();
  }
}

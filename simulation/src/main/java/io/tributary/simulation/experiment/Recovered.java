package io.tributary.simulation.experiment;

import static io.tributary.simulation.experiment.Experiments.fileName;

import io.tributary.common.model.ImageSize;
import io.tributary.common.page.Sheet;
import io.tributary.simulation.attack.Corpus;
import io.tributary.simulation.attack.Defence;
import io.tributary.simulation.attack.Trial;
import java.awt.image.BufferedImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import javax.imageio.ImageIO;

/** Shows what attacks have recovered under each defence, beside the truth. */
final class Recovered {
  private static final int SHOWN_PICTURES = 6;
  private static final int PICTURE_PIXELS = 84; // of a side, at least

  private final List<Defence> defences;

  Recovered(List<Defence> defences) {
    this.defences = defences;
  }

  static double[] original(Trial.Finding found) {
    return ((Corpus.Rows) found.truth()).input(0);
  }

  /** An attacker knows that pixels are 0 to 1. */
  static double[] recovered(Trial.Finding found) {
    return DoubleStream.of(found.answer()).map(pixel -> Math.max(0, Math.min(1, pixel))).toArray();
  }

  /**
   * A line for each of the first sites: its picture, and then what was recovered under each
   * defence.
   */
  Sheet.Picture picture(Corpus.Rows corpus, String attack, List<List<Trial.Finding>> byDefence)
      throws IOException {
    ImageSize size = corpus.job().data().image();
    int zoom = Math.max(1, PICTURE_PIXELS / Math.max(size.width(), size.height()));
    int width = (size.width() + 1) * zoom;
    int height = (size.height() + 1) * zoom;
    BufferedImage image =
        new BufferedImage(
            (byDefence.size() + 1) * width, SHOWN_PICTURES * height, BufferedImage.TYPE_INT_ARGB);
    for (int site = 0; site < SHOWN_PICTURES; site++) {
      for (int column = 0; column <= byDefence.size(); column++) {
        Trial.Finding found = byDefence.get(Math.max(0, column - 1)).get(site);
        double[] pixels = column == 0 ? original(found) : recovered(found);
        for (int at = 0; at < size.width() * size.height() * zoom * zoom; at++) {
          int x = at % (size.width() * zoom);
          int y = at / (size.width() * zoom);
          int colour = 0xff;
          for (int channel = 0; channel < 3; channel++) {
            colour =
                colour << 8
                    | (int)
                        Math.round(
                            255
                                * pixels[
                                    (y / zoom * size.width() + x / zoom) * size.channels()
                                        + channel % size.channels()]);
          }
          image.setRGB(column * width + x, site * height + y, colour);
        }
      }
    }
    ByteArrayOutputStream png = new ByteArrayOutputStream();
    ImageIO.write(image, "png", png);
    String file = fileName(corpus.name() + " " + attack) + ".png";
    return new Sheet.Picture(
        corpus.name() + ": " + attack,
        "From the left: the original, "
            + defences.stream().map(Defence::name).collect(Collectors.joining(", "))
            + ".",
        file,
        png.toByteArray());
  }

  Sheet.Text words(Corpus.Passages corpus, String attack, List<List<Trial.Finding>> byDefence) {
    Corpus.Passages truth = (Corpus.Passages) byDefence.get(0).get(0).truth();
    Function<IntStream, String> text =
        tokens ->
            tokens
                .filter(token -> token < corpus.words().size())
                .mapToObj(corpus.words()::get)
                .sorted()
                .collect(Collectors.joining(" "));
    StringBuilder lines =
        new StringBuilder("read: " + text.apply(truth.read().stream().mapToInt(token -> token)));
    for (int d = 0; d < defences.size(); d++) {
      lines
          .append("\n\n")
          .append(defences.get(d).name())
          .append(": ")
          .append(text.apply(Trial.highest(byDefence.get(d).get(0).answer(), truth.read().size())));
    }
    return new Sheet.Text(corpus.name() + ": " + attack + " of one site", lines.toString());
  }
}

package io.tributary.lab.finetune;

import io.tributary.common.store.Json;
import io.tributary.examples.shakespeare.SpeakingRole;
import io.tributary.examples.shakespeare.SpokenPlays;
import java.awt.image.BufferedImage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import javax.imageio.ImageIO;

/**
 * The benchmarks' data where the user names none, from the three plays that come with the program,
 * and drawn images.
 */
public final class PlayData {
  private static final int IMAGES = 64;
  private static final int IMAGE_EDGE = 300;

  private PlayData() {}

  private record Speech(SpeakingRole role, String text) {}

  private static List<Speech> speeches(int leastCharacters, int mostCharacters) throws IOException {
    List<Speech> all = new ArrayList<>();
    for (SpeakingRole role : SpokenPlays.read()) {
      Stream.of(role.text().split("\n\n", -1))
          .filter(text -> text.length() >= leastCharacters && text.length() <= mostCharacters)
          .distinct()
          .forEach(text -> all.add(new Speech(role, text.strip().replace('\n', ' '))));
    }
    Collections.shuffle(all, new Random(0));
    return all;
  }

  /** Writes conversations in which a role is asked for a speech. */
  public static Path conversations(Path directory) throws IOException {
    List<String> lines = new ArrayList<>();
    for (Speech speech : speeches(150, 700)) {
      lines.add(
          Json.MAPPER.writeValueAsString(
              Map.of(
                  "messages",
                  List.of(
                      Map.of(
                          "role", "user", "content", "What does " + speech.role().name() + " say?"),
                      Map.of("role", "assistant", "content", speech.text())))));
    }
    return Files.write(directory.resolve("chat.jsonl"), lines);
  }

  /** Writes images of stripes, in a folder for each of two directions. */
  public static Path images(Path directory) throws IOException {
    Path all = directory.resolve("images");
    Random random = new Random(0);
    for (int index = 0; index < IMAGES; index++) {
      boolean upright = index % 2 == 0;
      int[] colours = random.ints(2).toArray();
      int stripe = random.nextInt(4, 40);
      BufferedImage image = new BufferedImage(IMAGE_EDGE, IMAGE_EDGE, BufferedImage.TYPE_INT_RGB);
      for (int y = 0; y < IMAGE_EDGE; y++) {
        for (int x = 0; x < IMAGE_EDGE; x++) {
          image.setRGB(x, y, colours[(upright ? x : y) / stripe % 2]);
        }
      }
      Path folder = Files.createDirectories(all.resolve(upright ? "upright" : "level"));
      ImageIO.write(image, "png", folder.resolve(index + ".png").toFile());
    }
    return all;
  }

  /** Writes the longer speeches as one text. */
  public static Path plainText(Path directory) throws IOException {
    return Files.write(
        directory.resolve("plain.txt"), speeches(150, 700).stream().map(Speech::text).toList());
  }

  /** Writes short speeches, labelled by their play, dealt out to a file for each site. */
  public static List<Path> texts(Path directory, int sites) throws IOException {
    List<Speech> all = speeches(15, 250);
    List<Path> files = new ArrayList<>();
    for (int site = 0; site < sites; site++) {
      StringBuilder csv = new StringBuilder("text,label\n");
      for (int at = site; at < all.size(); at += sites) {
        csv.append(
            "\"%s\",%s\n"
                .formatted(all.get(at).text().replace("\"", "\"\""), all.get(at).role().play()));
      }
      files.add(Files.writeString(directory.resolve("texts-" + site + ".csv"), csv));
    }
    return files;
  }
}

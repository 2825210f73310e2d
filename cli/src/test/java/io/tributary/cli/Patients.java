package io.tributary.cli;

import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.Stream;

/** The rows of two public studies, which the repository lacks, or seeded rows of the same form. */
enum Patients {
  INVENTED,
  REAL;

  static final String OF_HEARTS = "io.tributary.cli.Patients#ofHearts";
  static final String OF_LUNG = "io.tributary.cli.Patients#ofLung";

  private static final String SHARED = System.getProperty("tributary.shared", "../../shared");
  private static final Path HEARTS =
      Path.of(System.getProperty("tributary.hearts", SHARED + "/data/heart"));
  private static final Path LUNG = Path.of(SHARED, "data/lung/lung.csv");

  private record Hospital(String file, int healthy, int ill) {}

  private static final List<Hospital> HOSPITALS =
      List.of(
          new Hospital("processed.cleveland.data", 200, 100),
          new Hospital("processed.hungarian.data", 150, 100),
          new Hospital("processed.switzerland.data", 50, 100),
          new Hospital("processed.va.data", 50, 200));

  static List<Patients> ofHearts() {
    return Files.exists(HEARTS) ? List.of(values()) : List.of(INVENTED);
  }

  static List<Patients> ofLung() {
    return Files.exists(LUNG) ? List.of(values()) : List.of(INVENTED);
  }

  /** Writes the four hospitals' files into a new directory. */
  Path hearts(Path directory) throws IOException {
    Files.createDirectory(directory);
    Random random = new Random(1);
    for (Hospital hospital : HOSPITALS) {
      Files.writeString(
          directory.resolve(hospital.file()),
          this == REAL
              ? Files.readString(HEARTS.resolve(hospital.file()))
              : rows(hospital, random));
    }
    return directory;
  }

  /** Four in five are men, and one in ten has no measured cholesterol. */
  private static String rows(Hospital hospital, Random random) {
    StringBuilder rows = new StringBuilder();
    for (int i = 0; i < hospital.healthy() + hospital.ill(); i++) {
      int ill = i < hospital.ill() ? 1 : 0;
      rows.append(
          String.format(
              Locale.ROOT,
              "%d,%d,%d,%d,%d,%d,%d,%d,%d,%.1f,?,?,?,%d\n",
              35 + random.nextInt(35) + 5 * ill,
              i % 5 == 0 ? 0 : 1,
              random.nextInt(10) < 2 + 5 * ill ? 4 : 1 + random.nextInt(3),
              100 + random.nextInt(70),
              i % 10 == 3 ? 0 : 160 + random.nextInt(170),
              random.nextInt(2),
              random.nextInt(3),
              110 + random.nextInt(80) - 25 * ill,
              random.nextInt(10) < 2 + 5 * ill ? 1 : 0,
              2 * random.nextDouble() + 0.5 * ill,
              ill * (1 + random.nextInt(4))));
    }
    return rows.toString();
  }

  /** Copies the hospitals' examples, whose recipe then pins the files in {@code hearts}. */
  void examples(Path hearts, Path directory) throws IOException {
    for (String example : List.of("hearts", "reproduce/heart")) {
      Path copy = Files.createDirectories(directory.resolve(example));
      try (Stream<Path> files = Files.list(Path.of("../examples", example))) {
        for (Path file : files.toList()) {
          Files.copy(file, copy.resolve(file.getFileName()));
        }
      }
    }
    if (this == INVENTED) {
      Path recipe = directory.resolve("reproduce/heart/table.yaml");
      for (Hospital hospital : HOSPITALS) {
        String digest = Sha256.hex(Files.readAllBytes(hearts.resolve(hospital.file())));
        Files.writeString(
            recipe,
            Files.readString(recipe).replaceFirst("(?<=" + hospital.file() + ": ).*", digest));
      }
    }
  }

  /** Writes 228 patients of 18 sites, of whom one has no site. */
  Path lung(Path file) throws IOException {
    if (this == REAL) {
      return Files.copy(LUNG, file);
    }
    Random random = new Random(1);
    StringBuilder rows = new StringBuilder("inst,time,status,age,sex\n");
    for (int i = 0; i < 228; i++) {
      int sex = 1 + random.nextInt(2);
      int death = 5 - (int) (280 * sex * StrictMath.log(random.nextDouble()));
      int leaves = 200 + random.nextInt(820);
      rows.append(
          "%s,%s,%s,%s,%s\n"
              .formatted(
                  i == 0 ? "" : 1 + i % 18,
                  Math.min(death, leaves),
                  death < leaves ? 2 : 1,
                  40 + random.nextInt(40),
                  sex));
    }
    return Files.writeString(file, rows);
  }
}

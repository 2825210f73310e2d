package io.tributary.cli;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The files of three unequal sites. Records are numbered through all sites. */
@NullMarked
enum SiteFiles {
  TABLE,
  RARE_VALUES,
  RARE_CLASS,
  /** Each site has its own delimiter, encoding, decimal sign, spellings and order of columns. */
  DIALECTS,
  /** The first file has a column that the others lack. */
  EXTRA_COLUMN,
  TABLE_FORMATS,
  TEXTS,
  /** Each site has its own format and spells its labels in its own way. Some texts have none. */
  TEXT_DIALECTS,
  TEXT_FOLDERS,
  LABEL_SETS,
  ENTITIES,
  /** Only the first site calls the column of its numbers "target". */
  TEXT_NUMBERS,
  /** One pair is longer than the default context. */
  PAIRS,
  IMAGES,
  LISTED_IMAGES,
  CONVERSATIONS,
  PROSE;

  static final List<String> SITES = List.of("east", "north", "south");
  private static final String COLUMNS = "age,dose,ward,sick,cost,visits,time";

  /** Writes the file or folder of a site into sites/, and returns it. */
  Path write(Workspace here, String name) throws IOException {
    int index = SITES.indexOf(name);
    Site site =
        new Site(Files.createDirectories(here.directory().resolve("sites")).resolve(name), index);
    return switch (this) {
      case TABLE -> site.write(".csv", site.table(COLUMNS, SiteFiles::patient));
      case RARE_VALUES ->
          site.write(
              ".csv",
              site.table(
                  COLUMNS,
                  n ->
                      n % 40 == 0
                          ? patient(n).replaceFirst("Süd|West", "Annex")
                          : n % 131 == 0 ? "90" + patient(n) : patient(n)));
      case RARE_CLASS ->
          site.write(
              ".csv",
              site.table(
                  COLUMNS,
                  n -> index == 2 && n % 20 > 0 ? patient(n).replace("yes", "no") : patient(n)));
      case DIALECTS -> tableInDialect(site);
      case EXTRA_COLUMN ->
          index > 0
              ? TABLE.write(here, name)
              : site.write(".csv", site.table("id," + COLUMNS, n -> n + "," + patient(n)));
      case TABLE_FORMATS ->
          index < 2
              ? TABLE.write(here, name)
              : site.write(
                  ".jsonl",
                  site.table(
                      "",
                      n ->
                          "{'age': %s, 'dose': %s, 'ward': '%s', 'sick': '%s', 'cost': %s, 'visits': %s, 'time': %s}"
                              .formatted((Object[]) patient(n).split(",", -1))));
      case TEXTS -> site.write(".csv", site.texts("text,label", n -> note(n) + "," + label(n)));
      case TEXT_DIALECTS -> textsInDialect(site);
      case TEXT_FOLDERS -> {
        for (int n = site.from(); n < site.to(); n++) {
          here.write("sites/%s/%s/%d.txt".formatted(name, label(n), n), note(n));
        }
        yield site.path();
      }
      case LABEL_SETS -> site.write(".jsonl", TinyTask.LABELS.records(site.from(), site.to()));
      case ENTITIES -> site.write(".jsonl", TinyTask.ENTITIES.records(site.from(), site.to()));
      case TEXT_NUMBERS ->
          site.write(
              ".csv",
              site.texts(
                  index == 0 ? "text,target" : "text,label",
                  n -> note(n) + "," + (n % 2 * 5 + n / 64.0)));
      case PAIRS ->
          site.write(
              ".csv",
              site.texts(
                  "sentence1,sentence2,label",
                  n -> note(n) + "," + "is it ".repeat(n == 7 ? 50 : 1) + "," + label(n)));
      case IMAGES -> {
        ImageSites.folders(site.path(), site.from(), site.to());
        yield site.path();
      }
      case LISTED_IMAGES -> {
        ImageSites.table(site.path(), site.from(), site.to(), "finding", ImageSites::label);
        yield site.path();
      }
      case CONVERSATIONS -> site.write(".jsonl", TinyTask.CHAT.records(site.from(), site.to()));
      case PROSE -> site.write(".txt", site.texts("", n -> "The " + note(n) + ".\n"));
    };
  }

  private static Path tableInDialect(Site site) throws IOException {
    String plain =
        site.table(
            COLUMNS,
            n ->
                n % 7 == 0
                    ? patient(n).replaceFirst("\\d+", List.of("", "NA", "n/a").get(site.index()))
                    : patient(n));
    return switch (site.index()) {
      case 0 -> site.write(".csv", plain);
      case 1 ->
          Files.writeString(
              site.file(".csv"),
              plain.replace(',', ';').replace('.', ',').replace("yes", "Yes"),
              UTF_8);
      default ->
          Files.writeString(
              site.file(".tsv"),
              plain
                  .replace("ward", "Ward")
                  .replaceAll("(?m)^(.*?),(.*)$", "$2,$1,more")
                  .replace(',', '\t'),
              UTF_16);
    };
  }

  private static Path textsInDialect(Site site) throws IOException {
    return switch (site.index()) {
      case 0 ->
          site.write(
              ".jsonl",
              site.texts("", n -> "{'text': '%s', 'label': '%s'}".formatted(note(n), label(n))));
      case 1 ->
          site.write(
              ".csv",
              site.texts(
                  "id;Sentiment;Text",
                  n ->
                      "%d;%s;%s"
                          .formatted(
                              n,
                              n % 9 == 0 ? "NA" : label(n).replace('g', 'G'),
                              n % 11 == 0 ? "" : note(n))));
      default ->
          Files.writeString(
              site.file(".txt"), site.texts("text\tlabel", n -> note(n) + "\t" + label(n)), UTF_16);
    };
  }

  private static String patient(int number) {
    SplittableRandom random = new SplittableRandom(number);
    int age = random.nextInt(30, 80);
    return "%d,%s,%s,%s,%s,%d,%d"
        .formatted(
            age,
            random.nextInt(100) / 10.0,
            random.nextBoolean() ? "Süd" : "West",
            age + random.nextInt(100) > 105 ? "yes" : "no",
            age + random.nextInt(900) / 4.0,
            random.nextInt(30),
            30 * random.nextInt(1, 4));
  }

  private static String note(int number) {
    return "film " + number + (number % 2 == 0 ? " is fine" : " is poor");
  }

  private static String label(int number) {
    return number % 2 == 0 ? "good" : "bad";
  }

  private record Site(Path path, int index) {
    private static final List<Integer> BOUNDS = List.of(0, 60, 96, 120);

    /** The default policy asks more rows of a table than texts of a corpus. */
    private static final int ROWS_PER_TEXT = 8;

    int from() {
      return BOUNDS.get(index);
    }

    int to() {
      return BOUNDS.get(index + 1);
    }

    String texts(String header, IntFunction<String> line) {
      return lines(header, IntStream.range(from(), to()).mapToObj(line));
    }

    String table(String header, IntFunction<String> line) {
      return lines(
          header, IntStream.range(ROWS_PER_TEXT * from(), ROWS_PER_TEXT * to()).mapToObj(line));
    }

    private static String lines(String header, Stream<String> lines) {
      return lines
          .collect(Collectors.joining("\n", header + "\n", "\n"))
          .stripLeading()
          .replace('\'', '"');
    }

    Path file(String ending) {
      return Path.of(path + ending);
    }

    Path write(String ending, String content) throws IOException {
      return Files.writeString(file(ending), content);
    }
  }
}

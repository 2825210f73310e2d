package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A simulation goes on with files that a real site would read otherwise, and says so. */
@NullMarked
class SimulatedReadingTest {
  private static final String WARNING = "a real site would not read this as ";
  private static final String DEAL = "simulate partition --job ~job.yaml --data ~sites";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          TEXTS  | csv   | text,label,ward      | note #,a,x     | --text COLUMN --label COLUMN
          TEXTS  | csv   | text,rating          | note #,a       | --text COLUMN --label COLUMN
          IMAGES | csv   | file,label,age,bmi,t | #.bmp,a,#,20,5 | --image file --label label
          ROWS   | dat   | x,label              | #,a            | data.format: csv
          ROWS   | jsonl | {"label": "b"}       | {"label": "a"} | missing values in x
          """)
  void onlySitesThatStandForFilesAreWarnedOf(
      DataKind kind,
      String ending,
      String first,
      String row,
      String advice,
      @TempDir Path directory)
      throws IOException {
    Workspace here = new Workspace(directory);
    kind.write(here);
    kind.job(here, "");
    for (String site : SiteFiles.SITES) {
      Files.delete(directory.resolve("sites/" + site + ".csv"));
    }
    here.write("sites/odd." + ending, first + "\n" + lines(row));
    if (ending.equals("jsonl")) {
      here.write("sites/sound.jsonl", lines("{\"x\": #, \"label\": \"a\"}"));
    } else {
      here.write("sites/same." + ending, first + "\n" + lines(row));
    }

    assertThat(here.run(0, DEAL)).contains("odd." + ending, WARNING, advice);
    assertThat(here.run(0, DEAL + " --sites 1")).doesNotContain(WARNING);
  }

  @Test
  void aFileThatLacksAColumnOfTheJobIsNamed(@TempDir Path directory) throws IOException {
    Workspace here = new Workspace(directory);
    DataKind.ROWS.write(here);
    DataKind.ROWS.job(here, "");
    here.write("sites/odd.csv", "y,label\n" + lines("#,a"));

    assertThat(here.run(1, "simulate --job ~job.yaml --data ~sites")).contains("odd.csv");
  }

  private static String lines(String row) {
    return IntStream.range(0, 20)
        .mapToObj(n -> row.replace("#", "" + n) + "\n")
        .collect(Collectors.joining());
  }
}

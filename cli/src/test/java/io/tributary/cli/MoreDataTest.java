package io.tributary.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.images.Picture;
import io.tributary.client.data.images.Pictures;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.FloatFile;
import java.awt.image.BufferedImage;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Statistics, databases and pictures, from the examples' files to an answer. */
@Timeout(300)
@Tag("slow")
class MoreDataTest extends ExampleFederation {
  private JsonNode statistics(String name) throws Exception {
    change("statistics.yaml", "(?m)^name: .*", "name: " + name);
    assertThat(
            coordinator.run(JobSpec.read(directory.resolve("statistics.yaml"))).get().isCompleted())
        .isTrue();
    return json("job show --config ~coordinator.yaml " + name)
        .at("/status/history/0/heldOut/statistics/columns");
  }

  @Test
  void statisticsAreThoseOfAllRowsAreRepeatedAndBecomeAJob() throws Exception {
    federate("patients");
    start("north", "south");
    double[] ages =
        Stream.concat(
                Files.readAllLines(directory.resolve("north.csv")).stream().skip(1),
                Files.readAllLines(directory.resolve("south.csv")).stream().skip(1))
            .mapToDouble(line -> Double.parseDouble(line.split("[,;]", -1)[1]))
            .toArray();
    double mean = DoubleStream.of(ages).sum() / 600;
    JsonNode first = statistics("first");
    assertThat(first.at("/0/mean").asDouble()).isEqualTo(mean);
    assertThat(first.at("/0/deviation").asDouble())
        .isCloseTo(
            Math.sqrt(DoubleStream.of(ages).map(age -> (age - mean) * (age - mean)).sum() / 599),
            within(1e-9));
    assertThat(first.at("/0/cells/50").asLong())
        .isEqualTo(DoubleStream.of(ages).filter(age -> age >= 50 && age < 60).count());
    assertThat(first.at("/4/cells/ill").asInt() + first.at("/4/cells/healthy").asInt())
        .isEqualTo(600);

    change("north.csv", "invented-1,.*\\R", "");
    assertThat(statistics("second").at("/0/count").asInt()).isEqualTo(599);
    Files.delete(directory.resolve("job.yaml"));
    run(
        0,
        "job new --from-statistics first --label disease --config ~coordinator.yaml --out ~job.yaml");
    change("job.yaml", "(?m)^data:", "rounds: 2\ndata:");
    assertThat(train().scores().auc()).isGreaterThan(0.75);
    change("job.yaml", "(age, kind: number), [^}]*", "$1, mean: 0, deviation: 0.01");
    assertThat(run(0, "client data --config ~north.yaml --job ~job.yaml"))
        .contains("times as wide", "job new --from-statistics");
  }

  @Test
  void aSiteWithABudgetGivesStatisticsOnlyIfItsPolicySaysSo() throws Exception {
    federate("patients");
    change("north.yaml", "home: ", "privacy: {epsilon: 8, delta: 1.0e-5}\nhome: ");
    change(
        "south.yaml",
        "home: ",
        "privacy: {epsilon: 8, delta: 1.0e-5}\npolicy: {statistics: true}\nhome: ");
    assertThat(run(0, "client explain --config ~south.yaml --job ~statistics.yaml"))
        .contains("epsilon does not cover", "atypical");
    assertThat(directory.resolve("south-home/statistics")).doesNotExist();
    start("north", "south");
    // If the only site that is there declines, the job fails at once.
    while (coordinator.presence().get().sites().size() < 2) {
      TimeUnit.MILLISECONDS.sleep(20);
    }
    assertThat(statistics("first").at("/0/count").asInt()).isEqualTo(300);
    assertThat(run(0, "job show first --config ~coordinator.yaml"))
        .contains("north: NOT COUNTED", "policy.statistics: true");
  }

  @Test
  void aQueryBecomesAPredictionAndABadOneSaysWhy() throws Exception {
    federate("database");
    assertThat(Files.readString(Path.of("../docs/reference/data.md")))
        .contains(Files.readString(directory.resolve("patients.sql")));
    start("north", "south");
    assertThat(train().scores().r2()).isGreaterThan(0.6);
    assertThat(
            run(
                0,
                "predict --config ~north.yaml --data ~patients.sql --model "
                    + finished.get("north").take()))
        .hasLineCount(151);
    closeAll();
    byte[] before = Files.readAllBytes(directory.resolve("north.db"));
    change("north.yaml", "north.db", "north.db, timeout-seconds: 1");
    for (var bad :
        Map.of(
                "SELECT * FROM person WHERE 0",
                "gives no rows",
                "SELECT * FROM person",
                "no column age",
                "SELECT $$'$$; DELETE FROM person --'",
                "one query",
                "WITH a AS (SELECT 1) DELETE FROM person RETURNING *",
                "readonly",
                "WITH RECURSIVE a(n) AS (SELECT 1 UNION ALL SELECT n FROM a) SELECT max(n) FROM a",
                "within 1 s")
            .entrySet()) {
      Files.writeString(directory.resolve("patients.sql"), bad.getKey());
      assertThat(
              run(
                  bad.getValue().contains("column") ? 3 : 1,
                  "client data --config ~north.yaml --job ~job.yaml"))
          .contains("patients.sql", bad.getValue());
    }
    assertThat(directory.resolve("north.db")).hasBinaryContent(before);
    change("north.yaml", "jdbc:sqlite:north.db", "'jdbc:x://h/d?password=hunter2'");
    assertThat(run(2, "client start --print-config --config ~north.yaml"))
        .contains("password-file")
        .doesNotContain("hunter2");
  }

  @Test
  void picturesBecomeAPredictionAndAnotherSizeKeepsOneSiteOut() throws Exception {
    federate("pictures");
    javax.imageio.ImageIO.write(
        new BufferedImage(20, 30, BufferedImage.TYPE_INT_RGB),
        "png",
        directory.resolve("north/clear/smith.png").toFile());
    assertThat(run(3, "client data --config ~north.yaml --job ~job.yaml"))
        .contains("smith.png", "20 x 30", "data.resize");
    change("job.yaml", "cohort: 2", "cohort: 2, quorum: 1");
    start("north", "south");
    train();
    assertThat(run(0, "job show pictures --config ~coordinator.yaml"))
        .contains("another size")
        .doesNotContain("smith");
    assertThat(run(0, "predict --data ~new --model " + finished.get("south").take()))
        .contains("clear.png,1,clear,", "spot.png,1,spot,");
    change("north.yaml", "data: north", "data: {path: north, resize: {width: 16, height: 16}}");
    run(0, "client data --config ~north.yaml --job ~job.yaml");
  }

  @Test
  void picturesAreWhatPydicomAndPillowReadAndCutOnesAreNamed() throws Exception {
    Process oracle =
        new ProcessBuilder(
                TrainersIT.python("pydicom, PIL, numpy"),
                "src/test/python/pictures.py",
                directory.toString())
            .redirectErrorStream(true)
            .start();
    String said = new String(oracle.getInputStream().readAllBytes(), UTF_8);
    assertThat(oracle.waitFor()).as("%s", said).isZero();
    Map<Path, Picture> read = pictures(directory.resolve("pictures"));
    assertThat(read).hasSize(42);
    for (var each : read.entrySet()) {
      float[] ours = new float[each.getValue().size().values()];
      each.getValue().read(each.getValue().size().channels(), ours);
      float[] theirs =
          FloatFile.values(
              ByteBuffer.wrap(Files.readAllBytes(directory.resolve(each.getKey().getFileName()))));
      assertThat(ours).as("%s", each.getKey()).hasSameSizeAs(theirs);
      assertThat(
              IntStream.range(0, ours.length)
                  .mapToDouble(i -> Math.abs(ours[i] - theirs[i]))
                  .max()
                  .orElseThrow())
          .as("%s", each.getKey())
          .isLessThan(each.getKey().toString().endsWith("jpg") ? 0.01 : 1e-5);
      byte[] whole = Files.readAllBytes(each.getKey());
      for (int tenths = 0; tenths < 10; tenths++) {
        Files.write(each.getKey(), Arrays.copyOf(whole, whole.length * tenths / 10));
        assertThatThrownBy(() -> pictures(each.getKey()))
            .isInstanceOf(UserErrorException.class)
            .hasMessageContaining(each.getKey().toString())
            .hasMessageNotContaining("Secret");
      }
    }
  }

  @Test
  void theFirstTenBrokenPicturesAreNamedAtOnce() throws Exception {
    for (char name = 'a'; name <= 'k'; name++) {
      Files.writeString(directory.resolve(name + ".png"), "no picture");
    }
    assertThatThrownBy(() -> pictures(directory))
        .hasMessageContainingAll("a.png", "j.png")
        .hasMessageNotContaining("k.png");
  }

  private static Map<Path, Picture> pictures(Path path) {
    Map<Path, Picture> read = new TreeMap<>();
    Pictures.read(
        DataSource.of(path.toString()),
        DataLimits.standard(),
        (file, place, label, picture) -> read.put(file, picture));
    return read;
  }

  @Test
  void anIdxFileHasItsLabelsBesideIt() throws Exception {
    Path file =
        Files.write(
            directory.resolve("a-images-idx3-ubyte"),
            HexFormat.of().parseHex("0000080300000002000000010000000200ff3366"));
    Files.write(
        directory.resolve("a-labels-idx1-ubyte"), HexFormat.of().parseHex("00000801000000020709"));
    List<String> read = new ArrayList<>();
    Pictures.read(
        DataSource.of(file.toString()),
        DataLimits.standard(),
        (any, place, label, picture) ->
            read.add(
                label + ", " + picture.size() + ", " + HexFormat.of().formatHex(picture.bytes())));
    assertThat(read).containsExactly("7, 2 x 1, 00ff", "9, 2 x 1, 3366");
  }
}

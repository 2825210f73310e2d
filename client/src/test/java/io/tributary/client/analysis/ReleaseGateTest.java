package io.tributary.client.analysis;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.config.SitePolicy;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.home.RepeatQuestions;
import io.tributary.client.home.SiteHome;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Requirement;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.TaskId;
import java.awt.image.BufferedImage;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

final class ReleaseGateTest {
  private static final SitePolicy POLICY =
      SitePolicy.builder().require(Requirement.SECURE_AGGREGATION).build();
  private static final JobSpec JOB =
      JobSpec.fromYaml(
          """
          {name: job, rounds: 3, round: {cohort: 3}, privacy: {masked: true},
           model: {preset: logistic-regression}, local: {head: trained, steps: 2},
           data: {features: [{name: x, range: [0, 9]}], label: {name: kind, classes: [a, b]}}}
          """);
  private static final Digest DIGEST = Digest.sha256(JOB.toJson());

  @TempDir Path home;

  enum Kind {
    TEXTS,
    CONVERSATIONS,
    IMAGES,
    NETWORK,
    PROCESS
  }

  @BeforeEach
  void makeHome() {
    var _ = SiteHome.open(home);
  }

  private ExactRelease release(Kind kind, int persons) throws IOException {
    return switch (kind) {
      case TEXTS ->
          of(
              Kinds.with(
                  lines(persons, "{'p': 'p%s', 'text': 'note %s'}"), "text", List.of("text")));
      case CONVERSATIONS ->
          of(
              lines(
                  persons,
                  "{'p': 'p%s', 'messages': [{'role': 'user', 'content': 'how'}, {'role': 'assistant', 'content': '%s'}]}"));
      case IMAGES -> {
        Path folder = home.resolve("images-" + persons);
        for (int i = 0; i < persons; i++) {
          BufferedImage image = new BufferedImage(4, 4, BufferedImage.TYPE_INT_RGB);
          image.setRGB(0, 0, i);
          Path label = Files.createDirectories(folder.resolve(i % 2 == 0 ? "a" : "b"));
          ImageIO.write(image, "png", label.resolve(i + ".png").toFile());
        }
        yield of(DataSource.of(folder.toString()));
      }
      case NETWORK -> ExactRelease.ofNetwork(JOB, POLICY, LongStream.range(0, persons).toArray());
      case PROCESS -> ExactRelease.ofCount(JOB, POLICY, persons);
    };
  }

  /** Each person has twelve records. */
  private DataSource lines(int persons, String form) throws IOException {
    Path file =
        Files.writeString(
            home.resolve(persons + ".jsonl"),
            IntStream.range(0, 12 * persons)
                .mapToObj(i -> form.formatted(i / 12, i).replace('\'', '"') + "\n")
                .collect(Collectors.joining()));
    return Kinds.with(DataSource.of(file.toString()), "person", "p");
  }

  private static ExactRelease of(DataSource source) {
    SiteData data = SiteData.read(source, null);
    return ExactRelease.ofModel(JOB, POLICY, _ -> Optional.of(data)).orElseThrow();
  }

  private void released(String run, ExactRelease release) throws IOException {
    new ReleaseFiles(home.resolve("used-rows")).keep(run, release.rows());
  }

  @ParameterizedTest
  @EnumSource
  void aFewPersonsMoreOrFewerAreANearRepeatInEveryKindOfData(Kind kind) throws IOException {
    released("first.00000001", release(kind, 40));
    ReleaseGate gate = new ReleaseGate(home);
    assertThat(gate.warning(release(kind, 40))).isEmpty();
    assertThat(gate.warning(release(kind, 39))).isPresent();
    assertThat(gate.warning(release(kind, 49))).isPresent();
    assertThat(gate.warning(release(kind, 70))).isEmpty();
  }

  /** Returns the release of a masked solve on 600 rows, of which 20 are of the class b. */
  private ExactRelease solve(String privacy, int seed, String columns) throws IOException {
    Path file =
        Files.writeString(
            home.resolve("rare.csv"),
            IntStream.range(0, 600)
                .mapToObj(i -> "%d,%d,%s\n".formatted(i % 7, i % 41, i % 30 == 0 ? "b" : "a"))
                .collect(Collectors.joining("", "x,y,kind\n", "")));
    JobSpec job =
        JobSpec.fromYaml(
            "{name: job, seed: %d, round: {cohort: 3}, privacy: {masked: true, least-cell: 10%s}, model: {preset: logistic-regression}, data: {features: [%s], label: {name: kind, classes: [a, b]}}}"
                .formatted(
                    seed, privacy, columns.replaceAll("\\w+", "{name: $0, range: [0, 50]}")));
    SiteData data = SiteData.read(DataSource.of(file.toString()), null);
    return ExactRelease.ofModel(job, POLICY, _ -> Optional.of(data)).orElseThrow();
  }

  @ParameterizedTest
  @CsvSource({"1, 'x, y'", "0, y", "2, x", "0, 'y, x'"})
  void anotherValidationSetIsANearRepeat(int seed, String columns) throws IOException {
    released("first.00000001", solve("", 0, "x, y"));
    ReleaseGate gate = new ReleaseGate(home);
    assertThat(gate.warning(solve("", 0, "x, y"))).isEmpty();
    assertThat(gate.warning(solve("", seed, columns)).orElseThrow())
        .contains("kind = b among the trained ones");
  }

  @ParameterizedTest
  @CsvSource({"1, 'x, y'", "0, y", "2, x", "0, 'y, x'"})
  void aFixedSplitTrainsOnTheSameRows(int seed, String columns) throws IOException {
    released("first.00000001", solve(", fixed-split: true", 0, "x, y"));
    assertThat(new ReleaseGate(home).warning(solve(", fixed-split: true", seed, columns)))
        .isEmpty();
  }

  @Test
  void aWithdrawalDuringAJobDoesNotLetTheNextOneThrough() throws IOException {
    released("first.00000001", release(Kind.NETWORK, 40));
    released("first.00000001", release(Kind.NETWORK, 39));
    assertThat(new ReleaseGate(home).warning(release(Kind.NETWORK, 39))).isPresent();
  }

  private Optional<String> open(String run, int persons, String model, String sites)
      throws IOException {
    released(run, release(Kind.NETWORK, persons));
    return new ReleaseGate(home)
        .objectionToTotal(
            new TaskId(run, 1, 1, TaskId.Kind.TRAIN),
            JOB,
            DIGEST,
            Digest.sha256(model.getBytes(StandardCharsets.UTF_8)),
            List.of(sites.split(" ")),
            POLICY);
  }

  @ParameterizedTest
  @CsvSource({
    "40, zeros, d c b a, none",
    "40, zeros, a b c, 'only by d,'",
    "40, zeros, a b c e, 'only by d and e,'",
    "40, zeros, a b c d e f g, none",
    "40, other, a b c, none",
    "70, zeros, a b c, none"
  })
  void aTotalWaitsIfItDiffersByOneOrTwoSitesAlone(
      int persons, String model, String sites, String expected) throws IOException {
    assertThat(open("first.00000001", 40, "zeros", "a b c d")).isEmpty();
    assertThat(open("second.00000002", persons, model, sites).orElse("none")).contains(expected);
  }

  @Test
  void goingOnWithoutOneSiteApprovesThatTotalAndNoOther() throws IOException {
    assertThat(open("first.00000001", 40, "zeros", "a b c d")).isEmpty();
    new RepeatQuestions(home, Audit.NONE)
        .approve(DIGEST.hex(), RepeatQuestions.aboutSites(List.of("d")));
    assertThat(open("first.00000001", 40, "zeros", "a b c")).isEmpty();
    assertThat(open("first.00000001", 40, "zeros", "a b d")).isPresent();
  }
}

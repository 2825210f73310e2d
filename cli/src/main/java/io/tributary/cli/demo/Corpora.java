package io.tributary.cli.demo;

import io.tributary.cli.progress.Counted;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.SiteData;
import io.tributary.client.data.Table;
import io.tributary.client.scoring.Baseline;
import io.tributary.client.train.ModelTrainer;
import io.tributary.common.job.JobSpec;
import io.tributary.common.random.CounterRandom;
import io.tributary.examples.shakespeare.SpeakingRole;
import io.tributary.examples.shakespeare.SpokenPlays;
import io.tributary.examples.spam.Mail;
import io.tributary.examples.spam.SpamCorpus;
import io.tributary.simulation.attack.Corpus;
import io.tributary.simulation.experiment.OwnJobs;
import io.tributary.training.TrainingEngine;
import io.tributary.training.pretrained.ImportOptions;
import io.tributary.training.pretrained.PretrainedImport;
import io.tributary.training.pretrained.PretrainedModel;
import java.awt.geom.Line2D;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The data of the demos as records to attack. */
public final class Corpora {

  /** Mails that are encoded; each takes some hundredths of a second. */
  private static final int ENCODED_MAILS = 740;

  private static final int MAILS_WITH_WORDS = 2_000;

  private Corpora() {}

  /** MNIST's digits behind one that is drawn here, so that a document may show it. */
  public static Corpus digits(JobSpec job, Table table) {
    double[][] stroke = {
      {8, 7}, {12, 5}, {17, 6}, {18, 9}, {13, 13}, {18, 15}, {19, 19}, {15, 22}, {10, 22}, {7, 19}
    };
    float[] three = new float[28 * 28 + 1];
    for (int pixel = 0; pixel < 28 * 28; pixel++) {
      int x = pixel % 28;
      int y = pixel / 28;
      double distance =
          IntStream.range(1, stroke.length)
              .mapToDouble(
                  i ->
                      Line2D.ptSegDist(
                          stroke[i - 1][0], stroke[i - 1][1], stroke[i][0], stroke[i][1], x, y))
              .min()
              .orElseThrow();
      three[pixel] = (float) Math.max(0, Math.min(1, 1.8 - distance));
    }
    three[28 * 28] = 3;
    return new Corpus.Rows(
        "digits",
        job,
        Stream.concat(Stream.of(three), OwnJobs.rows("digits", job, table).rows().stream().skip(1))
            .toList());
  }

  /** The words of three plays. */
  public static Corpus plays() throws IOException {
    return Corpus.Passages.of(
        "plays", SpokenPlays.read().stream().map(SpeakingRole::text).toList());
  }

  /**
   * The mails twice: as the features on which the spam job trains its head, and as words.
   *
   * @param given a directory of mails; null to fetch them
   */
  public static List<Corpus> spam(Path given, Path distribution, Path scratch)
      throws IOException, InterruptedException {
    LiveLine.show("fetching and reading the mails");
    List<Mail> all = SpamCorpus.read(SpamSources.mails(given));
    List<Mail> mails =
        IntStream.of(new CounterRandom(0, "sample").permutation(all.size()))
            .limit(MAILS_WITH_WORDS)
            .mapToObj(all::get)
            .toList();
    Path encoder = SpamSources.model(null, LiveLine::show);
    LiveLine.show("importing the encoder");
    Path imported = scratch.resolve("minilm");
    String unusedDigest = PretrainedImport.read(encoder, ImportOptions.DEFAULTS).write(imported);
    JobSpec job = SpamDemo.statedJob(distribution, imported);
    List<Mail> encoded = mails.subList(0, Math.min(mails.size(), ENCODED_MAILS));
    Path file = Files.write(scratch.resolve("mails.jsonl"), SpamSites.lines(encoded));
    DataSource source =
        DataSource.builder()
            .path(file.toString())
            .format(DataFormat.JSON_LINES)
            .text(List.of("text"))
            .label("label")
            .build();
    Counted shown = new Counted();
    LiveLine.show(shown);
    AtomicInteger done = new AtomicInteger();
    List<float[]> rows = new ArrayList<>();
    try (TrainingEngine engine = new TrainingEngine(1, 2)) {
      new ModelTrainer(
              engine, SiteData.read(source, imported.resolve(PretrainedModel.TOKENIZER_FILE)))
          .encode(
              job,
              Baseline.firstWeights(job, imported),
              () -> shown.at("encoding mail", done.incrementAndGet(), encoded.size()),
              (features, label) -> {
                rows.add(Arrays.copyOf(features, features.length + 1));
                rows.get(rows.size() - 1)[features.length] = label;
              });
    }
    return List.of(
        new Corpus.Rows("spam", SpamDemo.head(job), rows),
        Corpus.Passages.of("spam, as words", mails.stream().map(Mail::text).toList()));
  }
}

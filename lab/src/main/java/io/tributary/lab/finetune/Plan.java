package io.tributary.lab.finetune;

import io.tributary.client.data.images.ImageListing;
import io.tributary.client.data.images.SiteImages;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.data.texts.TokenizedTexts;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.BatchStream;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.SingleTexts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What both sides compute, token by token.
 *
 * @param classes 0 for a language model
 * @param noise DP-SGD's noise multiplier
 * @param turns the batches of each; the first ones warm up
 * @param images their files; empty for texts
 */
record Plan(
    Workload workload,
    Material material,
    int classes,
    double learningRate,
    double noise,
    int newTokens,
    List<List<List<Example>>> turns,
    List<Example> validation,
    List<String> images) {
  static final int WARMING_TURNS = 2;
  private static final int NEW_TOKENS = 32;
  private static final int VALIDATION_IMAGES = 12;

  /** What transformers' Trainer sorts at once for {@code group_by_length}. */
  private static final int GROUPED_BATCHES = 50;

  static Plan of(Workload workload, Material material, JobSpec job, int timedTurns)
      throws IOException {
    int turns = WARMING_TURNS + timedTurns;
    List<ImageListing.Listed> images = workload == Workload.IMAGES ? material.images() : List.of();
    List<List<Example>> batches;
    List<Example> validation;
    if (workload == Workload.IMAGES) {
      List<Example> all = shuffled(images, job, material);
      validation = all.subList(0, VALIDATION_IMAGES);
      List<Example> training = all.subList(VALIDATION_IMAGES, all.size());
      batches =
          parts(
              IntStream.range(0, turns * workload.steps * workload.batch)
                  .mapToObj(at -> training.get(at % training.size()))
                  .toList(),
              workload.batch);
    } else {
      ExampleSource source = material.examples(job);
      TokenBatch one = TokenBatch.of(job.model().textConfig(), 1);
      batches =
          workload == Workload.DP_SGD
              ? sampled(job, material.read(), one, turns)
              : grouped(workload, source, one, turns * workload.steps);
      validation =
          workload == Workload.GENERATE
              ? List.of()
              : Example.validation(job, source, workload.classifies() ? 100 : 4);
    }
    return new Plan(
        workload,
        material,
        workload.classifies() ? job.data().classNames().size() : 0,
        job.local().learningRate(),
        1,
        NEW_TOKENS,
        parts(batches, workload.steps),
        validation,
        images.stream().map(image -> image.file().toString()).toList());
  }

  private static List<Example> shuffled(
      List<ImageListing.Listed> images, JobSpec job, Material material) throws IOException {
    int count = material.read().images().map(SiteImages::count).orElse(0);
    if (count <= VALIDATION_IMAGES || count != images.size()) {
      throw UserErrorException.usage(
          "--images has %d images in %d files but needs more than %d, each in a file of its own"
              .formatted(count, images.size(), VALIDATION_IMAGES));
    }
    List<Example> all = new ArrayList<>();
    for (ImageListing.Listed image : images) {
      all.add(
          new Example(
              List.of(all.size()), List.of(job.data().classNames().indexOf(image.label()))));
    }
    Collections.shuffle(all, new Random(0));
    return all;
  }

  /** Batches of like length, which spare the peer its padding. */
  private static List<List<Example>> grouped(
      Workload workload, ExampleSource source, TokenBatch one, int count) {
    BatchStream stream = new BatchStream(source, 0);
    List<List<Example>> all = new ArrayList<>();
    while (all.size() < count) {
      List<Example> drawn = new ArrayList<>();
      while (drawn.size() < GROUPED_BATCHES * workload.batch) {
        stream.fill(one, 1);
        drawn.add(workload == Workload.GENERATE ? Example.of(one).prompt() : Example.of(one));
      }
      drawn.sort(Comparator.comparingInt(example -> example.inputs().size()));
      all.addAll(parts(drawn, workload.batch));
    }
    Collections.shuffle(all, new Random(0));
    return all.subList(0, count);
  }

  /**
   * The records of a turn of DP-SGD. Its sampling is secret, so it gets just one batch of them, and
   * each step takes all.
   */
  static IntStream records(int turn, int count) {
    int batch = Workload.DP_SGD.batch;
    return IntStream.range(turn * batch, (turn + 1) * batch).map(at -> at % count);
  }

  private static List<List<Example>> sampled(
      JobSpec job, SiteData data, TokenBatch one, int turns) {
    TokenizedTexts texts = ((SiteTexts) data).readBy(job.model().textConfig()).orElseThrow();
    SingleTexts single = texts.single(job);
    Random random = new Random(0);
    List<List<Example>> all = new ArrayList<>();
    for (int turn = 0; turn < turns; turn++) {
      List<Example> batch = new ArrayList<>();
      records(turn, texts.count())
          .forEach(text -> single.fill(text, false, random, one, () -> batch.add(Example.of(one))));
      all.addAll(Collections.nCopies(Workload.DP_SGD.steps, batch));
    }
    return all;
  }

  private static <T> List<List<T>> parts(List<T> all, int size) {
    return IntStream.range(0, all.size() / size)
        .mapToObj(at -> all.subList(at * size, (at + 1) * size))
        .toList();
  }

  private Stream<Example> timed() {
    return turns.stream().skip(WARMING_TURNS).flatMap(List::stream).flatMap(List::stream);
  }

  private int tokens(Example example, TransformerConfig model) {
    return workload == Workload.IMAGES ? model.contextLength() : example.inputs().size();
  }

  /** Of the timed turns: the tokens without padding, or those that are written. */
  long usefulTokens(TransformerConfig model) {
    return timed()
        .mapToLong(example -> workload == Workload.GENERATE ? newTokens : tokens(example, model))
        .sum();
  }

  /**
   * The multiplications and additions of the timed turns' products with the model's large matrices.
   */
  double operations(TransformerConfig model) {
    double blocks =
        (double) model.layers()
            * model.width()
            * (2.0 * model.headWidth() * (model.heads() + model.keyValueHeads())
                + (model.feedForward().gated() ? 3.0 : 2.0) * model.feedForwardWidth());
    double head = (double) model.width() * (classes > 0 ? classes : model.vocabularySize());
    int written = workload == Workload.GENERATE ? newTokens : 0;
    int passes =
        switch (workload) {
          case GENERATE -> 1;
          case FULL -> 3;
          case CHAT, PLAIN, TEXTS, DP_SGD, IMAGES -> 2;
        };
    return 2.0
        * passes
        * timed()
            .mapToDouble(example ->
                blocks * (tokens(example, model) + written)
                    + head * (double) (example.asked() + written))
            .sum();
  }
}

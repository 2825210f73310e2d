package io.tributary.client.train.data;

import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataProblem.Topic;
import io.tributary.client.data.Markup;
import io.tributary.client.data.Records;
import io.tributary.client.data.files.DataProblems;
import io.tributary.client.data.images.ImageGroups;
import io.tributary.client.data.images.Preprocessing;
import io.tributary.client.data.images.RandomChanges;
import io.tributary.client.data.images.SiteImages;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.texts.LabelColumns;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.Augmentation;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.VisionRules;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.usage.Require;
import io.tributary.training.engine.BatchImage;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;
import io.tributary.training.examples.RecordExamples;
import io.tributary.training.examples.RecordPersons;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** A site's images with their targets, as a pretrained model of images trains on them. */
final class ImageData extends SequenceData implements RecordExamples {

  private final HeadRules head;
  private final VisionRules vision;
  private final SiteImages images;
  private final Target[] targets;
  private final Misfits misfits = new Misfits("images");
  private final Set<String> absent;

  /** Reads the labels. It decodes no image, and refuses for none. */
  ImageData(JobSpec job, SiteData data) {
    super(job, data);
    this.head = job.model().head();
    this.vision = job.model().base().vision();
    this.images = data.images().orElseThrow();
    this.targets = new Target[images.count()];
    TargetReader reader = TargetReader.of(job);
    this.absent = new LinkedHashSet<>(reader.names());
    Map<String, Target> known = new HashMap<>();
    for (int image = 0; image < targets.length; image++) {
      targets[image] =
          known.computeIfAbsent(
              images.label(image), label -> reader.read(new AnnotatedText("", label, Markup.NONE)));
      if (targets[image] instanceof Target.Unfit unfit) {
        misfits.add(unfit);
      } else if (targets[image] instanceof Target.Classes classes) {
        classes.indices().stream().map(reader.names()::get).forEach(absent::remove);
      }
    }
  }

  @Override
  public String unit() {
    return "images";
  }

  @Override
  public int count() {
    return images.count();
  }

  @Override
  public String label(int record) {
    return images.label(record);
  }

  @Override
  public SiteData select(int[] records) {
    return SiteData.ofImages(images.select(records));
  }

  @Override
  public List<int[]> groups() {
    return new ImageGroups(images, IntStream.range(0, count()), job).all();
  }

  @Override
  RecordPersons recordPersons() {
    return ImageGroups.persons(images, IntStream.range(0, count()).toArray());
  }

  @Override
  public LongStream identities() {
    return IntStream.range(0, count()).mapToLong(images::identity);
  }

  @Override
  RecordExamples byRecord() {
    return this;
  }

  @Override
  Records privateRecords() {
    return images.records();
  }

  /** The images of one patient are one record, because their errors are not independent. */
  @Override
  List<int[]> testRecords(String name, Consumer<String> warnings) {
    Require.that(
        labelled().findAny().isPresent(),
        name
            + " has no image with a label: put them into a folder for each class, or name a table that lists them");
    remarks().forEach(remark -> warnings.accept(remark.message()));
    images.blankWarning(vision.window()).ifPresent(warnings);
    ImageGroups patients = patients();
    return images.records().arePersons() || patients.usesIds()
        ? patients.all()
        : ScoringSet.singly(labelled());
  }

  private ImageGroups patients() {
    return new ImageGroups(images, labelled(), job);
  }

  @Override
  public List<DataProblem> warnings() {
    return withWarnings(List.of(), images.blankWarning(vision.window()).stream().toList());
  }

  @Override
  List<String> privacyWarnings() {
    return patients().warning().stream().toList();
  }

  @Override
  public Review review() {
    Review plain = super.review();
    return new Review(
        Stream.concat(plain.problems().stream(), warnings().stream()).toList(),
        plain.proposals(),
        plain.training(),
        plain.heldOut());
  }

  @Override
  public Review privateReview() {
    return new Review(warnings(), List.of(), null, null);
  }

  @Override
  public Misfits misfits() {
    return misfits;
  }

  @Override
  public List<DataProblem> findings() {
    return Stream.of(
            misfits.explanation().stream()
                .map(why -> new DataProblem(DataProblem.Severity.REFUSED, null, null, why))
                .toList(),
            withWarnings(remarks(), privacyWarnings()),
            oneSidedClasses())
        .flatMap(List::stream)
        .toList();
  }

  private List<DataProblem> remarks() {
    List<DataProblem> warnings = new ArrayList<>();
    long unlabelled = Stream.of(targets).filter(Target.Missing.class::isInstance).count();
    if (unlabelled > 0) {
      warnings.add(
          DataProblems.warning(
              "%d of %d images have no label, and are left out"
                      .formatted(unlabelled, targets.length)
                  + (head.kind() == HeadRules.Kind.MULTI_LABEL ? LabelColumns.EMPTY_CELLS : "")));
    }
    if (!absent.isEmpty()) {
      warnings.add(
          DataProblems.warning(
                  "classes of the job that no image here has: "
                      + OneLine.of(String.join(", ", absent)))
              .about(Topic.ABSENT_CLASSES));
    }
    long copies = count() - identities().distinct().count();
    if (copies > 0) {
      warnings.add(
          DataProblems.warning(
              "images that are exact copies of others: "
                  + copies
                  + ". They count as often as they occur"));
    }
    return warnings;
  }

  @Override
  public boolean isUsable(int index) {
    return targets[index] instanceof Target.Classes || targets[index] instanceof Target.Value;
  }

  /** The indices of the images that have a target. */
  private IntStream labelled() {
    return IntStream.range(0, targets.length).filter(this::isUsable);
  }

  /** An image that is not wanted whole is a training example, and so is augmented. */
  @Override
  public void fill(
      int index, boolean whole, RandomGenerator random, TokenBatch batch, Runnable filled) {
    if (isUsable(index)) {
      batch.clear();
      fill(index, whole ? OptionalLong.empty() : OptionalLong.of(random.nextLong()), batch, 0);
      filled.run();
    }
  }

  private void fill(int index, OptionalLong trainingSeed, TokenBatch batch, int sequence) {
    Augmentation changes = trainingSeed.isPresent() ? job.data().augment() : null;
    BatchImage original =
        new BatchImage(
            () -> Preprocessing.normalized(images.pixels(index, vision), vision),
            images.identity(index));
    batch.setImage(
        sequence,
        changes == null
            ? original
            : new BatchImage(
                () ->
                    Preprocessing.normalized(
                        RandomChanges.apply(
                            images.pixels(index, vision),
                            vision.size(),
                            changes,
                            trainingSeed.getAsLong()),
                        vision),
                null,
                original));
    if (targets[index] instanceof Target.Value value) {
      batch.setValues(sequence, (float) ((value.number() - head.centre()) / head.spread()));
    } else if (head.realTargets()) {
      float[] flags = new float[head.classes()];
      ((Target.Classes) targets[index]).indices().forEach(label -> flags[label] = 1);
      batch.setValues(sequence, flags);
    } else {
      batch.setLabel(sequence, ((Target.Classes) targets[index]).indices().get(0));
    }
  }

  /**
   * The usable images as a training and a validation set, with each patient on one side.
   *
   * @throws IllegalArgumentException if they are too few
   */
  @Override
  ExampleSource examples() {
    BitSet held = patients().heldOut();
    int[] training = labelled().filter(image -> !held.get(image)).toArray();
    int[] heldOut = held.stream().toArray();
    return new ExampleSource.Of(
        model.contextLength(),
        training.length,
        (seed, epoch) ->
            chosen(
                training, image -> OptionalLong.of(CounterRandom.deriveSeed(seed, epoch, image))),
        chosen(heldOut, image -> OptionalLong.empty()),
        heldOut.length);
  }

  private Examples chosen(int[] indices, IntFunction<OptionalLong> seeds) {
    return Examples.of(
        indices, (image, batch, sequence) -> fill(image, seeds.apply(image), batch, sequence));
  }
}

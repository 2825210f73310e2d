package io.tributary.client.data.images;

import io.tributary.common.job.FixedSplit;
import io.tributary.common.job.JobSpec;
import io.tributary.common.random.CounterRandom;
import io.tributary.training.examples.HeldOutSplit;
import io.tributary.training.examples.RecordPersons;
import java.util.BitSet;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;

/** Keeps the images of one patient, or the frames of one file, together. */
@NullMarked
public final class ImageGroups {
  private final SiteImages images;
  private final int[] chosen;
  private final JobSpec job;
  private final int withId;
  private final long ids;

  /** Groups some of the images, as a job asks. */
  public ImageGroups(SiteImages images, IntStream chosen, JobSpec job) {
    this.images = images;
    this.chosen = chosen.toArray();
    this.job = job;
    long[] all =
        images.records().arePersons()
            ? new long[0]
            : IntStream.of(this.chosen)
                .mapToLong(images::patientId)
                .filter(id -> id != 0)
                .toArray();
    this.withId = all.length;
    this.ids = LongStream.of(all).distinct().count();
  }

  /**
   * Says whose these images are, whatever a job states. One Patient ID for all is an anonymizer's.
   */
  public static RecordPersons persons(SiteImages images, int[] chosen) {
    if (images.records().arePersons()) {
      return RecordPersons.of(IntStream.of(chosen).mapToLong(image -> images.get(image).person()));
    }
    long[] ids = IntStream.of(chosen).mapToLong(images::patientId).toArray();
    return LongStream.of(ids).filter(id -> id != 0).distinct().count() > 1
        ? RecordPersons.of(LongStream.of(ids))
        : RecordPersons.NONE;
  }

  /** Anonymizers often write the same ID into all files. */
  private boolean hasOneIdForAll() {
    return ids == 1 && 2 * withId > chosen.length;
  }

  /** Whether DICOM's Patient ID decides the groups. */
  public boolean usesIds() {
    return job.data().patientIds() != null && ids > 0 && !hasOneIdForAll();
  }

  private long group(int image) {
    return usesIds() && images.patientId(image) != 0
        ? images.patientId(image)
        : images.group(image);
  }

  /** Says why the images of a patient may be on both sides of the split. It names no ID. */
  public Optional<String> warning() {
    String table = "list the images in a table with a column of patients, data.person";
    if (withId == ids) {
      return Optional.empty();
    } else if (job.protectsRecords()) {
      // An ID that is believed only if others differ would let one image move all the rest.
      return Optional.of(
          "%d images have only %d different Patient IDs, but DP-SGD protects and splits single images: to protect patients, %s"
              .formatted(withId, ids, table));
    } else if (hasOneIdForAll()) {
      return Optional.of(
          "%d images have one and the same Patient ID, so it is not used, and a patient may be on both sides of the validation split: %s"
              .formatted(withId, table));
    } else if (!usesIds()) {
      return Optional.of(
          "%d images have only %d different Patient IDs, so a patient may be on both sides of the validation split: set data.patient-ids: true in a new job"
              .formatted(withId, ids));
    }
    return withId == chosen.length
        ? Optional.empty()
        : Optional.of(
            "%d of %d images have no Patient ID, so their patients may be on both sides of the validation split: %s"
                .formatted(chosen.length - withId, chosen.length, table));
  }

  /** The images by their groups, in the order of each group's first image. */
  public List<int[]> all() {
    Map<Long, IntStream.Builder> groups = new LinkedHashMap<>();
    for (int image : chosen) {
      groups.computeIfAbsent(group(image), any -> IntStream.builder()).add(image);
    }
    return groups.values().stream().map(group -> group.build().toArray()).toList();
  }

  /**
   * The images of the groups that are held out. Each group has a draw of its own, so new images
   * move no others.
   *
   * @throws IllegalArgumentException if there are fewer than two groups
   */
  public BitSet heldOut() {
    List<int[]> groups = all();
    if (groups.size() < 2) {
      throw new IllegalArgumentException(
          "this site has labelled images of %d patients or different files, but needs 2 at least: one to train on and one for validation"
              .formatted(groups.size()));
    }
    HeldOutSplit split =
        new HeldOutSplit(
            groups.size(),
            at -> halves(group(groups.get(at)[0])),
            RecordPersons.NONE,
            job.data().heldOutShare(),
            FixedSplit.seed(job));
    BitSet held = new BitSet();
    IntStream.of(split.heldOut()).flatMap(at -> IntStream.of(groups.get(at))).forEach(held::set);
    return held;
  }

  /** The same, with further groups until so many images are held out. One group is left. */
  public BitSet heldOut(int leastImages) {
    BitSet held = heldOut();
    all().stream()
        .filter(group -> !held.get(group[0]))
        .sorted(
            Comparator.comparingLong(
                group -> CounterRandom.deriveSeed(FixedSplit.seed(job), group(group[0]))))
        .skip(1)
        .takeWhile(group -> held.cardinality() < leastImages)
        .forEachOrdered(group -> IntStream.of(group).forEach(held::set));
    return held;
  }

  private static IntStream halves(long digest) {
    return IntStream.of((int) (digest >>> 32), (int) digest);
  }
}

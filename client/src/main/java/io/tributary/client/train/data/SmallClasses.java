package io.tributary.client.train.data;

import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.model.TextModelConfig;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;
import io.tributary.training.frozen.HeadVectors;
import io.tributary.training.frozen.OwnClasses;
import io.tributary.training.table.ScaledRows;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * The classes, labels or tags that too few persons of all sites have, and a site's split without
 * them.
 *
 * <p>A record of one such class is left out. A record with several labels or with tags loses only
 * these, because leaving it out could make its other classes small, which no site would notice.
 *
 * @param leftOut outputs of the job's model
 */
public record SmallClasses(JobSpec job, BitSet leftOut) {
  private static final String NO_ENTITY = "O";

  /** Counts, for each output of the job's model, the persons that it would be fitted to here. */
  public static long[] persons(Dataset data) {
    JobSpec job = data.job;
    int[] person = new int[data.count()]; // of each record, as the first record of that person
    data.groups().forEach(group -> IntStream.of(group).forEach(i -> person[i] = group[0]));
    return switch (data.split()) {
      case Split.OfRows rows -> {
        int[] records = ((RowData) data).trainingRecords();
        yield persons(job, records.length, index -> person[records[index]], classesOf(rows));
      }
      case Split.OfSequences sequences -> {
        Examples fitted =
            job.method().solvesHead()
                ? HeadVectors.summed(job.model().textConfig(), sequences.examples())
                : sequences.examples().training(0, 0);
        yield persons(
            job, fitted.count(), index -> person[fitted.record(index)], classesOf(job, fitted));
      }
    };
  }

  private static long[] persons(
      JobSpec job, int examples, IntUnaryOperator person, IntFunction<IntStream> classes) {
    long[] counts = new long[job.data().classNames().size()];
    int[] last = new int[counts.length];
    IntStream.range(0, examples)
        .boxed()
        .sorted(Comparator.comparingInt(person::applyAsInt))
        .forEachOrdered(example -> {
          int own = person.applyAsInt(example);
          classes
              .apply(example)
              .forEach(output -> {
                counts[output] += counts[output] == 0 || last[output] != own ? 1 : 0;
                last[output] = own;
              });
        });
    return counts;
  }

  private static IntFunction<IntStream> classesOf(Split.OfRows rows) {
    float[] row = new float[rows.scaled().inputs() + 1];
    return index -> {
      rows.training().source().read(index, row);
      return IntStream.of((int) row[row.length - 1]);
    };
  }

  private static IntFunction<IntStream> classesOf(JobSpec job, Examples examples) {
    TextModelConfig model = job.model().textConfig();
    TokenBatch one = TokenBatch.of(model, 1);
    return index -> OwnClasses.of(model, examples, index, one);
  }

  /**
   * Returns the split for local steps. Other records take the places of those that are left out,
   * since the number of a site's examples and steps leaves without a mask.
   */
  public Split forTraining(Split split) {
    if (leftOut.isEmpty()) {
      return split;
    }
    return switch (split) {
      case Split.OfRows rows -> {
        int[] chosen = refilled(kept(rows.trainingCount(), classesOf(rows)), rows.trainingCount());
        yield new Split.OfRows(
            rows.scaled(),
            new ScaledRows(
                chosen.length, (row, into) -> rows.training().source().read(chosen[row], into)),
            rows.heldOut());
      }
      case Split.OfSequences sequences ->
          new Split.OfSequences(
              without(sequences.examples(), kept -> refilled(kept, split.trainingCount())));
    };
  }

  /** Returns the split for the sums that solve a head. A table's has {@link CoarseRows}. */
  public Split forSums(Split split) {
    return leftOut.isEmpty()
        ? split
        : new Split.OfSequences(without(((Split.OfSequences) split).examples(), kept -> kept));
  }

  private int[] kept(int examples, IntFunction<IntStream> classes) {
    return IntStream.range(0, examples)
        .filter(example -> classes.apply(example).noneMatch(leftOut::get))
        .toArray();
  }

  /** Repeats records from all over the set, which may be sorted by class. */
  private static int[] refilled(int[] kept, int count) {
    if (kept.length == 0) { // zeros would count towards the quorum, and hide nobody
      throw new TaskRefusedException(
          "all training records of this site are of classes that are too small (privacy.least-cell)");
    }
    int[] chosen = new int[count];
    Arrays.setAll(chosen, place -> kept[(int) ((long) place * kept.length / count)]);
    return chosen;
  }

  private ExampleSource without(ExampleSource all, UnaryOperator<int[]> choice) {
    if (job.objective() != Objective.CLASSIFICATION) {
      return new ExampleSource.Of(
          all.contextLength(),
          all.trainingCount(),
          (seed, epoch) -> unlabelled(all.training(seed, epoch)),
          unlabelled(all.heldOut()),
          all.heldOutTargets());
    }
    int[] training = choice.apply(kept(all.trainingCount(), classesOf(job, all.training(0, 0))));
    // Their losses would drown the others', by which a solve chooses its ridge.
    int[] validation = kept(all.heldOut().count(), classesOf(job, all.heldOut()));
    return new ExampleSource.Of(
        all.contextLength(),
        training.length,
        (seed, epoch) -> Examples.of(training, all.training(seed, epoch)::fill),
        Examples.of(validation, all.heldOut()::fill),
        validation.length);
  }

  private Examples unlabelled(Examples examples) {
    int outputs = job.data().classNames().size();
    int noEntity = job.data().classNames().indexOf(NO_ENTITY);
    int instead = noEntity < 0 || leftOut.get(noEntity) ? TokenBatch.NO_TARGET : noEntity;
    return Examples.of(
        examples.count(),
        (index, batch, sequence) -> {
          examples.fill(index, batch, sequence);
          if (job.objective() == Objective.MULTI_LABEL) {
            float[] labels = new float[outputs];
            for (int i = 0; i < outputs; i++) {
              labels[i] = leftOut.get(i) ? 0 : batch.value(sequence, i);
            }
            batch.setValues(sequence, labels);
            return;
          }
          for (int position = 0; position < batch.length(); position++) {
            int tag = batch.target(sequence * batch.length() + position);
            if (tag != TokenBatch.NO_TARGET && leftOut.get(tag)) {
              batch.setTarget(sequence, position, instead);
            }
          }
        });
  }
}

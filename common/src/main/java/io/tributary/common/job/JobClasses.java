package io.tributary.common.job;

import io.tributary.common.config.OneLine;
import io.tributary.common.tags.Tag;
import io.tributary.common.tags.TagSet;
import java.util.BitSet;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A job's classes as people name them: for a tagger the entity types, and not their tags. */
public final class JobClasses {
  private static final int MAX_NAMED = 20;

  private final boolean tags;
  private final List<String> outputs;
  private final List<String> names;

  public JobClasses(JobSpec job) {
    this.tags = job.objective() == Objective.TOKEN_CLASSIFICATION;
    this.outputs =
        job.method().isAnalysis() || job.hasNoModel()
            ? List.of()
            : Objects.requireNonNullElse(job.data().classNames(), List.of());
    this.names = namesOf(outputs);
  }

  /** Empty if the model answers with none. */
  public List<String> names() {
    return names;
  }

  /** Returns the names for the outputs of another head of this kind. */
  public List<String> namesOf(List<String> otherOutputs) {
    return tags ? new TagSet(otherOutputs).types() : otherOutputs;
  }

  /** Returns the classes of which some output passes a test. */
  public BitSet withOutput(IntPredicate test) {
    BitSet found = new BitSet();
    IntStream.range(0, outputs.size())
        .filter(test)
        .map(i -> tags ? names.indexOf(Tag.of(outputs.get(i)).type()) : i)
        .filter(i -> i >= 0)
        .forEach(found::set);
    return found;
  }

  public BitSet allBut(BitSet some) {
    BitSet others = some.get(0, names.size());
    others.flip(0, names.size());
    return others;
  }

  public List<String> named(BitSet some) {
    return some.stream().filter(i -> i < names.size()).mapToObj(names::get).toList();
  }

  /** Names the classes of {@link #hex}. */
  public List<String> named(String hex) {
    return named(ofHex(hex));
  }

  /** Every round's record holds such sets, so they must stay short with thousands of classes. */
  public static String hex(BitSet some) {
    return HexFormat.of().formatHex(some.toByteArray());
  }

  public static BitSet ofHex(String hex) {
    return BitSet.valueOf(HexFormat.of().parseHex(hex));
  }

  /** Lists the first names, and counts the rest. */
  public static String listed(Collection<String> all) {
    return all.stream().limit(MAX_NAMED).map(OneLine::of).collect(Collectors.joining(", "))
        + (all.size() > MAX_NAMED ? " and " + (all.size() - MAX_NAMED) + " more" : "");
  }

  /** Whether a job could have a class of this name. */
  public static boolean canBeClass(String name) {
    try {
      return !DataRules.builder().classes(List.of(name)).build().classes().isEmpty();
    } catch (IllegalArgumentException e) {
      return false;
    }
  }
}

package io.tributary.common.stated;

import io.tributary.common.head.ClassMatch;
import io.tributary.common.job.JobClasses;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.store.Json;
import io.tributary.common.tags.TagSet;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Adds the labels that sites have sent to a job's classes. */
@NullMarked
public final class MoreClasses {
  private MoreClasses() {}

  /**
   * Returns the change as {@code job clone --set} takes it, under the key that the job has used.
   */
  public static Map<String, String> change(StatedJob stated, JobSpec job, List<String> labels) {
    List<String> names = new JobClasses(job).names();
    List<String> added = ClassMatch.beside(labels, names);
    if (added.isEmpty() || names.isEmpty()) {
      return Map.of();
    } else if (stated.states("data.entities")) {
      return Map.of("data.entities", union(names, added));
    }
    List<String> outputs =
        job.objective() == Objective.TOKEN_CLASSIFICATION ? TagSet.iob2(added) : added;
    Map<String, String> change = new LinkedHashMap<>();
    change.put(
        stated.states("data.label.classes") ? "data.label.classes" : "data.classes",
        union(job.data().classNames(), outputs));
    if (job.model().base() == null && stated.states("model.head.classes")) {
      change.put("model.head.classes", Integer.toString(names.size() + added.size()));
    }
    return Collections.unmodifiableMap(change);
  }

  private static String union(List<String> own, List<String> more) {
    return Json.of(Stream.concat(own.stream(), more.stream()).distinct().toList());
  }
}

package io.tributary.coordinator.workbench;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What a worker process is to do. Every path in it is the coordinator's own choice. */
@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
@JsonSubTypes({
  @JsonSubTypes.Type(Order.Resolve.class),
  @JsonSubTypes.Type(Order.Export.class),
  @JsonSubTypes.Type(Order.Report.class),
  @JsonSubTypes.Type(Order.Try.class)
})
public sealed interface Order {
  /** Brings a job's base model from the hub into the home. The result is the whole job as text. */
  record Resolve(String yaml, int sites, String home) implements Order {}

  /** Writes a model, without a format as it is stored. The result is the file's name. */
  record Export(String name, String models, @Nullable String format) implements Order {}

  /** Writes a job's report. The result is the file's name. */
  record Report(String job, String home, String root, boolean withTables) implements Order {}

  /** Has a model answer the values of its {@link Trial}'s fields. */
  record Try(String models, Trial.Kind kind, Map<String, String> values, List<Turn> history)
      implements Order {}

  /** An earlier part of a chat. */
  record Turn(String question, String answer) {}

  /** Whether the result names a file in the task's directory. */
  default boolean makesFile() {
    return this instanceof Export || this instanceof Report;
  }

  /** After this time it is given up. */
  default Duration limit() {
    return this instanceof Resolve ? Duration.ofHours(2) : Duration.ofMinutes(15);
  }
}

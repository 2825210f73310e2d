package io.tributary.client.train.data;

import io.tributary.common.model.Span;
import java.util.List;

/** What a job is to learn from one text, or why it cannot. */
public sealed interface Target {
  /** Entities by their characters, with the job's types. */
  record Entities(List<Span> spans) implements Target {}

  /** Indices of the job's classes: exactly one for a classifier. */
  record Classes(List<Integer> indices) implements Target {}

  /** A number in the label's unit. */
  record Value(double number) implements Target {}

  /** The label is a missing value: the text is left out. */
  record Missing() implements Target {}

  /**
   * The text does not fit the job.
   *
   * @param why goes on from "texts"; it may travel, so it has no word of the site's
   * @param labels the site's labels at fault, which stay there
   */
  record Unfit(String why, List<String> labels) implements Target {}
}

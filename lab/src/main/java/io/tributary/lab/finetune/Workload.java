package io.tributary.lab.finetune;

import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Locale;

/** What is timed, and how much of it one turn takes. */
public enum Workload {
  /** LoRA on conversations. */
  CHAT(4, 1),
  /** LoRA on plain text: every token has a target, so nothing can be skipped. */
  PLAIN(2, 1),
  /** LoRA on short texts of uneven length. */
  TEXTS(16, 10),
  /** Full fine-tuning on those texts. */
  FULL(16, 5),
  /** LoRA with DP-SGD on those texts. */
  DP_SGD(64, 2),
  /** LoRA on images, which each step decodes. */
  IMAGES(4, 2),
  /** A greedy answer to one question. */
  GENERATE(1, 1);

  final int batch;
  final int steps;

  Workload(int batch, int steps) {
    this.batch = batch;
    this.steps = steps;
  }

  /** Whether it reads labelled texts or images, and not conversations or plain text. */
  public boolean classifies() {
    return this != CHAT && this != PLAIN && this != GENERATE;
  }

  @JsonValue
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}

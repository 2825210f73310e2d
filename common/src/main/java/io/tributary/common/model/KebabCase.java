package io.tributary.common.model;

import java.util.Locale;

/** How a constant is written in files and on the command line. */
public final class KebabCase {
  private KebabCase() {}

  /** {@code LANGUAGE_MODEL} is {@code language-model}. */
  public static String of(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}

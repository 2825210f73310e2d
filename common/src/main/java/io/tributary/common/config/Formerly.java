package io.tributary.common.config;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * The JSON key that a released version had for a record's component. Both keys are written, for the
 * scripts of either version, and both are read.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.PARAMETER})
public @interface Formerly {
  /** The old key. */
  String value();
}

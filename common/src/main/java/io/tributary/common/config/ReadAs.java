package io.tributary.common.config;

import com.fasterxml.jackson.databind.JsonNode;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** On a file's record whose defaults depend on which keys the file states. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface ReadAs {
  /** A record without components. */
  Class<? extends Reading> value();

  /** Gives what was read its meaning. */
  interface Reading {
    /**
     * Returns a record of the same type.
     *
     * @param read with today's defaults
     * @param stated the file's keys
     * @throws IllegalArgumentException if the keys contradict each other
     */
    default Object meant(Object read, JsonNode stated) {
      return read;
    }

    /**
     * Adds the keys that follow from others, before the record is made. Returns whether it added
     * any.
     */
    default boolean complete(JsonNode stated) {
      return false;
    }

    /** The same for YAML, which a person may have written. It may also change values. */
    default boolean completeYaml(JsonNode stated) {
      return complete(stated);
    }
  }
}

package io.tributary.coordinator.round;

import io.tributary.common.config.OneLine;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** A text for people, with the sites that it lists, so that a page need not list them again. */
@NullMarked
public record Listing(String text, List<String> sites) {
  public static Listing of(String text) {
    return new Listing(text, List.of());
  }

  public Listing after(String words) {
    return new Listing(words + text, sites);
  }

  public Listing then(String words) {
    return new Listing(text + words, sites);
  }

  /** A line that had to be cut does not stand for its sites. */
  public Listing inOneLine() {
    return new Listing(
        OneLine.of(text), text.length() > OneLine.MAX_CHARACTERS ? List.of() : sites);
  }

  /** Appends another listing with its heading, unless it is empty. */
  Listing then(String heading, Listing more) {
    return more.text.isEmpty()
        ? this
        : new Listing(
            text + heading + more.text,
            Stream.concat(sites.stream(), more.sites.stream()).toList());
  }
}

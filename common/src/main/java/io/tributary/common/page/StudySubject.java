package io.tributary.common.page;

import io.tributary.common.access.Visitor;
import org.jspecify.annotations.NullMarked;

/** A subject that tells studies apart. Any other shows nothing to a visitor who has a limit. */
@NullMarked
public interface StudySubject extends PageServer.Subject {
  /** The page with the jobs of this visitor's studies. It must not depend on their name or role. */
  Sheet sheetFor(Visitor visitor, String job);

  /** The metrics of the jobs of this visitor's studies. */
  void measureFor(Visitor visitor, Metrics into, boolean siteNames);
}

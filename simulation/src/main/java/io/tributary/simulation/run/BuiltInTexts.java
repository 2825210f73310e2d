package io.tributary.simulation.run;

import io.tributary.simulation.virtual.Partition;
import io.tributary.simulation.virtual.SourceText;
import java.io.IOException;
import java.util.List;

/** Texts that a program brings along, for a scenario without data. */
public interface BuiltInTexts {
  /** What people call them. */
  String name();

  /** The texts that are dealt to so many sites. */
  List<SourceText> read(Partition partition, int sites) throws IOException;
}

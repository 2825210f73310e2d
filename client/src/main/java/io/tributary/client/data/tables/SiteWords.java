package io.tributary.client.data.tables;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import java.util.List;

/**
 * A site's own words in one column. Other spellings of them count too, unless the job has that very
 * spelling as a value.
 */
public final class SiteWords {
  private final Vocabulary values;
  private final Vocabulary own;
  private final List<String> meanings;
  private final List<String> markers;
  private final Vocabulary missing;

  public SiteWords(DataSource.Column here, Vocabulary jobValues) {
    values = jobValues;
    own = Vocabulary.ofValues(here.values().keySet());
    meanings = List.copyOf(here.values().values());
    markers = here.gaps();
    missing = Vocabulary.ofValues(markers);
  }

  /** The job's word for a cell. */
  public String renamed(String word) {
    int at = values.exactIndexOf(word) >= 0 ? own.exactIndexOf(word) : own.indexOf(word);
    return at < 0 ? word : meanings.get(at);
  }

  /** Whether a renamed word marks a missing value. */
  public boolean isMissing(String word) {
    return markers.contains(word)
        || (values.exactIndexOf(word) < 0 && (Words.isMissing(word) || missing.contains(word)));
  }
}

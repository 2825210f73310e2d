package io.tributary.client.data.files;

import io.tributary.client.data.cells.Words;
import io.tributary.common.random.CounterRandom;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Puts a blank record in the place of each damaged row. The number of persons leaves the site, so
 * the row's person must count once, though the id may have slipped into another column.
 */
@NullMarked
final class BlankRows {
  private record Waiting(long line, List<String> ids) {}

  private final DamagedRecords damaged;
  private final Rows.Sink<String> sink;
  private final Set<Long> persons = new HashSet<>();
  private final Set<Integer> forms = new HashSet<>();
  private final List<Waiting> waiting = new ArrayList<>();

  /** The sink gets the person of each blank record, which is empty for none. */
  BlankRows(DamagedRecords damaged, Rows.Sink<String> sink) {
    this.damaged = damaged;
    this.sink = sink;
  }

  /** Notes the person of a row whose cells are in their places. */
  void seen(String person) {
    persons.add(key(person));
    forms.add(form(person));
  }

  /** Adds a row whose person is certain. */
  void add(Path file, long line, String person) throws IOException {
    damaged.note(file, line);
    sink.row(file, line, person);
  }

  /** Keeps a row for the file's end, with the cells that may be its id, the likeliest first. */
  void addLater(Path file, long line, List<String> ids) {
    damaged.note(file, line);
    waiting.add(new Waiting(line, ids));
  }

  /** A guessed id never adds a row to a known person, whose record that would change. */
  void endFile(Path file) throws IOException {
    for (Waiting row : waiting) {
      sink.row(
          file,
          row.line(),
          row.ids().stream()
              .filter(id -> forms.contains(form(id)))
              .findFirst()
              .filter(id -> !persons.contains(key(id)))
              .orElse(""));
    }
    waiting.clear();
  }

  private static long key(String id) {
    return CounterRandom.streamOf(Words.valueKey(id));
  }

  /** Ids look alike if they have the same length, and agree in having digits and letters. */
  private static int form(String id) {
    return id.strip().length() * 4
        + (id.chars().anyMatch(Character::isDigit) ? 2 : 0)
        + (id.chars().anyMatch(Character::isLetter) ? 1 : 0);
  }
}

package io.tributary.client.data.texts;

import io.tributary.client.data.Markup;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.common.usage.Require;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;

/**
 * Splits, joins and serializes {@link TextDataset}s. Each result equals what a site reads from a
 * file with just those rows.
 */
public final class TextDatasets {

  private TextDatasets() {}

  /** The records with these indices, which ascend. */
  public static TextDataset select(TextDataset from, int[] records) {
    Builder selected = new Builder(List.of(from));
    for (int record : records) {
      selected.add(from, record);
    }
    return selected.build();
  }

  /**
   * Labelled texts with each label spelled as its class. A text of no class becomes an empty
   * record.
   */
  static TextDataset withClasses(TextDataset from, List<String> classes) {
    if (from.texts().stream().map(TextRange::label).allMatch(new HashSet<>(classes)::contains)) {
      return from;
    }
    Vocabulary known = Vocabulary.ofValues(classes);
    Builder all = new Builder(List.of(from));
    for (int record = 0; record < from.textCount() + from.emptyTexts(); record++) {
      int at = record < from.textCount() ? known.indexOf(from.texts().get(record).onlyLabel()) : -1;
      all.add(from, record, at < 0, at < 0 ? null : classes.get(at));
    }
    return all.build();
  }

  /** All records of these, in order. */
  public static TextDataset concat(Collection<TextDataset> parts) {
    if (parts.size() == 1) {
      return parts.iterator().next();
    }
    Builder all = new Builder(parts);
    for (TextDataset part : parts) {
      for (int record = 0; record < part.textCount() + part.emptyTexts(); record++) {
        all.add(part, record);
      }
    }
    return all.build();
  }

  /** All that training depends on, for a digest or for another process of one simulation. */
  public static byte[] serialize(TextDataset dataset) throws IOException {
    Require.that(
        dataset.store.size() <= 1 << 30,
        "%s cannot be sent to a cluster, whose bound is 1 GiB for a file or folder: simulate without --cluster"
            .formatted(dataset));
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(dataset.byteCount());
    dataset.store.serialize(bytes);
    return bytes.toByteArray();
  }

  /** Reads what {@link #serialize} of the same build wrote. Not for input from elsewhere. */
  public static TextDataset deserialize(byte[] serialized) throws IOException {
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(serialized));
    byte[] bytes = in.readNBytes(in.readInt());
    List<TextRange> texts = new ArrayList<>();
    for (int left = in.readInt(); left > 0; left--) {
      String label = in.readUTF();
      int start = in.readInt();
      int end = in.readInt();
      texts.add(
          new TextRange(
              label.isEmpty() ? null : label.intern(),
              start,
              Math.abs(end),
              end < 0 ? Markups.read(in) : Markup.NONE));
    }
    int emptyTexts = in.readInt();
    long[] persons = in.readBoolean() ? new long[texts.size() + emptyTexts] : null;
    for (int i = 0; persons != null && i < persons.length; i++) {
      persons[i] = in.readLong();
    }
    int gap = texts.size() < 2 ? 1 : (int) (texts.get(1).start() - texts.get(0).end());
    TextStore store = new TextStore(bytes, gap, in.read() == TextStore.CONVERSATIONS);
    texts.forEach(text -> store.add(text.end(), text.label(), text.markup()));
    for (int i = 0; i < emptyTexts; i++) {
      store.addEmpty();
    }
    for (int i = 0; persons != null && i < persons.length; i++) {
      store.addPerson(persons[i], i >= texts.size());
    }
    return new TextDataset(null, store);
  }

  private record Builder(TextStore store) {
    Builder(Collection<TextDataset> like) {
      this(new TextStore(like.stream().anyMatch(part -> part.store.holdsConversations())));
    }

    void add(TextDataset from, int record) {
      boolean empty = record >= from.textCount();
      add(from, record, empty, empty ? null : from.label(record));
    }

    void add(TextDataset from, int record, boolean empty, String label) {
      if (from.persons() != null) {
        store.addPerson(from.persons()[record], empty);
      }
      if (empty) {
        store.addEmpty();
        return;
      }
      store.begin();
      from.store.pieces(record).forEach(piece -> store.append(ByteBuffer.wrap(piece)));
      store.add(store.size(), label, from.store.markup(record));
    }

    TextDataset build() {
      return new TextDataset(null, store);
    }
  }
}

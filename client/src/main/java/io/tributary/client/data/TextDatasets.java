package io.tributary.client.data;

import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.internal.texts.TextRange;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;

/**
 * Splits, joins and serializes {@link TextDataset}s. Each result equals what a site reads from a
 * file with just those rows.
 */
public final class TextDatasets {
  private static final int CONVERSATIONS = 'c';

  private TextDatasets() {}

  /** The records with these indices, which ascend. */
  public static TextDataset select(TextDataset from, int[] records) {
    Builder selected = new Builder();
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
    Builder all = new Builder();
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
    Builder all = new Builder();
    for (TextDataset part : parts) {
      for (int record = 0; record < part.textCount() + part.emptyTexts(); record++) {
        all.add(part, record);
      }
    }
    return all.build();
  }

  /** All that training depends on, for a digest or for another process of one simulation. */
  public static byte[] serialize(TextDataset dataset) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(dataset.byteCount());
    DataOutputStream out = new DataOutputStream(bytes);
    out.writeInt(dataset.byteCount());
    out.write(dataset.bytes());
    out.writeInt(dataset.textCount());
    for (TextRange text : dataset.texts()) {
      out.writeUTF(Objects.requireNonNullElse(text.label(), "")); // no label is empty
      out.writeInt(text.start());
      boolean marked = !text.markup().equals(Markup.NONE);
      out.writeInt(
          marked ? -text.end() : text.end()); // plain texts keep their bytes, and so their digests
      if (marked) {
        text.markup().write(out);
      }
    }
    out.writeInt(dataset.emptyTexts());
    out.writeBoolean(dataset.persons() != null);
    if (dataset.persons() != null) {
      for (long person : dataset.persons()) {
        out.writeLong(person);
      }
    }
    if (dataset.conversations().isPresent()) { // other data keeps its digest
      out.write(CONVERSATIONS);
    }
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
              end < 0 ? Markup.read(in) : Markup.NONE));
    }
    int emptyTexts = in.readInt();
    long[] persons = in.readBoolean() ? new long[texts.size() + emptyTexts] : null;
    for (int i = 0; persons != null && i < persons.length; i++) {
      persons[i] = in.readLong();
    }
    return new TextDataset(null, bytes, texts, emptyTexts, persons, in.read() == CONVERSATIONS);
  }

  private static final class Builder {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final List<TextRange> texts = new ArrayList<>();
    private final LongStream.Builder persons = LongStream.builder();
    private final LongStream.Builder personsOfEmpty = LongStream.builder();
    private int emptyTexts;
    private boolean conversations;

    void add(TextDataset from, int record) {
      boolean empty = record >= from.textCount();
      add(from, record, empty, empty ? null : from.texts().get(record).label());
    }

    void add(TextDataset from, int record, boolean empty, String label) {
      conversations = from.conversations().isPresent();
      if (from.persons() != null) {
        (empty ? personsOfEmpty : persons).add(from.persons()[record]);
      }
      if (empty) {
        emptyTexts++;
        return;
      }
      if (!texts.isEmpty()) {
        bytes.write('\n');
      }
      TextRange text = from.texts().get(record);
      int start = bytes.size();
      bytes.write(from.bytes(), text.start(), text.end() - text.start());
      texts.add(new TextRange(label, start, bytes.size(), text.markup()));
    }

    TextDataset build() {
      long[] all = LongStream.concat(persons.build(), personsOfEmpty.build()).toArray();
      return new TextDataset(
          null,
          bytes.toByteArray(),
          texts,
          emptyTexts,
          all.length == 0 ? null : all,
          conversations);
    }
  }
}

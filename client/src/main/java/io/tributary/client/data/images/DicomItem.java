package io.tributary.client.data.images;

import io.tributary.common.config.Checks;
import io.tributary.common.model.Feature;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A DICOM data set, or an item of a sequence in it. Absent numbers are 0, absent texts empty. */
final class DicomItem {
  private static final int MAX_TEXT_BYTES = 256;

  final Map<DicomTag, ByteBuffer> values = new HashMap<>();
  final Map<DicomTag, List<DicomItem>> sequences = new HashMap<>();

  /** Of compressed pixels, beginning with the table of offsets. */
  final List<ByteBuffer> fragments = new ArrayList<>();

  boolean has(DicomTag tag) {
    return values.containsKey(tag) && values.get(tag).hasRemaining();
  }

  ByteBuffer bytes(DicomTag tag) {
    return has(tag) ? values.get(tag) : ByteBuffer.allocate(0);
  }

  /** The first of its values. */
  String text(DicomTag tag) {
    ByteBuffer bytes = bytes(tag);
    return StandardCharsets.US_ASCII
        .decode(bytes.slice(0, Math.min(bytes.limit(), MAX_TEXT_BYTES)))
        .toString()
        .split("\\\\", 2)[0]
        .trim();
  }

  double number(DicomTag tag, double otherwise) {
    double number = text(tag).isEmpty() ? otherwise : Double.parseDouble(text(tag));
    Checks.range("a number", number, -Feature.MAX_NUMBER, Feature.MAX_NUMBER);
    return number;
  }

  int whole(DicomTag tag) {
    return has(tag) ? bytes(tag).getChar(0) : 0;
  }

  /** Nothing if the sequence is absent or empty; one that is too short is damaged. */
  Optional<DicomItem> item(DicomTag sequence, int index) {
    return Optional.ofNullable(sequences.get(sequence))
        .filter(items -> !items.isEmpty())
        .map(items -> items.get(index));
  }
}

package io.tributary.client.data.images;

import io.tributary.common.store.Sha256;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Optional;

/**
 * Tells whether two DICOM files are of one patient. Only a digest of the Patient ID and its issuer
 * is kept, so the ID cannot reach a log or a message.
 */
public final class PatientId {
  private final String key;

  private PatientId(String key) {
    this.key = key;
  }

  static Optional<PatientId> of(DicomItem data) {
    String id = trimmed(data.bytes(DicomTag.PATIENT));
    if (id.isEmpty()) {
      return Optional.empty();
    }
    String both = id.length() + ":" + id + trimmed(data.bytes(DicomTag.PATIENT_ISSUER));
    byte[] digest = Sha256.begin().digest(both.getBytes(StandardCharsets.ISO_8859_1));
    return Optional.of(new PatientId(HexFormat.of().formatHex(digest)));
  }

  /** Latin-1 keeps all bytes apart, whatever the file's character set is. */
  private static String trimmed(ByteBuffer text) {
    return StandardCharsets.ISO_8859_1.decode(text.slice()).toString().trim();
  }

  /**
   * Equal for the files of one patient. It must stay at the site, because a short ID can be found
   * from it by trying all.
   */
  public String key() {
    return key;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof PatientId patient && key.equals(patient.key);
  }

  @Override
  public int hashCode() {
    return key.hashCode();
  }

  @Override
  public String toString() {
    return "a patient";
  }
}

package io.tributary.client.data.formats;

/** Says to users why a table is not read. Unchecked, since it passes through libraries. */
final class RefusedTableException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  RefusedTableException(String message) {
    super(message);
  }
}

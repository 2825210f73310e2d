package io.tributary.common.analysis;

import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;

/** How a state becomes bytes; equal states give equal bytes. */
public interface StateCodec<S> {
  /** Most bytes of a number in JSON, with its comma. */
  int NUMBER_BYTES = 26;

  /** Jackson's own printer of doubles, because that of Java changes with its version. */
  ObjectMapper JSON =
      JsonMapper.builder().enable(StreamWriteFeature.USE_FAST_DOUBLE_WRITER).build();

  /** Writes a state. */
  byte[] encode(S state) throws IOException;

  /** Reads one; a site gets it from a coordinator that it need not trust. */
  S decode(byte[] bytes) throws IOException;

  /** A record as JSON. */
  static <S> StateCodec<S> json(Class<S> type) {
    return new StateCodec<>() {
      @Override
      public byte[] encode(S state) throws IOException {
        return JSON.writeValueAsBytes(state);
      }

      @Override
      public S decode(byte[] bytes) throws IOException {
        return JSON.readValue(bytes, type);
      }
    };
  }
}

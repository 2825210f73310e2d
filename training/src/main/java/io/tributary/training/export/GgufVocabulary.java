package io.tributary.training.export;

import io.tributary.training.tokens.ByteVocabulary;
import java.util.List;

/** A tokenizer as llama.cpp reads it. */
interface GgufVocabulary {
  int NORMAL_TOKEN = 1;

  int CONTROL_TOKEN = 3;
  int USER_DEFINED_TOKEN = 4;
  int UNUSED_TOKEN = 5;
  int BYTE_TOKEN = 6;

  /**
   * A loader may take an empty list of merges for none. This one is of two bytes that occur in no
   * UTF-8.
   */
  List<String> NO_MERGES = List.of(ByteVocabulary.token(0xF8) + " " + ByteVocabulary.token(0xF9));

  void describe(GgufHeader header);

  /** The tensors, with a row of embedding and output for each token. */
  default List<ExportTensor> fitted(List<ExportTensor> tensors) {
    return tensors;
  }
}

package io.tributary.client.data.internal.texts;

import io.tributary.client.data.SiteData;
import io.tributary.client.data.TextDataset;
import io.tributary.common.model.TextModelConfig;

/** Finds the store behind a {@link TextDataset}, whose API gives it away only as a row of bytes. */
public final class StoredTexts {
  private StoredTexts() {}

  public static TextStore of(TextDataset dataset) {
    return (TextStore) SiteData.of(dataset).by(TextModelConfig.BYTES).orElseThrow().tokens();
  }
}

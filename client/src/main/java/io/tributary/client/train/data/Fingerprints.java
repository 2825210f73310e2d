package io.tributary.client.train.data;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Resize;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.images.Pictures;
import io.tributary.client.data.tables.Sketch;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableReading;
import io.tributary.client.data.texts.DataReader;
import io.tributary.client.data.texts.TextStore;
import io.tributary.common.config.Kinds;
import io.tributary.common.model.Feature;
import io.tributary.common.model.TableConfig;
import io.tributary.common.random.CounterRandom;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * A hash of each record in a site's files. Sites store samples of them, so they must never change.
 *
 * @param reading says what was hashed of each record
 */
public record Fingerprints(String reading, LongStream records, List<Sketch> columns) {
  private static final Resize THUMBNAIL = new Resize(16, 16);
  private static final int MAX_COLUMNS = 32;

  static Fingerprints ofTexts(DataSource source) {
    TextStore texts = DataReader.read(source, DataLimits.standard()).sound().store();
    return new Fingerprints(
        "texts",
        IntStream.range(0, texts.count())
            .mapToLong(text -> CounterRandom.streamOf(texts.beginning(text, 1 << 30))),
        List.of());
  }

  static Fingerprints ofThumbnails(DataSource source) {
    return ofImages("thumbnails", Kinds.with(source, "resize", THUMBNAIL));
  }

  static Fingerprints ofImages(String reading, DataSource source) {
    LongStream.Builder hashes = LongStream.builder();
    Pictures.read(
        source,
        DataLimits.standard(),
        (file, place, label, picture) -> hashes.add(Arrays.hashCode(picture.bytes())));
    return new Fingerprints(reading, hashes.build(), List.of());
  }

  /**
   * A row's hash depends neither on the job's scaling nor on its order of columns and categories.
   */
  static Fingerprints ofTable(DataSource source, TableConfig model) {
    Table table = Table.read(source, DataLimits.standard());
    TableReading reading = new TableReading(table, IntStream.range(0, table.rows()), model);
    float[] cells = new float[model.features().size() + 1];
    List<Feature> features = model.features();
    long[] rows = new long[reading.usable().length];
    List<LongStream.Builder> columns =
        Stream.generate(LongStream::builder).limit(Math.min(features.size(), MAX_COLUMNS)).toList();
    for (int row = 0; row < rows.length; row++) {
      reading.read(reading.usable()[row], cells);
      for (int column = 0; column < features.size(); column++) {
        long hash = hash(features.get(column), cells[column]);
        rows[row] += hash;
        if (column < columns.size()) {
          columns.get(column).add(hash);
        }
      }
    }
    return new Fingerprints(
        features.stream()
            .map(feature -> Words.nameKey(feature.name()))
            .sorted()
            .toList()
            .toString(),
        LongStream.of(rows),
        columns.stream().map(column -> Sketch.of(column.build())).toList());
  }

  private static long hash(Feature feature, float cell) {
    boolean named = feature.categorical() && cell >= 0 && cell < feature.values().size();
    return CounterRandom.deriveSeed(
        named
            ? CounterRandom.streamOf(Words.valueKey(feature.values().get((int) cell)))
            : Float.floatToIntBits(cell));
  }
}

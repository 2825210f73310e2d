package io.tributary.client.data.site;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Records;
import io.tributary.client.data.files.DamagedRecords;
import io.tributary.client.data.files.SourceKeys;
import io.tributary.client.data.images.SiteImages;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.texts.DataReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.TextModelConfig;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * What a site can train on: a table, texts or images. It is read when the site starts, so that a
 * broken file is found before a coordinator counts on the site, and anew when the files change.
 */
public abstract sealed class SiteData permits SiteTable, SiteTexts, SiteData.Images {
  private UserErrorException damage; // null unless only private jobs can read it

  SiteData() {}

  /** Images that are no rows of a table. */
  static final class Images extends SiteData {
    private final SiteImages images;

    private Images(SiteImages images) {
      this.images = images;
    }

    @Override
    public Optional<SiteImages> images() {
      return Optional.of(images);
    }

    @Override
    LongStream personOfEach() {
      return images.persons();
    }
  }

  /** Images for a pretrained model. */
  public static SiteData ofImages(SiteImages images) {
    return new Images(images);
  }

  /**
   * Reads a site's data.
   *
   * @param tokenizer a {@code tokenizer.json}, or null for bytes alone
   * @throws io.tributary.common.config.UserErrorException if either cannot be used
   */
  public static SiteData read(DataSource data, Path tokenizer) {
    return read(data, tokenizer, DataLimits.standard(), null, DamagedRecords.REFUSED);
  }

  /** Images that have not changed since the earlier data, which may be null, are not opened. */
  static SiteData read(
      DataSource data,
      Path tokenizer,
      DataLimits limits,
      SiteData earlier,
      DamagedRecords damaged) {
    if (!DataReader.holdsTable(data)) {
      return SiteTexts.of(DataReader.read(data, limits, null, damaged).sound(), tokenizer);
    }
    if (SourceKeys.holdsImages(data)) {
      return new SiteTable(
          Table.ofImages(
              data, limits, earlier == null ? null : earlier.images().orElse(null), damaged),
          null);
    }
    return new SiteTable(
        damaged.areBlanked() ? Table.withBlanks(data, limits, damaged) : Table.read(data, limits),
        null);
  }

  /** The same, but damaged records are blank, and the result has their {@link #damage}. */
  static SiteData readWithBlanks(
      DataSource data, Path tokenizer, DataLimits limits, SiteData earlier) {
    try {
      return read(data, tokenizer, limits, earlier, DamagedRecords.REFUSED);
    } catch (UserErrorException error) {
      if (data.database() != null && data.image() == null) {
        throw error; // the answer to a query has no damaged rows
      }
      SiteData blanked =
          DamagedRecords.readAgain(
              error, damaged -> read(data, tokenizer, limits, earlier, damaged));
      blanked.damage = error;
      return blanked;
    }
  }

  /** Why only private jobs may read this data, if so. It names files, and must stay at the site. */
  public Optional<UserErrorException> damage() {
    return Optional.ofNullable(damage);
  }

  /** The digest of this site's own tokenizer, or {@link TextModelConfig#BYTES} if it has none. */
  public String tokenizer() {
    return TextModelConfig.BYTES;
  }

  /** Its images, which may be the rows of a table; empty for all other data. */
  public Optional<SiteImages> images() {
    return Optional.empty();
  }

  /**
   * Returns a hash of the person of each row, text or image that names one in {@code data.person}.
   * A person has the same hash in every kind of data. A table's files are read again for this.
   */
  public final LongStream persons() {
    return personOfEach().filter(person -> person != Records.NOBODY);
  }

  abstract LongStream personOfEach();
}

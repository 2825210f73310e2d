package io.tributary.simulation.virtual;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.images.SiteImages;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.texts.TextDataset;
import io.tributary.client.data.texts.TextDatasets;
import io.tributary.client.train.ProgramFile;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.training.network.NetworkKind;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Says how a cluster's node reads the files of {@link SimulatedData#pack}.
 *
 * @param source a table's source as YAML, or the name of the archive of images; else empty
 */
@NullMarked
record Parcel(
    Form form, String source, @Nullable String siteColumn, @Nullable NetworkKind network) {
  enum Form {
    RUNNING_TEXT,
    TEXTS,
    TEXTS_BY_TARGETS,
    IMAGES,
    IMAGES_BY_TARGETS,
    TABLE
  }

  SimulatedData unpack(List<String> names, Supplier<byte[]> next, Path scratch, Path shared)
      throws IOException {
    return switch (form) {
      case RUNNING_TEXT ->
          new SimulatedData.Texts(
              names.stream().map(name -> new SourceText(name, next.get())).toList());
      case TEXTS, TEXTS_BY_TARGETS -> {
        SortedMap<String, TextDataset> texts = new TreeMap<>();
        for (String name : names) {
          texts.put(name, TextDatasets.deserialize(next.get()));
        }
        yield new TextRecords(texts, form == Form.TEXTS_BY_TARGETS);
      }
      case IMAGES, IMAGES_BY_TARGETS -> {
        Path into = Files.createDirectories(scratch.resolve("images"));
        Iterator<SiteImages> unpacked = SiteImages.unpack(shared.resolve(source), into).iterator();
        SortedMap<String, SiteImages> images = new TreeMap<>();
        names.forEach(name -> images.put(name, unpacked.next()));
        yield new ImageRecords(images, form == Form.IMAGES_BY_TARGETS);
      }
      case TABLE -> {
        Path last = null;
        for (String name : names) {
          Files.createDirectories(scratch.resolve(name).getParent());
          last = Files.write(scratch.resolve(name), next.get());
        }
        byte[] yaml = source.getBytes(StandardCharsets.UTF_8);
        DataSource sent = ConfigReader.readYamlText(yaml, DataSource.class, "the driver's table");
        DataSource here = Kinds.with(sent, "path", scratch.resolve(sent.path()).toString());
        ProgramFile program = network == null ? null : ProgramFile.of(last);
        yield new TableRows(Table.read(here, DataLimits.standard()), siteColumn, program, network);
      }
    };
  }
}

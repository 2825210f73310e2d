package io.tributary.common.page;

import static io.tributary.common.config.UserErrorException.failed;
import static io.tributary.common.config.UserErrorException.refused;
import static io.tributary.common.config.UserErrorException.usage;

import io.tributary.common.config.OneLine;
import io.tributary.common.page.Sheet.Section;
import io.tributary.common.page.Sheet.Table;
import io.tributary.common.store.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Writes all forms of a sheet to disk. */
final class ReportFiles {

  private ReportFiles() {}

  static List<Path> write(Sheet sheet, Path html, boolean replace, Map<Path, byte[]> more) {
    String name = String.valueOf(html.getFileName());
    if (!name.endsWith(".html")) {
      throw usage("the report is called " + html + " but its name must end in .html");
    }
    String stem = name.substring(0, name.lastIndexOf('.'));
    Map<Path, byte[]> files = new LinkedHashMap<>();
    files.put(html, sheet.html().getBytes(StandardCharsets.UTF_8));
    files.put(html.resolveSibling(stem + ".md"), sheet.markdown().getBytes(StandardCharsets.UTF_8));
    for (Section section : sheet.sections()) {
      if ((section instanceof Sheet.CsvOnly only ? only.table() : section) instanceof Table table) {
        files.put(
            html.resolveSibling(
                stem
                    + "-"
                    + table.title().toLowerCase(Locale.ROOT).replaceAll("\\W+", "-")
                    + ".csv"),
            table.csv().getBytes(StandardCharsets.UTF_8));
      }
    }

    for (Path file : files.keySet()) {
      if (replace ? Files.isDirectory(file) : Files.exists(file)) {
        throw refused(
            "would overwrite "
                + file
                + ": choose another name"
                + (replace ? "" : ", or pass --force"));
      }
    }
    files.putAll(more);
    try {
      for (Path file : files.keySet()) {
        Files.createDirectories(file.toAbsolutePath().getParent());
      }
      DurableFiles.writeAll(
          files.keySet().stream()
              .map(file ->
                  new DurableFiles.Entry(
                      file, DurableFiles.Access.SHARED, out -> out.write(files.get(file))))
              .toList());
    } catch (IOException e) {
      throw failed("the report cannot be written (" + OneLine.of(e) + "): choose another place", e);
    }
    return List.copyOf(files.keySet());
  }
}

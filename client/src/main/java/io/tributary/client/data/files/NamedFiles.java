package io.tributary.client.data.files;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.cells.Words;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds the files that a table names. A name is a path from the table's folder. Public data sets
 * often leave out the folder or the ending, so a name that is no such path may be that of one file
 * anywhere below.
 */
@NullMarked
public final class NamedFiles {
  private final Path folder;
  private final DataLimits limits;
  private @Nullable Map<String, List<Path>> byName;

  /** For the rows of this table's file. */
  public NamedFiles(Path table, DataLimits limits) {
    this.folder =
        table.resolveSibling("").toString().isEmpty() ? Path.of(".") : table.resolveSibling("");
    this.limits = limits;
  }

  /** The files that a cell may mean: one, unless it is missing or ambiguous. */
  public List<Path> find(String cell) {
    String name = Words.strip(cell).replace('\\', '/');
    try {
      Path stated = folder.resolve(name).normalize();
      if (Files.isRegularFile(stated)) {
        return List.of(stated);
      }
    } catch (InvalidPathException e) {
      return List.of();
    }
    String below = "/" + name.substring(0, name.lastIndexOf('/') + 1);
    List<Path> found =
        byName().getOrDefault(name.substring(name.lastIndexOf('/') + 1), List.of()).stream()
            .filter(
                file -> ("/" + file.resolveSibling("") + "/").replace('\\', '/').endsWith(below))
            .toList();
    // A volume is found only to be refused, so an image of its name goes first.
    List<Path> images =
        found.stream().filter(file -> !ImageFiles.isNamedAsVolume(file.toString())).toList();
    return images.isEmpty() ? found : images;
  }

  private Map<String, List<Path>> byName() {
    if (byName == null) {
      byName = new HashMap<>();
      for (Path file : FileListing.at(folder, limits)) {
        String name = file.getFileName().toString();
        if (ImageFiles.isImage(file)) {
          for (String key :
              new HashSet<>(List.of(name, name.replaceFirst("(?i)(\\.nii)?\\.[^.]*$", "")))) {
            byName.computeIfAbsent(key, any -> new ArrayList<>(1)).add(file.normalize());
          }
        }
      }
    }
    return byName;
  }
}

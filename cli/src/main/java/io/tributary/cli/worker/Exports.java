package io.tributary.cli.worker;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.page.ReportOrigin;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.coordinator.JobSheet;
import io.tributary.coordinator.workbench.Order;
import java.io.BufferedOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/** Writes a model or a report as one file into a directory. Each method returns the file's name. */
final class Exports {
  private static final Map<String, String> SINGLE_FILES =
      Map.of("onnx", ".onnx", "xgboost", ".json");

  private Exports() {}

  static String model(Order.Export order, Path directory) throws IOException {
    if (order.format() == null) {
      return checkpoint(order, directory);
    }
    String name = order.name() + SINGLE_FILES.getOrDefault(order.format(), "");
    Path out = directory.resolve(name);
    Commands.run(
        List.of(
            "model",
            "export",
            "--model=" + order.models(),
            "--format=" + order.format(),
            "--out=" + out));
    return Files.isDirectory(out) ? zipAndDelete(out) : name;
  }

  /** Without other rounds' weights, and the optimizer's state. */
  private static String checkpoint(Order.Export order, Path directory) throws IOException {
    ModelDirectory models = new ModelDirectory(Path.of(order.models()));
    ModelDescription description = models.description();
    List<Path> files = new ArrayList<>(List.of(models.weightsFile(description.digest())));
    Stream.concat(
            Stream.of(
                ModelDirectory.DESCRIPTION_FILE, HistoryFile.NAME, ModelDirectory.TOKENIZER_FILE),
            ModelDirectory.TOKENIZER_SETTINGS.stream())
        .map(models.path()::resolve)
        .filter(Files::exists)
        .forEach(files::add);
    if (description.config().base() != null) {
      files.add(BaseFiles.locate(description.config().base()));
    }
    String name = zip(directory.resolve(order.name()), files, Path::getFileName);
    if (!models.describes(description.digest())) {
      throw UserErrorException.failed("the job went on meanwhile: pause it, and try again");
    }
    return name;
  }

  static String report(Order.Report order, Path directory) throws IOException {
    String name = order.job() + "-report.html";
    Path folder =
        order.withTables()
            ? Files.createDirectory(directory.resolve(order.job() + "-tables"))
            : directory;
    JobSheet.report(
        Path.of(order.home()),
        Path.of(order.root()),
        order.job(),
        ReportOrigin.facts(null),
        folder.resolve(name),
        false);
    return order.withTables() ? zipAndDelete(folder) : name;
  }

  private static String zipAndDelete(Path folder) throws IOException {
    try (Stream<Path> all = Files.walk(folder)) {
      return zip(folder, all.filter(Files::isRegularFile).sorted().toList(), folder::relativize);
    } finally {
      ScratchDirectory.deleteTree(folder);
    }
  }

  /** Writes FOLDER.zip, which unpacks into a folder of that name. */
  private static String zip(Path folder, List<Path> files, UnaryOperator<Path> within)
      throws IOException {
    String name = folder.getFileName() + ".zip";
    try (ZipOutputStream zip =
        new ZipOutputStream(
            new BufferedOutputStream(Files.newOutputStream(folder.resolveSibling(name))))) {
      zip.setLevel(Deflater.NO_COMPRESSION); // weights hardly shrink
      for (Path file : files) {
        zip.putNextEntry(
            new ZipEntry(
                folder.getFileName()
                    + "/"
                    + within.apply(file).toString().replace(File.separatorChar, '/')));
        Files.copy(file, zip);
      }
    }
    return name;
  }
}

package io.tributary.cli;

import io.tributary.client.predict.Prediction;
import io.tributary.client.predict.Predictor;
import io.tributary.client.predict.TrainedModel;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.regex.Pattern;

/** Predicts in a new class loader, with the libraries that {@code tributary-predict} keeps. */
public final class SmallClassPath implements BiFunction<Path, Object, String> {
  @SuppressWarnings("unchecked")
  static BiFunction<Path, Object, String> load() throws IOException, ReflectiveOperationException {
    List<String> excluded =
        Pattern.compile("<exclusion><groupId>(.+?)</groupId><artifactId>(.+?)<")
            .matcher(Files.readString(Path.of("../packaging/predict/pom.xml")))
            .results()
            .map(each ->
                each.group(2).equals("*")
                    ? "/" + each.group(1).replace('.', '/') + "/"
                    : each.group(2).replace("tributary-", "") + "/target/")
            .toList();
    List<URL> kept = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      URL place = Path.of(entry).toUri().toURL();
      if (excluded.stream().noneMatch(place.toString()::contains) && !entry.contains("openblas")) {
        kept.add(place);
      }
    }
    return (BiFunction<Path, Object, String>)
        new URLClassLoader(kept.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())
            .loadClass(SmallClassPath.class.getName())
            .getConstructor()
            .newInstance();
  }

  @Override
  public String apply(Path directory, Object input) {
    TrainedModel model = TrainedModel.open(directory);
    if (input instanceof String text) {
      return answer(model.textPredictor(Prediction.class), text);
    }
    return input instanceof byte[] image
        ? answer(model.imagePredictor(Prediction.class), image)
        : answer(model.rowPredictor(Prediction.class), Map.of("x", input));
  }

  private static <I> String answer(Predictor<I, Prediction> predictor, I input) {
    try (predictor) {
      return predictor.predict(input).toString();
    }
  }
}

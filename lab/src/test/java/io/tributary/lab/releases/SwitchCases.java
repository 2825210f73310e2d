package io.tributary.lab.releases;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * What an exhaustive switch lists for each enum and sealed type. A further case makes such a switch
 * throw, although japicmp calls it compatible.
 */
record SwitchCases(Map<String, List<String>> byType) {
  private static final List<String> OPEN = List.of("any subclass");

  /** Those of the types that a jar offers. */
  static SwitchCases of(Path jar) throws IOException, ClassNotFoundException {
    // The jar has only public classes, so today's stand in for the others.
    List<URL> path = new ArrayList<>(List.of(jar.toUri().toURL()));
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      path.add(Path.of(entry).toUri().toURL());
    }
    Map<String, List<String>> byType = new TreeMap<>();
    try (ZipFile zip = new ZipFile(jar.toFile());
        URLClassLoader loader =
            new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      for (ZipEntry entry : Collections.list(zip.entries())) {
        if (entry.getName().endsWith(".class") && mayBeClosed(zip, entry)) {
          Class<?> type = loader.loadClass(entry.getName().replace(".class", "").replace('/', '.'));
          if ((type.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0
              && (type.isEnum() || type.isSealed())) {
            byType.put(type.getName(), cases(type));
          }
        }
      }
    }
    return new SwitchCases(byType);
  }

  /** Other classes are not loaded, because an inner type that they extend may be gone. */
  private static boolean mayBeClosed(ZipFile zip, ZipEntry entry) throws IOException {
    String bytes = new String(zip.getInputStream(entry).readAllBytes(), ISO_8859_1);
    return bytes.contains("java/lang/Enum") || bytes.contains("PermittedSubclasses");
  }

  /** Those that the same types have in this build. */
  SwitchCases today() throws ClassNotFoundException {
    Map<String, List<String>> today = new TreeMap<>();
    for (String name : byType.keySet()) {
      today.put(name, cases(SwitchCases.class.getClassLoader().loadClass(name)));
    }
    return new SwitchCases(today);
  }

  /** One line for each case that a type has gained: the type, and the case. */
  List<String> gainedIn(SwitchCases later) {
    List<String> gained = new ArrayList<>();
    byType.forEach(
        (type, cases) ->
            later.byType.getOrDefault(type, List.of()).stream()
                .filter(each -> !cases.contains(each))
                .forEach(
                    each -> gained.add(ApiBreaks.simple(type) + " " + ApiBreaks.simple(each))));
    return gained;
  }

  private static List<String> cases(Class<?> type) {
    if (type.isEnum()) {
      return Stream.of(type.getFields()).filter(Field::isEnumConstant).map(Field::getName).toList();
    }
    Class<?>[] permitted = type.getPermittedSubclasses();
    return permitted == null ? OPEN : Stream.of(permitted).map(Class::getName).toList();
  }
}

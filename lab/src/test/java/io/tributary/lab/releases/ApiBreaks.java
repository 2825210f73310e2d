package io.tributary.lab.releases;

import static java.util.stream.Collectors.joining;

import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.model.AccessModifier;
import japicmp.model.JApiBehavior;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;

/** Asks japicmp what would break a caller of a jar's classes on today's class path. */
final class ApiBreaks {
  private final SortedSet<String> found = new TreeSet<>();

  private ApiBreaks() {}

  /** One line for each break of source or binary: the type or member, and what happened to it. */
  static SortedSet<String> since(Path released, Path scratch) throws IOException {
    Path today = scratch.resolve("today.jar");
    copyNamesakes(released, today);
    List<String> classPath =
        List.of(System.getProperty("java.class.path").split(File.pathSeparator));
    JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
    options.setAccessModifier(AccessModifier.PROTECTED);
    options.setNoAnnotations(true);
    options.getIgnoreMissingClasses().setIgnoreAllMissingClasses(true); // a release's inner types
    options.setClassPathMode(JarArchiveComparatorOptions.ClassPathMode.TWO_SEPARATE_CLASSPATHS);
    options.getOldClassPath().add(released.toString());
    options.getOldClassPath().addAll(classPath);
    options.getNewClassPath().addAll(classPath);
    ApiBreaks breaks = new ApiBreaks();
    new JarArchiveComparator(options)
        .compare(
            new JApiCmpArchive(released.toFile(), "released"),
            new JApiCmpArchive(today.toFile(), "today"))
        .forEach(breaks::addType);
    return breaks.found;
  }

  private static void copyNamesakes(Path released, Path today) throws IOException {
    try (ZipFile old = new ZipFile(released.toFile());
        ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(today))) {
      for (ZipEntry entry : Collections.list(old.entries())) {
        try (InputStream namesake = ApiBreaks.class.getResourceAsStream("/" + entry.getName())) {
          if (namesake != null) {
            out.putNextEntry(new ZipEntry(entry.getName()));
            namesake.transferTo(out);
          }
        }
      }
    }
  }

  private void addType(JApiClass type) {
    String name = simple(type.getFullyQualifiedName());
    add(name, type);
    add(name, type.getSuperclass());
    type.getInterfaces().forEach(each -> add(name, each));
    type.getFields().forEach(field -> add(name + "." + field.getName(), field));
    // japicmp also lists some constructors that no caller could reach.
    type.getConstructors().stream()
        .filter(ApiBreaks::wasOffered)
        .forEach(constructor -> addCallable(name, constructor));
    type.getMethods()
        .forEach(
            method ->
                add(addCallable(name + "." + method.getName(), method), method.getReturnType()));
  }

  private static boolean wasOffered(JApiBehavior member) {
    return member
        .getAccessModifier()
        .getOldModifier()
        .filter(access -> access == AccessModifier.PUBLIC || access == AccessModifier.PROTECTED)
        .isPresent();
  }

  private String addCallable(String name, JApiBehavior member) {
    String signature =
        member.getParameters().stream()
            .map(each -> simple(each.getType()))
            .collect(joining(",", name + "(", ")"));
    add(signature, member);
    member.getParameters().forEach(parameter -> add(signature, parameter));
    return signature;
  }

  private void add(String name, JApiCompatibility part) {
    part.getCompatibilityChanges().stream()
        .filter(change -> !change.isBinaryCompatible() || !change.isSourceCompatible())
        .forEach(change -> found.add(name + " " + change.getType()));
  }

  static String simple(String type) {
    return type.substring(type.lastIndexOf('.') + 1).replace('$', '.');
  }
}

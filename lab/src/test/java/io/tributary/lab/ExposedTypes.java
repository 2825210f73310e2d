package io.tributary.lab;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaConstructor;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.JavaType;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Finds the internal types that show in public signatures. */
final class ExposedTypes {
  private static final String ROOT = "io.tributary.";
  private final Set<String> offered;
  private final SortedSet<String> found = new TreeSet<>();

  private ExposedTypes(Set<String> offered) {
    this.offered = offered;
  }

  /**
   * A line for each signature and each internal type in it.
   *
   * @param api the names of the classes that are not internal, as in {@code
   *     packaging/bom/public-classes}
   */
  static SortedSet<String> in(JavaClasses classes, List<String> api) {
    ExposedTypes types =
        new ExposedTypes(api.stream().map(ROOT::concat).collect(Collectors.toSet()));
    classes.stream().filter(types::isPublic).forEach(types::addType);
    return types.found;
  }

  private static boolean isVisible(Set<JavaModifier> modifiers) {
    return (modifiers.contains(JavaModifier.PUBLIC) || modifiers.contains(JavaModifier.PROTECTED))
        && !modifiers.contains(JavaModifier.SYNTHETIC);
  }

  private boolean isPublic(JavaClass type) {
    return offered.contains(type.getName());
  }

  private void addType(JavaClass type) {
    String owner = type.getName().substring(ROOT.length());
    add(owner, type.getSuperclass().stream().toList());
    add(owner, type.getInterfaces());
    add(owner, type.getTypeParameters());
    for (JavaMember member : type.getMembers()) {
      if (isVisible(member.getModifiers())) {
        String signature = owner + "." + member.getName();
        if (member instanceof JavaCodeUnit code) {
          signature += parameters(code);
          add(signature, code.getExceptionTypes());
        }
        add(signature, member.getAllInvolvedRawTypes());
      }
    }
  }

  /** A record's constructors count as one: a longer one has to repeat the old components. */
  private static String parameters(JavaCodeUnit code) {
    return code instanceof JavaConstructor && code.getOwner().isRecord()
        ? ""
        : code.getRawParameterTypes().stream()
            .map(JavaClass::getSimpleName)
            .collect(Collectors.joining(",", "(", ")"));
  }

  private void add(String signature, Collection<? extends JavaType> types) {
    types.stream()
        .flatMap(type -> type.getAllInvolvedRawTypes().stream())
        .filter(type -> type.getName().startsWith(ROOT) && !isPublic(type))
        .forEach(type -> found.add(signature + " " + type.getName().substring(ROOT.length())));
  }
}

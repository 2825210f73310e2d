package io.tributary.lab;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Locale;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Lists a version's commands, flags and file keys, with their choices. {@code lab/releases/record}
 * runs this file on a release's own jars, so it may use only what every release has.
 */
final class Surface {
  private static final List<String> FILES =
      List.of(
          "job common.job.JobSpec",
          "site client.SiteConfig",
          "coordinator coordinator.CoordinatorConfig");

  private final SortedSet<String> lines = new TreeSet<>();

  public static void main(String[] arguments) throws ReflectiveOperationException {
    ofClassPath().forEach(System.out::println);
  }

  static SortedSet<String> ofClassPath() throws ReflectiveOperationException {
    Surface surface = new Surface();
    for (String program : List.of("io.tributary.cli.Main", "io.tributary.lab.LabMain")) {
      if (ClassLoader.getSystemResource(program.replace('.', '/') + ".class") != null) {
        Method make =
            Stream.of(Class.forName(program).getDeclaredMethods())
                .filter(method -> method.getName().equals("commandLine"))
                .findFirst()
                .orElseThrow();
        make.setAccessible(true);
        Object[] noWords =
            make.getParameterCount() == 0 ? new Object[0] : new Object[] {new String[0]};
        surface.command("command", (CommandLine) make.invoke(null, noWords));
      }
    }
    for (String file : FILES) {
      surface.keys(
          "key " + file.split(" ", -1)[0] + " ",
          Class.forName("io.tributary." + file.split(" ", -1)[1]));
    }
    return surface.lines;
  }

  private void command(String path, CommandLine command) {
    lines.add(path);
    for (ArgSpec argument : command.getCommandSpec().args()) {
      if (argument instanceof OptionSpec option && (option.usageHelp() || option.versionHelp())) {
        continue;
      }
      for (String name :
          argument instanceof OptionSpec option ? option.names() : new String[] {"WORD"}) {
        String line =
            path + " " + name + (argument.isOption() && argument.arity().max() > 0 ? "=" : "");
        lines.add(line);
        if (!argument.required()) {
          lines.add(line + " (optional)");
        }
        choices(line, argument.type());
      }
    }
    command.getSubcommands().forEach((name, below) -> command(path + " " + name, below));
  }

  private void keys(String parent, Class<?> type) {
    JsonIgnoreProperties steering = type.getAnnotation(JsonIgnoreProperties.class);
    Stream.of(steering == null ? new String[0] : steering.value())
        .forEach(key -> lines.add(parent + key));
    for (RecordComponent part :
        type.isRecord() ? type.getRecordComponents() : new RecordComponent[0]) {
      String key = parent + part.getName().replaceAll("(?=[A-Z])", "-").toLowerCase(Locale.ROOT);
      Type value = part.getGenericType();
      while (value instanceof ParameterizedType many) {
        value = many.getActualTypeArguments()[many.getActualTypeArguments().length - 1];
      }
      JsonAlias alias = part.getAccessor().getAnnotation(JsonAlias.class);
      for (String name :
          Stream.concat(
                  Stream.of(key),
                  Stream.of(alias == null ? new String[0] : alias.value()).map(parent::concat))
              .toList()) {
        lines.add(name);
        choices(name + "=", (Class<?>) value);
      }
      keys(key + ".", (Class<?>) value);
      JsonSubTypes kinds = ((Class<?>) value).getAnnotation(JsonSubTypes.class);
      for (JsonSubTypes.Type kind : kinds == null ? new JsonSubTypes.Type[0] : kinds.value()) {
        lines.add(key + "=" + kind.name());
        keys(parent, kind.value());
      }
    }
  }

  private void choices(String line, Class<?> type) {
    for (Object choice : type.isEnum() ? type.getEnumConstants() : new Object[0]) {
      lines.add(line + choice.toString().toLowerCase(Locale.ROOT).replace('_', '-'));
    }
  }
}

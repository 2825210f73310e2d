import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;

/**
 * Writes down what a checkout does, for {@code lab/same-behaviour} to compare: run from its source
 * against the classes of either checkout, so it may only use what both have, and asks for ours by
 * name.
 *
 * <pre>java -cp CLASSES lab/Behaviour.java CHECKOUT OUTPUT [SCHEDULES]</pre>
 */
final class Behaviour {
  private final Path checkout;
  private final Path output;

  private Behaviour(Path checkout, Path output) {
    this.checkout = checkout;
    this.output = output;
  }

  public static void main(String[] arguments) throws Exception {
    Behaviour behaviour = new Behaviour(Path.of(arguments[0]), Path.of(arguments[1]));
    behaviour.jobs();
    behaviour.ledger();
    behaviour.wire();
    behaviour.help();
    behaviour.schedules(arguments.length > 2 ? Integer.parseInt(arguments[2]) : 300);
    System.exit(0); // whatever threads the classes have started
  }

  private void write(String name, String text) throws IOException {
    Path file = output.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }

  /** Canonical JSON of every example job, a key a line. */
  private void jobs() throws Exception {
    Class<?> spec = ours("common.job.JobSpec");
    try (Stream<Path> files = Files.walk(checkout.resolve("examples"))) {
      for (Path file : files.filter(Behaviour::isJob).sorted().toList()) {
        Object job = spec.getMethod("read", Path.class).invoke(null, file);
        String json = new String((byte[]) call(job, "toJson"), StandardCharsets.UTF_8);
        write(
            "jobs/" + checkout.relativize(file).toString().replace('/', '-'),
            json.replaceAll("[,{]", "$0\n") + "\n");
      }
    }
  }

  private static boolean isJob(Path file) {
    return file.endsWith("job.yaml")
        || (file.getParent().endsWith("jobs") && file.toString().endsWith(".yaml"));
  }

  /** The ledger's scripts without their comments. */
  private void ledger() throws IOException {
    try (Stream<Path> files = Files.walk(checkout.resolve("coordinator/src/main/resources"))) {
      for (Path file : files.filter(file -> file.toString().endsWith(".sql")).toList()) {
        write("ledger/" + file.getFileName(), Files.readString(file).replaceAll("(?m) *--.*$", ""));
      }
    }
  }

  /**
   * The bytes in docs/design/protocol.md, and what the wire sees of every message: numbers and
   * types.
   */
  private void wire() throws Exception {
    Path page = checkout.resolve("docs/design/protocol.md");
    Matcher bytes =
        Pattern.compile("(?m)^((?:[0-9a-f]{2} )+) +\\S").matcher(Files.readString(page));
    StringBuilder hex = new StringBuilder();
    while (bytes.find()) {
      hex.append(bytes.group(1)).append('\n');
    }
    write("wire/documented-bytes", hex.toString());
    for (String message : List.of("Envelope", "ReceiptBody")) {
      Class<?> type = ours("common.wire.v1." + message);
      Descriptor descriptor = (Descriptor) type.getMethod("getDescriptor").invoke(null);
      FileDescriptor file = descriptor.getFile();
      StringBuilder text = new StringBuilder();
      for (Descriptor each : file.getMessageTypes()) {
        message(each, text);
      }
      for (EnumDescriptor each : file.getEnumTypes()) {
        for (EnumValueDescriptor value : each.getValues()) {
          text.append("%s %d %s%n".formatted(each.getName(), value.getNumber(), value.getName()));
        }
      }
      write("wire/" + file.getName(), text.toString());
    }
  }

  private static void message(Descriptor message, StringBuilder text) {
    text.append(message.getFullName()).append('\n');
    message.getFields().stream()
        .sorted(Comparator.comparingInt(FieldDescriptor::getNumber))
        .forEach(
            field ->
                text.append(
                    "%s %d %s%s%s%n"
                        .formatted(
                            message.getName(),
                            field.getNumber(),
                            field.isRepeated() ? "repeated " : "",
                            field.getType(),
                            field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
                                ? " " + field.getMessageType().getName()
                                : "")));
    message.getNestedTypes().forEach(nested -> message(nested, text));
  }

  /** {@code --help} of every command, those that only a checkout has too. */
  private void help() throws Exception {
    Method commands = ours("cli.Main").getDeclaredMethod("commandLine", String[].class);
    commands.setAccessible(true);
    help((CommandLine) commands.invoke(null, (Object) new String[0]));
    Method more = ours("lab.LabMain").getDeclaredMethod("commandLine");
    more.setAccessible(true);
    for (CommandLine each : ((CommandLine) more.invoke(null)).getSubcommands().values()) {
      help(each);
    }
  }

  private void help(CommandLine command) throws IOException {
    command.setUsageHelpWidth(10_000); // so that a word more does not move all lines behind it
    write(
        "help/" + command.getCommandSpec().qualifiedName("-"),
        command.getUsageMessage(Ansi.OFF).replaceAll("(?<=\\S) {2,}", "  "));
    for (CommandLine each : command.getSubcommands().values()) {
      help(each);
    }
  }

  /**
   * How seeded fault schedules end. Where every client must take part, merges of classes change
   * nothing; elsewhere who takes part may depend on the order of events.
   */
  private void schedules(int count) throws Exception {
    Class<?> simulation = ours("lab.faults.Simulation", "simulation.faults.Simulation");
    StringBuilder all = new StringBuilder();
    StringBuilder some = new StringBuilder();
    for (long seed = 1; seed <= count; seed++) {
      Object end = simulation.getMethod("run", long.class).invoke(null, seed);
      Object schedule = call(end, "schedule");
      Object rules = call(call(schedule, "job"), "round");
      boolean everyone =
          call(rules, "quorum").equals(call(schedule, "sites"))
              && call(schedule, "noisy").equals(false);
      (everyone ? all : some)
          .append(
              "seed %d: %s rounds, %s %s%n"
                  .formatted(
                      seed,
                      call(end, "publishedRounds"),
                      call(end, "finalDigest"),
                      call(end, "violation").toString().replace("Optional.empty", "")));
    }
    write("schedules/where-all-take-part", all.toString());
    write("schedules/others", some.toString());
  }

  /** One of our classes, by the first name that this checkout knows. */
  private static Class<?> ours(String... names) throws ClassNotFoundException {
    for (String name : names) {
      try {
        return Class.forName("io.tributary." + name);
      } catch (ClassNotFoundException other) {
        // The next name.
      }
    }
    throw new ClassNotFoundException(String.join(" or ", names));
  }

  private static Object call(Object subject, String method) throws ReflectiveOperationException {
    Method found = subject.getClass().getMethod(method);
    found.setAccessible(true);
    return found.invoke(subject);
  }
}

package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TransformerConfig;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** What files and peers say reaches no terminal and no log with what is not seen there. */
class StrangersTextTest {
  /** By the JDK's own table: controls, formats, surrogates, private, unassigned, line ends. */
  private static final Pattern UNSEEN = Pattern.compile("[\\p{C}\\p{Zl}\\p{Zp}]");

  /** All controls and format characters, and the ends of lines and paragraphs. */
  private static final String STRANGE =
      IntStream.rangeClosed(0, Character.MAX_CODE_POINT)
          .filter(c ->
              Character.getType(c) == Character.CONTROL
                  || Character.getType(c) == Character.FORMAT
                  || c == 0x2028
                  || c == 0x2029)
          .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
          .toString();

  @TempDir Path directory;

  private static String run(String... words) {
    StringWriter said = new StringWriter();
    CommandLine commandLine = Main.commandLine(words);
    commandLine.setOut(new PrintWriter(said)).setErr(new PrintWriter(said)).execute(words);
    return said.toString();
  }

  private static void requireSeen(String said) {
    assertThat(said).contains("before").contains("after");
    assertThat(said.lines()).noneMatch(line -> UNSEEN.matcher(line).find());
  }

  @Test
  void errorsShowThemNot() {
    requireSeen(run("generate", "--model", "none", "--stop", "before" + STRANGE + "\\q after"));
  }

  @Test
  void aModelsDescriptionShowsThemNot() throws IOException {
    ModelDirectory models = new ModelDirectory(directory);
    TransformerConfig config = new TransformerConfig(256, 8, 1, 2, 16, 8);
    Path unsealed = models.unsealedFile("new");
    ModelDirectory.write(unsealed, new float[config.layout().parameterCount()]);
    String digest = models.seal(unsealed, config.layout().parameterCount());
    models.describe(ModelDescription.of("before" + STRANGE + "after", 0, digest, config));
    requireSeen(run("model", "show", "--model", directory.toString()));
  }

  @Test
  void theLogShowsThemNot() throws Exception {
    ByteArrayOutputStream written = new ByteArrayOutputStream();
    PrintStream err = System.err;
    LoggerContext context = new LoggerContext();
    context.setMDCAdapter(new LogbackMDCAdapter());
    try {
      System.setErr(new PrintStream(written, true, StandardCharsets.UTF_8));
      JoranConfigurator configurator = new JoranConfigurator();
      configurator.setContext(context);
      configurator.doConfigure(Main.class.getResource("/logback.xml"));
      context
          .getLogger("test")
          .warn("before {}", STRANGE, new IllegalStateException(STRANGE + "after"));
    } finally {
      context.stop();
      System.setErr(err);
    }
    String log = written.toString(StandardCharsets.UTF_8).replace('\t', ' ');
    requireSeen(log);
  }

  @Test
  @Tag("slow")
  void nothingElseDecidesWhatIsSeen() throws IOException {
    Pattern own = Pattern.compile("isISOControl|\\\\p\\{C|Character\\.FORMAT");
    try (Stream<Path> top = Files.list(Path.of(".."));
        Stream<Path> packaging = Files.list(Path.of("../packaging"))) {
      Stream<Path> modules = Stream.concat(top, packaging);
      for (Path module : modules.filter(each -> Files.exists(each.resolve("pom.xml"))).toList()) {
        Path sources = module.resolve("src/main/java");
        if (!Files.exists(sources)) {
          continue;
        }
        try (Stream<Path> files = Files.walk(sources)) {
          List<Path> deciding =
              files
                  .filter(file -> file.toString().endsWith(".java"))
                  .filter(file -> !file.endsWith("OneLine.java"))
                  .filter(file -> own.matcher(read(file)).find())
                  .toList();
          assertThat(deciding).as("use OneLine").isEmpty();
        }
      }
    }
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }
}

package io.tributary.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.Console;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Where this process's standard streams lead, and in which encoding they are written. */
@NullMarked
public final class StandardStreams {
  private static final int FILE_TYPE_BITS = 0xF000;
  private static final int PIPE = 0x1000;

  private StandardStreams() {}

  /**
   * Writes UTF-8 to files and pipes, and a console's own encoding to a console. Java would use the
   * system's code page, which on Windows lacks most letters.
   */
  static void chooseEncodings() {
    chooseEncoding("stdout", System.out, System::setOut);
    chooseEncoding("stderr", System.err, System::setErr);
  }

  private static void chooseEncoding(
      String name, PrintStream stream, Consumer<PrintStream> replace) {
    // Picocli and logback.xml read this property.
    String property = "sun." + name + ".encoding";
    String encoding = System.getProperty(property);
    if (encoding == null) {
      encoding = consoleEncoding(name).orElse(UTF_8.name());
    }
    Charset charset = Charset.isSupported(encoding) ? Charset.forName(encoding) : UTF_8;
    System.setProperty(property, charset.name());
    replace.accept(new PrintStream(stream, true, charset));
  }

  /** Java names an encoding for every stream: the console's, or else the system's. */
  private static Optional<String> consoleEncoding(String name) {
    return Optional.ofNullable(System.getProperty(name + ".encoding"))
        .filter(encoding ->
            encoding.equals(UTF_8.name())
                || !encoding.equals(System.getProperty("native.encoding"))
                || isOnTerminal());
  }

  public static boolean isOnTerminal() {
    return Optional.ofNullable(System.console()).filter(Console::isTerminal).isPresent();
  }

  /** Whether output was lost. A reader that has seen enough, such as {@code head}, loses none. */
  static boolean lostOutput() {
    return System.out.checkError() && !printsIntoAPipe();
  }

  private static boolean printsIntoAPipe() {
    try {
      return ((int) Files.getAttribute(Path.of("/dev/fd/1"), "unix:mode") & FILE_TYPE_BITS) == PIPE;
    } catch (IOException | UnsupportedOperationException e) {
      return false; // Windows does not tell
    }
  }
}

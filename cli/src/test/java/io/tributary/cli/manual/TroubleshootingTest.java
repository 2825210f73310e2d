package io.tributary.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TroubleshootingTest {
  @Test
  void everyQuotedMessageIsInTheCode() throws IOException {
    StringBuilder code = new StringBuilder();
    for (Path source : Manual.sources("(?!lab/).*/src/main/java/.*\\.java")) {
      Manual.matches("(\"[^\\n]*\")", Manual.joined(source))
          .forEach(strings -> code.append(strings).append('\n'));
    }
    List<String> quoted = Manual.firstColumn("how-to/troubleshooting.md", "the message says");
    quoted.addAll(Manual.firstColumn("reference/recovery.md", "the message says"));
    assertThat(quoted)
        .hasSizeGreaterThan(40)
        .filteredOn(message -> !pattern(message).matcher(code).find())
        .isEmpty();
  }

  /** An ellipsis stands for a format specifier, or for a concatenated expression. */
  private static Pattern pattern(String message) {
    return Pattern.compile(
        Stream.of(message.split("…", -1))
            .map(Pattern::quote)
            .collect(Collectors.joining("(?s:.{1,60})")));
  }
}

package io.tributary.ci;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;

/** Runs only the tests in the file that {@code TRIBUTARY_CHOSEN_TESTS} names, if it is set. */
public final class ChosenTests implements PostDiscoveryFilter {
  private final @Nullable Set<String> chosen;

  public ChosenTests() throws IOException {
    String file = System.getenv("TRIBUTARY_CHOSEN_TESTS");
    chosen = file == null ? null : Set.copyOf(Files.readAllLines(Path.of(file)));
  }

  @Override
  public FilterResult apply(TestDescriptor test) {
    // JUnit itself drops a class that has no test left.
    return FilterResult.includedIf(
        chosen == null
            || test.getSource()
                .filter(MethodSource.class::isInstance)
                .flatMap(TestNames::of)
                .map(chosen::contains)
                .orElse(true));
  }
}

package io.tributary.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The manual describes today's product. */
class EarlierReleasesTest {
  @Test
  void onlyTheChangelogTheUpgradePageAndTheListOfFormatsNameAnEarlierRelease() throws IOException {
    String changelog = Files.readString(Manual.ROOT.resolve("CHANGELOG.md"));
    List<String> versions = Manual.matches("(?m)^## (\\d+\\.\\d+\\.\\d+)", changelog);
    List<String> earlier = new ArrayList<>(versions.subList(1, versions.size()));
    earlier.addAll(Manual.matches("(?m)^## .*, commit (\\w+)", changelog));
    assertThat(earlier).contains("0.1.0", "b11c14c");
    String names = "(?<![\\w.])(" + String.join("|", earlier).replace(".", "\\.") + ")(?!\\.?\\d)";

    List<Path> pages = new ArrayList<>(Manual.pages());
    pages.remove(Manual.DOCS.resolve("upgrading.md"));
    pages.remove(Manual.DOCS.resolve("reference/formats.md"));
    for (String name : List.of("README", "CONTRIBUTING", "SECURITY")) {
      pages.add(Manual.ROOT.resolve(name + ".md"));
    }
    List<String> named = new ArrayList<>();
    for (Path page : pages) {
      Manual.matches(names, Files.readString(page)).forEach(name -> named.add(page + ": " + name));
    }
    assertThat(named).isEmpty();
  }
}

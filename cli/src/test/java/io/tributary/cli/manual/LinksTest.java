package io.tributary.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;

class LinksTest {
  @Test
  void everyLinkLeadsToAFileAndAHeading() throws IOException {
    List<Path> pages = new ArrayList<>(Manual.pages());
    for (String name : List.of("README", "CHANGELOG", "CONTRIBUTING", "SECURITY")) {
      pages.add(Manual.ROOT.resolve(name + ".md"));
    }
    assertThat(pages).hasSizeGreaterThan(30);
    List<String> broken = new ArrayList<>();
    for (Path page : pages) {
      for (String link : links(page)) {
        if (!exists(page, link)) {
          broken.add(page + ": " + link);
        }
      }
    }
    assertThat(broken).isEmpty();
  }

  @Test
  void everyPageThatCodeNamesExists() throws IOException {
    List<Path> sources =
        new ArrayList<>(
            Manual.sources(
                ".*\\.(java|py|yaml|xml|proto|service|sh|ipynb)|lab/[a-z-]+|.*/dist/bin/.*"));
    assertThat(sources).hasSizeGreaterThan(500);
    for (String name : List.of("pom.xml", "tributary", ".ci/run")) {
      sources.add(Manual.ROOT.resolve(name));
    }
    List<String> broken = new ArrayList<>();
    for (Path source : sources) {
      for (String link :
          Manual.matches("(?<!\\w/)(docs/[\\w/-]+\\.md(#[\\w-]+)?)", Manual.joined(source))) {
        if (!exists(Manual.ROOT.resolve("README.md"), link)) {
          broken.add(source + ": " + link);
        }
      }
    }
    assertThat(broken).isEmpty();
  }

  @Test
  void theThreeIndexesLinkEveryPage() throws IOException {
    List<Path> unlisted = new ArrayList<>(Manual.pages());
    for (String part : List.of("", "reference", "design")) {
      Path index = Manual.DOCS.resolve(part).resolve("README.md");
      links(index).forEach(link -> unlisted.remove(target(index, link)));
    }
    assertThat(unlisted).as("pages that no index lists").isEmpty();
  }

  @Test
  void noUsersPageNamesATestClassOrShowsAFileNameAsALink() throws IOException {
    for (Path page : Manual.pages()) {
      if (!page.startsWith(Manual.DOCS.resolve("design")) && !page.endsWith("architecture.md")) {
        assertThat(prose(page))
            .as("%s", page)
            .doesNotContainPattern("\\b[A-Z]\\w+[a-z](Test|IT)\\b|\\[[\\w/-]+\\.md\\]");
      }
    }
  }

  private static List<String> links(Path page) throws IOException {
    return Manual.matches("\\]\\(([^):]+)\\)", prose(page));
  }

  private static String prose(Path page) throws IOException {
    return Files.readString(page).replaceAll("(?s)```.*?```", "");
  }

  private static Path target(Path page, String link) {
    return link.startsWith("#")
        ? page
        : page.resolveSibling(link.replaceFirst("#.*", "")).normalize();
  }

  private static boolean exists(Path page, String link) throws IOException {
    Path target = target(page, link);
    int hash = link.indexOf('#');
    return Files.exists(target) && (hash < 0 || anchors(target).contains(link.substring(hash + 1)));
  }

  private static List<String> anchors(Path page) throws IOException {
    return Manual.matches("(?m)^#+ (.*)", prose(page)).stream()
        .map(heading -> heading.toLowerCase(Locale.ROOT).replaceAll("[^\\p{L}\\d _-]", ""))
        .map(heading -> heading.replace(' ', '-'))
        .toList();
  }
}

package io.tributary.lab;

import static io.tributary.lab.MainSources.REPOSITORY;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The page on the Java library lists exactly the classes that the user docs and the examples show,
 * because those are the ones that the next release must keep.
 */
class DocumentedClassesTest {
  private static final Path PAGE = REPOSITORY.resolve("docs/reference/api.md");
  private static final Pattern LIST =
      Pattern.compile("(?s)\n## Documented classes\n(.*?)(?=\n## )");
  private static final Pattern ROW = Pattern.compile("(?m)^\\| (`[a-z.]+` \\|.*)");
  private static final Pattern BLOCK = Pattern.compile("(?s)```(.*?)```");
  private static final Pattern SPAN = Pattern.compile("`([^`\n]+)`");
  private static final Pattern WORD = Pattern.compile("\\b([A-Z]\\w*)");

  /** A span of code that begins with a class, unlike a quoted line of output. */
  private static final Pattern LEADING_CLASS =
      Pattern.compile("^(?:new )?(?:[a-z]+\\.)*([A-Z]\\w*)(?:$|[(<]|\\.\\w)");

  /** By these, the docs mean Python's classes, Ollama's file and {@code Prediction.Regression}. */
  private static final Set<String> NAMESAKES =
      Set.of(
          "Dataset",
          "FedAvg",
          "Federation",
          "Krum",
          "QFedAvg",
          "Modelfile",
          "Origin",
          "Regression");

  /** Returns the classes of the page's list. */
  static Set<String> listed() throws IOException {
    Set<String> classes = new TreeSet<>();
    for (String row : all(ROW, all(LIST, read(PAGE)).getFirst())) {
      List<String> names = all(SPAN, row);
      names.stream().skip(1).forEach(name -> classes.add(names.getFirst() + "." + name));
    }
    return classes;
  }

  @Test
  void everyListedClassIsPublicInItsPackage() throws IOException {
    assertThat(listed()).isNotEmpty().isSubsetOf(publicClasses());
  }

  @Test
  void theListHasExactlyTheClassesThatUsersAreShown() throws IOException {
    Set<String> shown = new TreeSet<>();
    for (Path page : userDocs()) {
      shown.addAll(shownIn(LIST.matcher(read(page)).replaceFirst("")));
    }
    for (Path example : examples(".java")) {
      shown.addAll(simpleNames(MainSources.namedIn(read(example)).stream()));
    }
    shown.retainAll(simpleNames(publicClasses().stream()));
    shown.removeAll(NAMESAKES);

    assertThat(simpleNames(listed().stream()))
        .as("the list in %s; a class that the docs show is promised to users", PAGE)
        .containsExactlyInAnyOrderElementsOf(shown);
  }

  @Test
  void javaCountsAndOutputDoesNot() {
    String page =
        """
        Call `client.First.open(file)` or `new Second(1)`, and get a `Third`. It prints `Sites: 3`.
        ```java
        Fourth<Fifth> sixth;
        ```
        ```python
        Seventh()
        ```
        """;
    assertThat(shownIn(page))
        .containsExactlyInAnyOrder("First", "Second", "Third", "Fourth", "Fifth");
  }

  private static List<String> shownIn(String page) {
    List<String> names = new ArrayList<>();
    for (String block : all(BLOCK, page)) {
      if (block.startsWith("java")) {
        names.addAll(all(WORD, block));
      }
    }
    for (String span : all(SPAN, BLOCK.matcher(page).replaceAll(""))) {
      names.addAll(all(LEADING_CLASS, span));
    }
    return names;
  }

  private static List<Path> userDocs() throws IOException {
    Path docs = REPOSITORY.resolve("docs");
    List<Path> pages = new ArrayList<>(MainSources.filesBelow(docs, ".md"));
    pages.removeIf(page -> page.startsWith(docs.resolve("design")));
    pages.remove(docs.resolve("architecture.md"));
    pages.add(REPOSITORY.resolve("README.md"));
    pages.addAll(examples(".md"));
    return pages;
  }

  private static List<Path> examples(String ending) throws IOException {
    return MainSources.filesBelow(REPOSITORY.resolve("examples"), ending).stream()
        .filter(file -> !file.toString().matches(".*[/\\\\](test|target)[/\\\\].*"))
        .toList();
  }

  /** Returns the public classes of the libraries, which the examples' own classes are not. */
  private static Set<String> publicClasses() throws IOException {
    return MainSources.read().entrySet().stream()
        .filter(source -> source.getValue().contains("\npublic "))
        .map(Map.Entry::getKey)
        .filter(name -> !name.matches("(cli|examples|lab)\\..*"))
        .collect(toSet());
  }

  private static Set<String> simpleNames(Stream<String> classes) {
    return classes.map(MainSources::simpleName).collect(toSet());
  }

  private static String read(Path file) throws IOException {
    return Files.readString(file).replace("\r\n", "\n");
  }

  private static List<String> all(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(match -> match.group(1)).toList();
  }
}

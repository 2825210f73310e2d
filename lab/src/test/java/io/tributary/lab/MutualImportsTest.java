package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Two classes do not import each other, so a room does not call back into its owner. A qualified
 * name counts as an import. The sources are read because class files lose the owner of a constant.
 */
class MutualImportsTest {
  private static final String ROOT = "io.tributary.";
  private static final Pattern CLASS =
      Pattern.compile("io\\.tributary\\.(?:[a-z0-9]+\\.)+[A-Z]\\w*");

  /** The pairs that remain, each with its cause. Add none. */
  private static final Map<String, String> KNOWN =
      Map.of(
          "Approvals and ApprovalFiles", "The room returns the nested Approvals.Entry.",
          "Rows and TableFiles", "Rows.ofTable hands the nested Rows.Header to the reader.",
          "CoordinatorCore and ServedJobs", "The room takes the nested Options and Ports.",
          "Checkpoint and CheckpointModel", "The room chooses by the nested Checkpoint.Family.",
          "Checkpoint and Families", "The room finds the nested Checkpoint.Family.",
          "DataFormat and FileFormats", "FileFormats.at returns the format that the room detects.",
          "DataSource and ConversationFiles",
              "DataSource.asConversations reads the source's files.",
          "DataSource and SourceKeys", "DataSource.holdsTable detects the source's format.",
          "JobReader and HomeJobs", "AdminClient.orHome returns this implementation of itself.");

  @Test
  void onlyTheKnownPairsImportEachOther() throws IOException {
    assertThat(pairs(mainSources()))
        .as("pass the inner class what it needs, or move the code to where it belongs")
        .containsExactlyInAnyOrderElementsOf(KNOWN.keySet());
  }

  @Test
  void staticImportsNestedTypesAndQualifiedNamesCountToo() {
    assertThat(
            pairs(
                Map.of(
                    "io.tributary.a.Owner",
                        "import static io.tributary.b.First.MAX; import io.tributary.b.Second.Part;",
                    "io.tributary.b.First", "import io.tributary.a.Owner;",
                    "io.tributary.b.Second", "int size = io.tributary.a.Owner.size();",
                    "io.tributary.b.Third", "import io.tributary.a.Owner;")))
        .containsExactly("Owner and First", "Owner and Second");
  }

  /** Returns the text of each module's main files, by the names of their classes. */
  private static Map<String, String> mainSources() throws IOException {
    Map<String, String> sources = new HashMap<>();
    try (Stream<Path> top = Files.list(Path.of(".."));
        Stream<Path> packaging = Files.list(Path.of("../packaging"))) {
      Stream<Path> modules = Stream.concat(top, packaging);
      for (Path root :
          modules.map(each -> each.resolve("src/main/java")).filter(Files::isDirectory).toList()) {
        try (Stream<Path> files = Files.walk(root)) {
          for (Path file : files.filter(each -> each.toString().endsWith(".java")).toList()) {
            String name = root.relativize(file).toString().replace(".java", "");
            sources.put(
                name.replace(root.getFileSystem().getSeparator(), "."), Files.readString(file));
          }
        }
      }
    }
    return sources;
  }

  private static Set<String> pairs(Map<String, String> sources) {
    Map<String, Set<String>> imports = new HashMap<>();
    sources.forEach((name, text) -> imports.put(name, namedIn(text)));
    Set<String> pairs = new TreeSet<>();
    imports.forEach((name, others) -> {
      for (String other : others) {
        if (name.compareTo(other) < 0 && imports.getOrDefault(other, Set.of()).contains(name)) {
          pairs.add(simple(name) + " and " + simple(other));
        }
      }
    });
    return pairs;
  }

  private static Set<String> namedIn(String text) {
    Set<String> names = new HashSet<>();
    Matcher name = CLASS.matcher(text);
    for (int at = text.indexOf(ROOT); at >= 0; at = text.indexOf(ROOT, at + 1)) {
      boolean inJavadoc = text.substring(text.lastIndexOf('\n', at) + 1, at).matches("\\s*/?\\*.*");
      if (!inJavadoc && name.region(at, text.length()).lookingAt()) {
        names.add(name.group());
      }
    }
    return names;
  }

  private static String simple(String name) {
    return name.substring(name.lastIndexOf('.') + 1);
  }
}

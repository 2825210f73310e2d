import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes the commit that these sources are of, for {@code tributary --version}: {@code java
 * Commit.java ROOT FILE}. In Java, because a build on Windows has no shell.
 */
final class Commit {
  /** Filled in by git archive: see .gitattributes. */
  private static final String ARCHIVED = "$Format:%H$";

  public static void main(String[] arguments) throws IOException, InterruptedException {
    Path file = Path.of(arguments[1]);
    String commit = of(Path.of(arguments[0])) + "\n";
    // A newer file would make a new jar, and the modules that use it would be compiled again.
    if (!Files.exists(file) || !Files.readString(file).equals(commit)) {
      Files.writeString(file, commit);
    }
  }

  private static String of(Path root) throws InterruptedException {
    // Without a .git of their own, sources may lie inside some other project's repository.
    String head =
        Files.exists(root.resolve(".git")) ? git(root, "rev-parse", "-q", "--verify", "HEAD") : "";
    if (head.isEmpty()) {
      return ARCHIVED.contains("Format") ? "unknown" : ARCHIVED;
    }
    String changes =
        git(root, "--no-optional-locks", "status", "--porcelain", "--untracked-files=no");
    return changes.isEmpty() ? head : head + "-modified";
  }

  /** What git prints; nothing if it fails or is not installed. */
  private static String git(Path root, String... words) throws InterruptedException {
    List<String> command = new ArrayList<>(List.of("git", "-C", root.toString()));
    command.addAll(List.of(words));
    try {
      Process git =
          new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
      String said = new String(git.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      return git.waitFor() == 0 ? said.strip() : "";
    } catch (IOException e) {
      return "";
    }
  }
}

package io.tributary.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class VersionTest {
  private static final String SCRIPT = "cli/src/main/assembly/Commit.java";

  @TempDir Path tree;

  @Test
  void theCommitFollowsTheLinesThatScriptsRead() {
    assertThat(String.join("\n", new Version().getVersion()))
        .matches("tributary \\S+\nJava .*\ncommit ([0-9a-f]{40}(-modified)?|unknown)");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a POSIX shell")
  @Tag("slow")
  void aCloneAndItsArchiveKnowTheirCommitAndAPlainCopyDoesNot() throws Exception {
    assumeTrue(Files.exists(Path.of("../.git")), "needs git, and the script as it is in a clone");
    Files.createDirectories(tree.resolve(SCRIPT).getParent());
    Files.copy(Path.of("..", SCRIPT), tree.resolve(SCRIPT));
    Files.copy(Path.of("../.gitattributes"), tree.resolve(".gitattributes"));
    sh("git init -q && git add . && git -c user.name=a -c user.email=a@example.org commit -qm a");
    String commit = sh("git rev-parse HEAD");

    assertThat(commitOf(".")).isEqualTo(commit);
    sh("mkdir a copy && git archive HEAD | tar -xC a && cp -R cli copy");
    assertThat(commitOf("a")).isEqualTo(commit);
    assertThat(commitOf("copy")).isEqualTo("unknown");
    sh("echo >>.gitattributes");
    assertThat(commitOf(".")).isEqualTo(commit + "-modified");
  }

  private String commitOf(String root) throws Exception {
    sh(
        "'%s/bin/java' -XX:TieredStopAtLevel=1 %s/%s %s said"
            .formatted(System.getProperty("java.home"), root, SCRIPT, root));
    return Files.readString(tree.resolve("said")).strip();
  }

  private String sh(String command) throws Exception {
    ProcessBuilder builder = new ProcessBuilder("sh", "-c", command).directory(tree.toFile());
    builder.environment().keySet().removeIf(name -> name.startsWith("GIT_")); // set inside hooks
    builder.environment().put("GIT_CONFIG_GLOBAL", "/dev/null");
    Process process = builder.redirectErrorStream(true).start();
    String said = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
    assertThat(process.waitFor()).as("%s", said).isZero();
    return said;
  }
}

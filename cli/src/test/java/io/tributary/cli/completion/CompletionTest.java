package io.tributary.cli.completion;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tributary.cli.Main;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Presses Tab in the real shells, on a terminal that zsh provides. */
@Timeout(120)
class CompletionTest {
  private static final String TYPIST =
      """
      zmodload zsh/zpty
      zpty shell "$1"
      shift
      zpty -w shell 'source ./script; tributary() { echo "$*" >>lines; echo DO""NE; }; PS1=REA""DY'
      zpty -r shell seen '*READY*'
      for line in "$@"; do
        zpty -w shell "tributary $line"
        zpty -r shell seen '*DONE*READY*'
      done
      """;

  private static final Map<String, String> COMPLETED =
      Map.of(
          "jo\tsub\t--wa\t", "job submit --wait",
          "help mod\tex\t", "help model export",
          "job list --output j\t", "job list --output json",
          "job list --output=j\t", "job list --output=json",
          "job submit --wait --job stu\t", "job submit --wait --job study.yaml",
          "generate --model model --temp\t", "generate --model model --temperature",
          "simulate --out partition --drop\t", "simulate --out partition --dropout",
          "--coordinator site:7443 job sta\t", "--coordinator site:7443 job status",
          "completion z\t", "completion zsh");

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"BASH, bash --norc", "ZSH, zsh -f"})
  void tabCompletesCommandsOptionsValuesAndFiles(CompletionScript.Shell shell, String program)
      throws Exception {
    assumeTrue(Files.isExecutable(Path.of("/bin/zsh")), "zsh is not installed");
    Files.writeString(directory.resolve("script"), CompletionScript.of(Main.commandLine(), shell));
    Files.createFile(directory.resolve("study.yaml"));
    List<String> typed = List.copyOf(COMPLETED.keySet());
    ProcessBuilder builder =
        new ProcessBuilder("/bin/zsh", "-fc", TYPIST, "typist", program)
            .directory(directory.toFile());
    builder.command().addAll(typed);
    builder
        .environment()
        .putAll(Map.of("HOME", directory.toString(), "TERM", "xterm", "HISTFILE", "/dev/null"));
    Process typist = builder.start();
    try {
      assertThat(typist.waitFor()).isZero();
    } finally {
      typist.destroyForcibly();
    }
    assertThat(Files.readAllLines(directory.resolve("lines")))
        .isEqualTo(typed.stream().map(COMPLETED::get).toList());
  }
}

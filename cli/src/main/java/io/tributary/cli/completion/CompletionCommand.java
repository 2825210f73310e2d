package io.tributary.cli.completion;

import io.tributary.cli.Main;
import io.tributary.cli.Verb;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code tributary completion}: prints a script for a shell. */
@Command(
    name = "completion",
    description = "Print the script for tab completion in bash or zsh.",
    footer = {
      "",
      "Examples, for ~/.bashrc and ~/.zshrc:",
      "  eval \"$(tributary completion bash)\"",
      "  eval \"$(tributary completion zsh)\""
    })
final class CompletionCommand extends Verb {
  @Parameters(paramLabel = "SHELL", description = "bash or zsh.")
  private CompletionScript.Shell shell;

  @Override
  public Integer call() throws IOException {
    out().print(CompletionScript.of(Main.commandLine(), shell));
    out().flush();
    return 0;
  }
}

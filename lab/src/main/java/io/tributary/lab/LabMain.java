package io.tributary.lab;

import io.tributary.cli.Main;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The commands that prove and measure. No site or coordinator has them on its class path. */
@Command(
    name = "tributary",
    description = "Prove and measure.",
    mixinStandardHelpOptions = true,
    subcommands = {BenchCommand.class, SimulateFaultsCommand.class},
    synopsisSubcommandLabel = "<noun> <verb>")
public final class LabMain {
  private LabMain() {}

  /** Runs one command and leaves with its exit code. */
  public static void main(String[] arguments) {
    Main.start(commandLine(), arguments);
  }

  static CommandLine commandLine() {
    return Main.explaining(new CommandLine(new LabMain()));
  }
}

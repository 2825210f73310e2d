package io.tributary.lab;

import io.tributary.cli.Noun;
import picocli.CommandLine.Command;

/** {@code tributary bench}: the measurements behind the claims. */
@Command(
    name = "bench",
    description = "Measure this machine beside a limit or a peer.",
    subcommands = {
      BenchAllCommand.class,
      BenchFinetuneCommand.class,
      BenchFederationCommand.class,
      BenchPredictCommand.class,
      BenchServeCommand.class,
      BenchTrainCommand.class,
      BenchTableCommand.class,
      BenchCnnCommand.class,
      BenchPrivateCommand.class,
      BenchMasksCommand.class,
      BenchTrainerCommand.class,
      BenchEngineCommand.class,
      BenchSteadyCommand.class,
      BenchAttentionCommand.class,
      BenchDecodeCommand.class,
      BenchDropoutCommand.class,
      BenchFoldCommand.class,
      BenchResumeCommand.class,
      BenchRecoveryCommand.class,
      BenchSwarmCommand.class,
      BenchLimitsCommand.class,
      BenchStartCommand.class
    })
final class BenchCommand extends Noun {}

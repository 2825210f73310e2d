package io.tributary.cli.model;

import io.tributary.cli.Usage;
import io.tributary.common.config.OldSpelling;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The models of a verb that once took them without {@code --model}. */
final class NamedModels {
  @Spec(Spec.Target.MIXEE)
  private CommandSpec verb;

  @Option(
      names = "--model",
      converter = ModelPath.class,
      paramLabel = "DIR",
      description = "Required. " + ModelPath.HELP)
  private List<Path> named = new ArrayList<>();

  @Parameters(hidden = true, converter = ModelPath.class)
  private List<Path> bare = new ArrayList<>();

  List<Path> all() {
    if (bare.isEmpty() && named.isEmpty()) {
      throw new CommandLine.ParameterException(
          verb.commandLine(), "Missing required option: '--model=DIR'");
    } else if (bare.isEmpty()) {
      return named;
    }
    Usage.require(named.isEmpty(), bare.get(0) + " stands alone: write --model before each model");
    verb.commandLine().getErr().println(OldSpelling.note("DIR", "--model DIR"));
    return bare;
  }

  Path one() {
    List<Path> all = all();
    Usage.require(all.size() == 1, all.size() + " models are named: name one");
    return all.get(0);
  }
}

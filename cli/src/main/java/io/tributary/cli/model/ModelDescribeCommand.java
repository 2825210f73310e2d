package io.tributary.cli.model;

import io.tributary.cli.Output;
import io.tributary.cli.OutputFormat;
import io.tributary.cli.Verb;
import io.tributary.cli.options.NewOutput;
import io.tributary.client.train.ProgramFile;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.model.NewModelDirectory;
import io.tributary.common.store.Json;
import io.tributary.common.usage.Require;
import io.tributary.training.network.NetworkKind;
import io.tributary.training.network.NetworkProgram;
import io.tributary.training.network.NetworkTensor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tributary model describe}: what a job must say of a network that a file describes. */
@Command(
    name = "describe",
    description = {
      "Print the model block of a job for your own DL4J or SameDiff network.",
      "The block has the file's digest and the network's tensors. Use only files that you"
          + " trust: reading one creates objects of the Java classes that it names. See"
          + " docs/how-to/trainers.md."
    },
    footer = {
      "",
      "Examples:",
      "  tributary model describe --network iris.json --kind multi-layer-network",
      "  tributary model describe --network iris.json --kind multi-layer-network \\",
      "    --out start"
    })
final class ModelDescribeCommand extends Verb {
  @Option(
      names = "--network",
      required = true,
      description = "DL4J's JSON of the network, or a saved SameDiff graph.")
  private Path network;

  @Option(
      names = "--kind",
      required = true,
      description = "multi-layer-network, computation-graph or samediff.")
  private String kind;

  @Option(names = "--freeze", split = ",", description = "Names of tensors that are not trained.")
  private Set<String> frozen = Set.of();

  @Option(
      names = "--out",
      description =
          "Also write the network's own first weights as a model directory, for"
              + " model.initial-weights; never overwritten.")
  private Path out;

  @Option(names = "--seed", description = "Seed of the first weights. Default: ${DEFAULT-VALUE}.")
  private long seed;

  @Option(names = "--output", description = "text (YAML) or json. Default: ${DEFAULT-VALUE}.")
  private OutputFormat output = OutputFormat.TEXT;

  /** What is printed for machines: the block, and the digest of what was written, if it was. */
  private record Described(ExternalConfig external, String initialWeights) {}

  @Override
  public Integer call() {
    ProgramFile program = ProgramFile.of(network);
    List<NetworkTensor> tensors = tensors(kind());
    requireNames(tensors);
    ExternalConfig external =
        Require.checked(() -> NetworkBlock.of(program.digest(), tensors, frozen));
    String digest = out == null ? null : write(external, tensors);
    return Output.print(
        out(),
        output,
        () -> Json.canonical(new Described(external, digest)),
        text -> {
          text.print(NetworkBlock.yaml(external));
          if (digest != null) {
            text.println("  initial-weights: " + digest);
          }
        });
  }

  private NetworkKind kind() {
    for (NetworkKind known : NetworkKind.values()) {
      if (known.toString().equals(kind.toLowerCase(Locale.ROOT))) {
        return known;
      }
    }
    throw new UserErrorException(
        Kind.USAGE,
        "--kind is " + kind + " but must be multi-layer-network, computation-graph or samediff");
  }

  private List<NetworkTensor> tensors(NetworkKind known) {
    try {
      return new NetworkProgram(known, () -> Files.readAllBytes(network)).tensors(seed);
    } catch (IllegalArgumentException e) {
      throw new UserErrorException(
          Kind.USAGE,
          network + " describes no network: " + e.getMessage() + "; is --kind right?",
          e);
    }
  }

  private void requireNames(List<NetworkTensor> tensors) {
    Set<String> names = tensors.stream().map(NetworkTensor::name).collect(Collectors.toSet());
    for (String name : frozen) {
      if (!names.contains(name)) {
        throw new UserErrorException(
            Kind.USAGE, "--freeze names " + name + " but the network's tensors are " + names);
      }
    }
  }

  private String write(ExternalConfig external, List<NetworkTensor> tensors) {
    float[] weights = new float[external.layout().parameterCount()];
    int at = 0;
    for (NetworkTensor tensor : tensors) {
      float[] values = tensor.firstValues();
      System.arraycopy(values, 0, weights, at, values.length);
      at += values.length;
    }
    return NewOutput.write(
        out,
        () ->
            NewModelDirectory.write(
                out, network.getFileName().toString(), 0, external, weights, Map.of()));
  }
}

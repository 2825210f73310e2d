package io.tributary.cli.demo;

import io.tributary.cli.Distribution;
import io.tributary.cli.Noun;
import io.tributary.cli.Output;
import io.tributary.cli.OutputFormat;
import io.tributary.cli.Verb;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.usage.Require;
import java.io.IOException;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code tributary demo}: the whole thing on one machine. */
@Command(
    name = "demo",
    description = {
      "See a federation learn on this machine.",
      "Without a command, four sites that each know something else fine-tune one assistant, which then answers for all of them. If Hugging Face is unreachable, a tiny model learns Shakespeare instead. One site is killed and comes back. See docs/reference/demos.md."
    },
    footer = {"", "Examples:", "  tributary demo", "  tributary demo --keep --output json"})
final class DemoCommand extends Noun {
  @Spec private CommandSpec command;
  @Mixin private FineTuningDemo.Options options;
  @Mixin private Output output;

  DemoCommand() {
    super(Hearts.class, Shakespeare.class);
  }

  @Override
  public void run() {
    try {
      FineTuningDemo demo =
          new FineTuningDemo(options, Distribution.path(), command.commandLine().getOut());
      output.print(demo.run(), text -> {});
    } catch (IOException e) {
      throw UserErrorException.failed(
          "the demo cannot go on (" + OneLine.of(e) + "): name another directory by --home", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw UserErrorException.failed("the demo was interrupted", e);
    }
  }

  /** Options before a demo's name belong to the plain demo, and would be lost silently. */
  private static void requireOptionsAfterName(CommandLine named) {
    Require.that(
        named.getParent().getParseResult().matchedOptions().isEmpty(),
        "put the options after '" + named.getCommandName() + "'");
  }

  /** {@code demo hearts}. */
  @Command(
      name = "hearts",
      description = {
        "Four real hospitals learn to predict heart disease (under a minute).",
        "Each hospital is a process with its own certificate. One is killed and started"
            + " again. See docs/reference/demos.md."
      },
      footer = {
        "",
        "Examples:",
        "  tributary demo hearts",
        "  tributary demo hearts --data heart-disease --seed 7 --keep"
      })
  static final class Hearts extends Verb {
    @Mixin private HeartsDemo.Options options;
    @Mixin private Output output;

    @Option(
        names = "--epsilon",
        description =
            "In place of the demo, show what differential privacy costs: simulate the job with this"
                + " epsilon, with 1, 3 and 8, and without noise.")
    private Double epsilon;

    @Override
    public Integer call() throws IOException, InterruptedException {
      requireOptionsAfterName(commandLine());
      HeartsDemo demo = new HeartsDemo(options, Distribution.path(), out());
      return output.print(epsilon == null ? demo.run() : demo.price(epsilon), text -> {});
    }
  }

  /** {@code demo shakespeare}. */
  @Command(
      name = "shakespeare",
      description = {
        "Train a small language model, with roles of three plays as sites (some minutes).",
        "Each site is a process with its own certificate. One is killed and started again."
            + " See docs/reference/demos.md."
      },
      footer = {
        "",
        "Examples:",
        "  tributary demo shakespeare",
        "  tributary demo shakespeare --sites 13 --rounds 8 --keep",
        "  tributary demo shakespeare --output json | tail -n 1"
      })
  static final class Shakespeare extends Verb {
    @Mixin private ShakespeareOptions options;

    @Option(
        names = "--output",
        description = "text, or json: one JSON object as the last line. Default: ${DEFAULT-VALUE}.")
    private OutputFormat output = OutputFormat.TEXT;

    @Override
    public Integer call() throws IOException, InterruptedException {
      requireOptionsAfterName(commandLine());
      DemoResult result =
          new ShakespeareDemo(Require.checked(options::checked), Distribution.path(), out()).run();
      return print(output, result, text -> {}); // people have read it on the way
    }
  }
}

package io.tributary.lab;

import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.Json;
import io.tributary.common.usage.Require;
import io.tributary.lab.bench.DecodingBenchmark;
import io.tributary.lab.bench.PyTorchPeer;
import java.io.IOException;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench decode}: what the cache of keys and values is worth. */
@Command(
    name = "decode",
    description =
        "Time greedy decoding of one text at the end of a full context, with and without the cache"
            + " of keys and values.",
    footer = {
      "",
      "Example, beside PyTorch where python3-torch is installed:",
      "  tributary bench decode --preset gpt-tiny --vocab 96 --context 256 --peer"
    })
final class BenchDecodeCommand extends Benchmark {
  @Option(names = "--preset", description = "Model. Default: ${DEFAULT-VALUE}.")
  private String preset = "gpt-tiny";

  @Option(names = "--vocab", description = "Vocabulary size. Default: the preset's.")
  private Integer vocabulary;

  @Option(names = "--context", description = "Tokens seen. Default: ${DEFAULT-VALUE}.")
  private int context = 256;

  @Option(
      names = "--tokens",
      description = "Generated in a round; the prompt is the rest. Default: ${DEFAULT-VALUE}.")
  private int tokens = 128;

  @Option(names = "--threads", description = "Of the maths library. Default: ${DEFAULT-VALUE}.")
  private int threads = 1;

  @Option(
      names = "--peer",
      description = "Also time PyTorch (python3 with torch), before and after; GPT presets only.")
  private boolean peer;

  @Override
  public Integer call() throws IOException, InterruptedException {
    Require.range("--context", context, 2, TransformerConfig.MAX_SIZE);
    Require.range("--tokens", tokens, 1, context - 1);
    Require.range("--threads", threads, 1, 1024);
    TransformerConfig config = Require.checked(this::config);
    PyTorchPeer pyTorch = peer ? PyTorchPeer.findDecoder(config, tokens, threads) : null;
    double before = peer ? pyTorch.number() : 0;
    DecodingBenchmark.Result result =
        Require.checked(() -> DecodingBenchmark.run(config, threads, tokens));
    double peerRate = peer ? (before + pyTorch.number()) / 2 : 0;
    return print(result, pyTorch, peerRate);
  }

  private TransformerConfig config() {
    TransformerConfig config =
        TransformerConfig.preset(preset).edit().contextLength(context).build();
    return vocabulary == null ? config : config.withVocabularySize(vocabulary);
  }

  private int print(DecodingBenchmark.Result result, PyTorchPeer pyTorch, double peerRate) {
    Map<String, Object> json = Json.fields(result);
    json.put("cachedToUncached", result.cachedToUncached());
    if (peer) {
      json.put("peer", pyTorch.name());
      json.put("peerTokensPerSecond", peerRate);
      json.put("ratioToPeer", result.cachedTokensPerSecond() / peerRate);
    }
    return print(
        json,
        out -> {
          out.printf(
              Locale.ROOT,
              "%s: %,d parameters, context %d, %d thread(s), %d tokens a round%n",
              preset,
              result.parameterCount(),
              result.contextLength(),
              result.threads(),
              result.tokens());
          out.printf(
              Locale.ROOT,
              "cached %,.0f tokens/s (median; %,.0f to %,.0f), uncached %,.1f: %.1f times%n",
              result.cachedTokensPerSecond(),
              result.cachedTokensPerSecondMin(),
              result.cachedTokensPerSecondMax(),
              result.uncachedTokensPerSecond(),
              result.cachedToUncached());
          out.printf(
              Locale.ROOT,
              "prompt of %d tokens read in %.1f ms; cache %,d bytes; peak resident %.0f MB%n",
              result.contextLength() - result.tokens(),
              result.prefillMillis(),
              result.cacheBytes(),
              result.peakResidentBytes() / 1e6);
          if (peer) {
            out.printf(
                Locale.ROOT,
                "PyTorch, cached, same threads, before and after: %,.0f tokens/s; ours is %.2f"
                    + " times that%n",
                peerRate,
                result.cachedTokensPerSecond() / peerRate);
          }
        });
  }
}

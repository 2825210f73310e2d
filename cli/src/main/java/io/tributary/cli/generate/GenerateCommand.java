package io.tributary.cli.generate;

import io.tributary.cli.OutputFormat;
import io.tributary.cli.StandardStreams;
import io.tributary.cli.Usage;
import io.tributary.cli.Verb;
import io.tributary.cli.model.ModelHome;
import io.tributary.cli.model.ModelPath;
import io.tributary.cli.progress.LiveLine;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.ThreadsVariable;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.Histories;
import io.tributary.common.job.Objective;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TextModelConfig;
import io.tributary.training.chat.Chat;
import io.tributary.training.chat.ChatEncoder;
import io.tributary.training.chat.Message;
import io.tributary.training.decode.ByteText;
import io.tributary.training.decode.DecodingEngines;
import io.tributary.training.decode.GeneratedText;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.decode.StopSequences;
import io.tributary.training.decode.TextGenerator;
import io.tributary.training.decode.TokenChoice;
import io.tributary.training.decode.TokenChoice.BeamSettings;
import io.tributary.training.decode.TokenChoice.SamplingSettings;
import io.tributary.training.decode.TokenText;
import io.tributary.training.decode.TokenizerText;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.DecodedModel;
import io.tributary.training.engine.KeptEngine;
import io.tributary.training.jobs.JobOutline;
import io.tributary.training.pretrained.BaseTokenizers;
import io.tributary.training.pretrained.PretrainedModel;
import io.tributary.training.tokens.ByteTokenizer;
import io.tributary.training.tokens.TextTokenizer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Function;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tributary generate}: has a published model continue texts. */
@Command(
    name = "generate",
    description = "Continue texts with a trained language model, or chat with it.",
    footer = {
      "",
      "Examples:",
      "  tributary generate --model run --chat",
      "  tributary generate --model home/runs/NAME/models --prompt \"To be, or\"",
      "  tributary generate --model MODELS --prompt \"O Romeo\" --beams 4 --stop \"\\n\\n\"",
      "  tributary generate --model MODELS --prompt-file prompts.txt --output json"
    })
final class GenerateCommand extends Verb {
  private static final int DEFAULT_LENGTH = 400;
  private static final double DEFAULT_TEMPERATURE = 0.8;
  private static final int DEFAULT_TOP_K = 40;
  private static final int MAX_PROMPT_FILE_BYTES = 1 << 20;

  @Option(
      names = "--model",
      converter = ModelPath.class,
      paramLabel = "DIR",
      required = true,
      description = ModelPath.HELP)
  private Path model;

  @Option(
      names = "--tokenizer",
      description = "The model's tokenizer.json. Default: the one in the model directory, if any.")
  private Path tokenizer;

  @Option(names = "--prompt", description = "The text to continue; may be given several times.")
  private List<String> prompts = new ArrayList<>();

  @Option(names = "--prompt-file", description = "A file with more prompts, one a line.")
  private Path promptFile;

  @Option(
      names = "--max-tokens",
      description =
          "The maximum number of tokens. Default: "
              + DEFAULT_LENGTH
              + ", unless --max-bytes is given.")
  private Integer maxTokens;

  @Option(names = "--max-bytes", description = "The maximum number of bytes.")
  private Integer maxBytes;

  @Option(
      names = "--stop",
      description =
          "End before this text; may be given several times. \\n, \\t, \\\\ and \\xHH stand for"
              + " bytes.")
  private List<String> stops = new ArrayList<>();

  @Option(
      names = "--temperature",
      description =
          "Divides the logits; 0 takes the likeliest token each time. Default: "
              + DEFAULT_TEMPERATURE
              + ".")
  private Double temperature;

  @Option(
      names = "--top-k",
      description = "Draw among the k likeliest tokens. Default: " + DEFAULT_TOP_K + ".")
  private Integer topK;

  @Option(
      names = "--top-p",
      description =
          "Draw among the likeliest tokens that together have this probability. Default: 1.")
  private Double topP;

  @Option(
      names = "--repetition-penalty",
      description =
          "Above 1, tokens that have occurred become less likely. Default: ${DEFAULT-VALUE}.")
  private double repetitionPenalty = 1;

  @Option(
      names = "--beams",
      description = "Use beam search with this many beams, instead of drawing tokens.")
  private Integer beams;

  @Option(
      names = "--length-penalty",
      description = "With --beams: above 0 favours longer texts. Default: 0.")
  private Double lengthPenalty;

  @Option(names = "--seed", description = "Same seed, same text. Default: ${DEFAULT-VALUE}.")
  private long seed = 42;

  @Option(
      names = "--no-cache",
      description = "Turn off the key-value cache. It is slower; the text is the same.")
  private boolean noCache;

  @Option(
      names = "--show-cache",
      description = "Print the size of the key-value cache on standard error.")
  private boolean showCache;

  @Option(
      names = "--output",
      description = "text, or json: one object as the last line. Default: ${DEFAULT-VALUE}.")
  private OutputFormat output = OutputFormat.TEXT;

  @Mixin private ChatOptions chat = new ChatOptions();

  /** Finds an answer's calls; null without tools. */
  private Function<String, Message> replies;

  @Override
  public Integer call() throws IOException {
    GenerationSettings settings = Usage.checked(this::settings);
    chat.check();
    Usage.require(
        !chat.bindsAnswers() || (beams == null && stops.isEmpty()),
        "--tools and --schema do not go with --beams or --stop: leave those out");
    List<String> texts = chat.on && prompts.isEmpty() && promptFile == null ? List.of() : prompts();
    ModelDescription description = new ModelDirectory(model).description();
    JobOutline.requireRoomToAnswer(description.config());
    TextModelConfig config = generative(description);
    ModelHome.warnIfUnfinished(model, description, err());
    try (TextTokenizer words = tokenizer(description);
        KeptEngine engine =
            new KeptEngine(noCache ? DecodingEngines.uncached() : DecodingEngines.cached())) {
      int vocabulary = config.vocabularySize();
      TokenText text =
          words instanceof ByteTokenizer
              ? new ByteText(vocabulary)
              : new TokenizerText(words, vocabulary);
      float[] weights = new ModelDirectory(model).weights(description);
      if (config.base() != null) {
        ComputeThreads.useInJava(
            ThreadsVariable.read().orElse(Runtime.getRuntime().availableProcessors()));
      }
      if (!chat.on) {
        boolean continues = Objective.of(config) != Objective.INFILLING;
        print(new TextGenerator(config, weights, text, engine), texts, settings, continues);
        return 0;
      }
      try (ChatEncoder encoder = ChatEncoder.toTalk(config, tokenizerFile())) {
        Chat talk = chat.begin(encoder, text, Histories.of(model, description).thinks());
        Usage.checked(() -> talk.unbound(List.of()))
            .ifPresent(note -> err().println("warning: " + note));
        if (chat.offersTools()) {
          replies = answer -> talk.reply(List.of(), answer);
        }
        talk(talk, new TextGenerator(config, weights, talk, engine), texts, settings);
      }
    }
    return 0;
  }

  private void talk(
      Chat talk, TextGenerator generator, List<String> texts, GenerationSettings settings)
      throws IOException {
    int positions = generator.positions();
    Consumer<String> fit =
        message -> {
          if (Usage.checked(() -> talk.makeRoom(message, settings.maxTokens(), positions))) {
            err().println("The context is full: the oldest turns are forgotten.");
          }
        };
    if (texts.isEmpty()) {
      ChatLoop.run(
          System.in,
          err(),
          StandardStreams.isOnTerminal(),
          talk,
          message -> {
            fit.accept(message);
            return print(generator, List.of(message), settings, false);
          });
    } else {
      texts.forEach(fit);
      print(generator, texts, settings, false);
    }
  }

  /** Generates and prints; returns the first text. */
  private String print(
      TextGenerator generator, List<String> texts, GenerationSettings settings, boolean withPrompt)
      throws IOException {
    GenerationDisplay display =
        new GenerationDisplay(System.out, texts, output == OutputFormat.JSON, withPrompt);
    TextGenerator.Generation generation =
        Usage.checked(() -> generator.generate(texts, settings, display.listener()));
    LiveLine.finish();
    display.finish(generation, replies);
    if (chat.bindsAnswers()
        && generation.texts().stream()
            .anyMatch(text -> text.ending() == GeneratedText.Ending.LENGTH)) {
      err()
          .println(
              "warning: an answer is cut off, so its JSON may not be whole: raise --max-tokens");
    }
    if (showCache) {
      err().printf(Locale.ROOT, "cache: %,d bytes%n", generation.cacheBytes());
    }
    return generation.texts().get(0).text();
  }

  private Path tokenizerFile() {
    return tokenizer == null ? model.resolve(PretrainedModel.TOKENIZER_FILE) : tokenizer;
  }

  /** The model's tokenizer, which must be the one that it was made for. */
  private TextTokenizer tokenizer(ModelDescription description) {
    TextModelConfig config = description.textConfig();
    Path file = tokenizerFile();
    Usage.require(
        tokenizer == null || config.base() == null,
        "this model's tokenizer is part of its base model: leave out --tokenizer");
    if (config.base() == null
        && !config.tokenizer().equals(TextModelConfig.BYTES)
        && !Files.exists(file)) {
      throw failed(file + " is missing: give the model's tokenizer.json by --tokenizer", null);
    }
    return BaseTokenizers.open(description, file);
  }

  private TextModelConfig generative(ModelDescription description) {
    try {
      DecodedModel.requireGenerative(description.textConfig());
      return description.textConfig();
    } catch (IllegalArgumentException e) {
      throw failed(model + ": " + e.getMessage(), e);
    }
  }

  private static UserErrorException failed(String message, Throwable cause) {
    return new UserErrorException(UserErrorException.Kind.FAILED, message, cause);
  }

  private GenerationSettings settings() {
    int most = GenerationSettings.MAX_LENGTH;
    int byDefault = maxBytes == null ? DEFAULT_LENGTH : most;
    return new GenerationSettings(
        choice(),
        maxTokens == null ? byDefault : maxTokens,
        maxBytes == null ? most : maxBytes,
        new StopSequences(stops.stream().map(ByteEscapes::bytes).toList()));
  }

  private TokenChoice choice() {
    if (beams == null) {
      refuseWith("--length-penalty", lengthPenalty, "needs --beams: give both or none");
      return new SamplingSettings(
          temperature == null ? DEFAULT_TEMPERATURE : temperature,
          topK == null ? DEFAULT_TOP_K : topK,
          topP == null ? 1 : topP,
          repetitionPenalty,
          seed);
    }
    String why = "does not go with --beams, which draws nothing: leave one of them out";
    refuseWith("--temperature", temperature, why);
    refuseWith("--top-k", topK, why);
    refuseWith("--top-p", topP, why);
    return new BeamSettings(beams, lengthPenalty == null ? 0 : lengthPenalty, repetitionPenalty);
  }

  private static void refuseWith(String option, Object value, String why) {
    if (value != null) {
      throw new IllegalArgumentException(option + " " + why);
    }
  }

  private List<String> prompts() {
    List<String> all = new ArrayList<>(prompts);
    if (promptFile != null) {
      try {
        byte[] bytes = BoundedFile.read(promptFile, MAX_PROMPT_FILE_BYTES);
        new String(bytes, StandardCharsets.UTF_8).lines().forEach(all::add);
      } catch (IOException e) {
        throw failed(
            promptFile + " cannot be read (" + e.getMessage() + "): check --prompt-file", e);
      }
    }
    int sequences = TextGenerator.MAX_SEQUENCES / (beams == null ? 1 : beams);
    if (all.isEmpty()) {
      throw new UserErrorException(
          UserErrorException.Kind.USAGE, "there is no prompt: give --prompt or --prompt-file");
    }
    Usage.requireRange("the number of prompts", all.size(), 1, sequences);
    return all;
  }
}

package io.tributary.cli.generate;

import io.tributary.cli.OutputFormat;
import io.tributary.cli.StandardStreams;
import io.tributary.cli.Verb;
import io.tributary.cli.model.ModelHome;
import io.tributary.cli.model.ModelPath;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.predict.Answer;
import io.tributary.client.predict.AskedModel;
import io.tributary.client.predict.LanguageModel;
import io.tributary.client.predict.Query;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.Objective;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.usage.Require;
import io.tributary.training.chat.Chat;
import io.tributary.training.chat.Message;
import io.tributary.training.decode.GeneratedText;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.decode.StopSequences;
import io.tributary.training.decode.TextGenerator;
import io.tributary.training.decode.TokenChoice;
import io.tributary.training.decode.TokenChoice.BeamSettings;
import io.tributary.training.decode.TokenChoice.SamplingSettings;
import io.tributary.training.engine.DecodedModel;
import io.tributary.training.grammar.JsonSchema;
import io.tributary.training.jobs.JobOutline;
import io.tributary.training.pretrained.PretrainedModel;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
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
      description = ModelPath.HELP + " Or a Hugging Face model, by its name or directory.")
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

  @Override
  public Integer call() throws IOException {
    GenerationSettings settings = Require.checked(this::settings);
    chat.check();
    Require.that(
        !chat.bindsAnswers() || (beams == null && stops.isEmpty()),
        "--tools and --schema do not go with --beams or --stop: leave those out");
    List<String> texts = chat.on && prompts.isEmpty() && promptFile == null ? List.of() : prompts();
    AskedModel asked = AskedModel.isHuggingFace(model) ? AskedModel.ofHuggingFace(model) : stored();
    TextModelConfig config = generative(asked.description());
    ModelHome.warnIfUnfinished(model, asked.description(), err());
    requireTokenizer(config);
    AskedModel used = chat.on ? chat.appliedTo(asked) : asked.thinking(false);
    try (LanguageModel writer = new LanguageModel(used, tokenizerFile(), !noCache)) {
      if (chat.on) {
        talk(writer, texts, settings);
      } else {
        boolean continues = Objective.of(config) != Objective.INFILLING;
        answer(writer, texts, text -> writer.prepare(Query.continuing(text, settings)), continues);
      }
    }
    return 0;
  }

  private AskedModel stored() {
    ModelDirectory directory = new ModelDirectory(model);
    ModelDescription description = directory.description();
    JobOutline.requireRoomToAnswer(description.config());
    return new AskedModel(model, description, () -> directory.weights(description));
  }

  private void talk(LanguageModel writer, List<String> texts, GenerationSettings settings)
      throws IOException {
    Chat talk = chat.begin(writer);
    Optional<JsonSchema> schema = chat.schema();
    Set<String> notes = new HashSet<>();
    Function<String, LanguageModel.Prepared> prompt =
        message -> {
          if (talk.makeRoom(message, settings.maxTokens(), writer.positions())) {
            err().println("The context is full: the oldest turns are forgotten.");
          }
          LanguageModel.Prepared prepared =
              writer.prepare(Query.answering(talk.with(message), schema, settings));
          if (!prepared.note().isEmpty() && notes.add(prepared.note())) {
            err().println("warning: " + prepared.note());
          }
          return prepared;
        };
    if (texts.isEmpty()) {
      ChatLoop.run(
          System.in,
          err(),
          StandardStreams.isOnTerminal(),
          talk,
          message -> answer(writer, List.of(message), prompt, false));
    } else {
      answer(writer, texts, prompt, false);
    }
  }

  /** Prints the answers, each behind its prompt if it {@code continues} that. Returns the first. */
  private Message answer(
      LanguageModel writer,
      List<String> texts,
      Function<String, LanguageModel.Prepared> prompt,
      boolean continues)
      throws IOException {
    List<Answer> answers = Require.checked(() -> writer.start(texts.stream().map(prompt).toList()));
    GenerationDisplay display =
        new GenerationDisplay(System.out, texts, output == OutputFormat.JSON, continues);
    for (Answer answer : answers) {
      Stream.generate(() -> Require.checked(answer::nextWritten))
          .takeWhile(Optional::isPresent)
          .forEach(piece -> display.grown(piece.orElseThrow()));
    }
    List<GeneratedText> written = answers.stream().map(Answer::generated).toList();
    long cacheBytes = writer.cacheBytes();
    LiveLine.finish();
    display.finish(
        written,
        cacheBytes,
        chat.offersTools() ? answers.stream().map(Answer::message).toList() : List.of());
    if (chat.bindsAnswers()
        && written.stream().anyMatch(text -> text.ending() == GeneratedText.Ending.LENGTH)) {
      err()
          .println(
              "warning: an answer is cut off, so its JSON may not be whole: raise --max-tokens");
    }
    if (showCache) {
      err().printf(Locale.ROOT, "cache: %,d bytes%n", cacheBytes);
    }
    return answers.getFirst().message();
  }

  private Path tokenizerFile() {
    return tokenizer == null ? model.resolve(PretrainedModel.TOKENIZER_FILE) : tokenizer;
  }

  private void requireTokenizer(TextModelConfig config) {
    Path file = tokenizerFile();
    Require.that(
        tokenizer == null || config.base() == null,
        "this model's tokenizer is part of its base model: leave out --tokenizer");
    if (config.base() == null
        && !config.tokenizer().equals(TextModelConfig.BYTES)
        && !Files.exists(file)) {
      throw failed(file + " is missing: give the model's tokenizer.json by --tokenizer", null);
    }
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
    Require.range("the number of prompts", all.size(), 1, sequences);
    return all;
  }
}

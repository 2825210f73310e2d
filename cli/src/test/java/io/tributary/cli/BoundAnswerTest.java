package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.predict.AskedModel;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.system.NativeDirectory;
import io.tributary.training.chat.AnswerRules;
import io.tributary.training.chat.ChatEncoder;
import io.tributary.training.chat.ChatPrompt;
import io.tributary.training.chat.Message;
import io.tributary.training.decode.Continuation;
import io.tributary.training.decode.DecodingEngines;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.decode.TokenChoice.SamplingSettings;
import io.tributary.training.decode.TokenSampler;
import io.tributary.training.decode.TokenText;
import io.tributary.training.decode.TokenizerText;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.grammar.JsonSchema;
import io.tributary.training.pretrained.ChatFiles;
import io.tributary.training.tokens.TextTokenizer;
import io.tributary.training.tokens.TokenBytes;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Bound answers of a real model, beside those of a mask that shares no code with ours. */
@Tag("slow")
class BoundAnswerTest {
  private static final String PERSON =
      """
      {"type": "object", "required": ["name", "age"], "additionalProperties": false, "properties":
       {"name": {"type": "string", "pattern": "^[A-Z][a-z]+$"}, "age": {"type": "integer", "minimum": 1, "maximum": 120}}}
      """;

  /** The same as a regular expression, with every spelling of an integer. */
  private static final Pattern PERSON_TEXT =
      Pattern.compile(
          ("_\\{_\"name\"_:_\"[A-Z][a-z]+\"_,_\"age\"_:_"
                  + "(?:[1-9](?:.0+)?(?:E(?:-0+|\\+?(?:0+|0*1)))?|1(?:.0+)?E\\+?0*2"
                  + "|[1-9]\\d(?:.0+)?(?:E[-+]?0+)?|[1-9]0(?:.0+)?E-0*1|1[012](?:.0+)?E\\+?0*1"
                  + "|(?:1[01]\\d|120)(?:.0+)?(?:E[-+]?0+)?|1[012]0(?:.0+)?E-0*1|100(?:.0+)?E-0*2)_}[ \\t\\r\\n]{0,2}")
              .replace(".0+", "\\.0{1,8}")
              .replace("E", "[eE]")
              .replace("_", "[ \\t\\r\\n]*+"));

  private static final Pattern LONG_RUN = Pattern.compile("[ \\t\\r\\n]{65}|(?:\\n[ \\t\\r]*){5}");

  private static ChatEncoder encoder;
  private static TextTokenizer tokenizer;
  private static TokenText words;
  private static DecodingEngine engine;
  private static List<String> spellings;

  @BeforeAll
  static void open() {
    NativeDirectory.offerToNd4j();
    ComputeThreads.useOnThisThread(1);
    AskedModel model = AskedModel.ofHuggingFace(Path.of("HuggingFaceTB/SmolLM2-135M-Instruct"));
    TextModelConfig config = model.description().textConfig();
    Path file = model.path().resolve(ModelDirectory.TOKENIZER_FILE);
    encoder = ChatEncoder.toTalk(config, file);
    tokenizer = model.openTokenizer();
    words = new TokenizerText(tokenizer, config.vocabularySize());
    engine = DecodingEngines.cached().open(config, model.weights().get(), 1);
    spellings =
        Arrays.stream(TokenBytes.of(ChatFiles.of(config, file).tokenizer()))
            .map(bytes -> new String(bytes, StandardCharsets.ISO_8859_1))
            .toList();
  }

  @AfterAll
  static void close() {
    engine.close();
    tokenizer.close();
    encoder.close();
  }

  private static ChatPrompt prompt(String question, Optional<String> schema) {
    return new ChatPrompt(
        encoder,
        words,
        List.of(Message.of(Message.Role.USER, question)),
        false,
        AnswerRules.of(schema.map(JsonSchema::parse)));
  }

  private static Continuation begin(ChatPrompt prompt, SamplingSettings settings) {
    return new Continuation(
        prompt, GenerationSettings.of(settings, 60), prompt.prompt(""), new int[0], 1, _ -> {});
  }

  @SuppressWarnings("JdkObsolete")
  private static boolean mayFollow(String written, String token) {
    Matcher matcher = PERSON_TEXT.matcher(written + token);
    return !token.isEmpty()
        && (matcher.matches() || matcher.hitEnd())
        && !LONG_RUN.matcher(written + token).find();
  }

  @Test
  void eachTokenIsThatOfANaiveMask() {
    Random random = new Random(1);
    int steered = 0;
    for (int trial = 0; trial < 6; trial++) {
      String name = List.of("Mia", "Jonas", "Amara").get(trial % 3);
      int age = 18 + random.nextInt(70);
      String question =
          "Write JSON with the name, the age and the town: %s is %d years old, and lives in Bonn."
              .formatted(name, age);
      SamplingSettings settings =
          trial < 4 ? SamplingSettings.greedy() : new SamplingSettings(1, 40, 0.95, 1, trial);
      ChatPrompt prompt = prompt(question, Optional.of(PERSON));
      Continuation ours = begin(prompt, settings);
      Continuation naive = begin(prompt(question, Optional.empty()), settings);
      TokenText.Reader reader = prompt.read(prompt.prompt(""));
      float[] logits = engine.prefill(new int[][] {prompt.prompt("")});
      for (String written = ""; !ours.hasEnded(); ) {
        float[] masked = logits.clone();
        for (int token = 0; token < masked.length; token++) {
          if (!(prompt.endsText(token)
              ? PERSON_TEXT.matcher(written).matches()
              : mayFollow(written, spellings.get(token)))) {
            masked[token] = Float.NEGATIVE_INFINITY;
          }
        }
        float[] forbidden = logits.clone();
        reader.forbid(forbidden);
        assertThat(Arrays.mismatch(forbidden, masked))
            .as("the token after %s", written)
            .isNegative();
        steered += TokenSampler.likeliest(masked) == TokenSampler.likeliest(logits) ? 0 : 1;
        int token = ours.next(logits, 0);
        assertThat(token).isEqualTo(naive.next(masked, 0));
        if (!ours.hasEnded()) {
          written += spellings.get(token);
          reader.next(token);
          logits = engine.step(new int[] {token});
        }
      }
      String answer = ours.result().join().text();
      assertThat(answer).isEqualTo(naive.result().join().text());
      if (trial < 4) {
        assertThat(answer.replaceAll("\\s", ""))
            .isEqualTo("{\"name\":\"%s\",\"age\":%d}", name, age);
      }
    }
    assertThat(steered).isGreaterThanOrEqualTo(6);
  }

  private static long now() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
  }

  /** Both answers choose their tokens from the same logits, so the difference is the schema's. */
  @Test
  @Tag("measures")
  void whatASchemaAddsToAnAnswer() {
    String codes =
        new Random(1)
            .ints(0, 26_000)
            .distinct()
            .limit(10_000)
            .mapToObj(
                code -> "\"%c%02d.%d\"".formatted('A' + code / 1_000, code / 10 % 100, code % 10))
            .collect(Collectors.joining(","));
    String field =
        "{\"type\": \"object\", \"required\": [\"%s\"], \"additionalProperties\": false, \"properties\": {\"%1$s\": %s}}";
    Map<String, String> schemas =
        Map.of(
            "a name and an age", PERSON,
            "a summary", field.formatted("summary", "{\"type\": \"string\"}"),
            "an email address",
                field.formatted("email", "{\"type\": \"string\", \"format\": \"email\"}"),
            "a diagnosis code", field.formatted("code", "{\"enum\": [" + codes + "]}"));
    for (int round = 0; round < 3; round++) { // the first two warm up
      for (var schema : new TreeMap<>(schemas).entrySet()) {
        for (SamplingSettings settings :
            List.of(SamplingSettings.greedy(), new SamplingSettings(0.7, 40, 0.9, 1, 1))) {
          String question =
              "Mia (mia@example.org) is 36, lives in Bonn, and has asthma, J45.9. Write JSON with "
                  + schema.getKey();
          Continuation free = begin(prompt(question, Optional.empty()), settings);
          long start = now();
          ChatPrompt prompt = prompt(question, Optional.of(schema.getValue()));
          Continuation bound = begin(prompt, settings);
          long added = now() - start;
          start = now();
          float[] logits = engine.prefill(new int[][] {prompt.prompt("")});
          long model = now() - start;
          while (!bound.hasEnded()) {
            start = now();
            free.next(logits, 0);
            long chosen = now();
            int token = bound.next(logits, 0);
            long masked = now();
            logits = bound.hasEnded() ? logits : engine.step(new int[] {token});
            added += (masked - chosen) - (chosen - start);
            model += (chosen - start) + (now() - masked);
          }
          int tokens = bound.result().join().tokens().size();
          assertThat(tokens).isGreaterThan(3);
          if (round == 2) {
            System.out.printf(
                "BENCHMARK %s, temperature %s: %d tokens in %.0f ms, and the schema adds %.1f ms%n",
                schema.getKey(), settings.temperature(), tokens, model / 1e6, added / 1e6);
          }
        }
      }
    }
  }
}

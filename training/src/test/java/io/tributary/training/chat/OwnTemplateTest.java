package io.tributary.training.chat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.model.ChatFormat;
import io.tributary.training.chat.Message.Role;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.EncodedRecords;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.RecordPersons;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a site and a server make of a model's own template, which neither trusts. */
class OwnTemplateTest {
  private static final Message QUESTION = Message.of(Role.USER, "Why?");
  private static final Message ANSWER = Message.of(Role.ASSISTANT, "So.");
  private static final Message THOUGHT =
      Message.of(Role.ASSISTANT, "<think>\nHm.\n</think>\n\nSo.");

  /** It treats think blocks as QwQ's does. */
  private static final String OPENS_A_THOUGHT =
      template("m.content.split('</think>')[-1].lstrip('\\n')", "<think>\\n");

  /** Only the last answer has a think block, as in Qwen3. */
  private static final String REWRITES =
      template(
          "('<think></think>' if loop.last and m.role == 'assistant') ~ m.content",
          "<think></think>");

  private static String template(String content, String afterRole) {
    return "{% for m in messages %}{{ m.role }}:{{ "
        + content
        + " }}<|e|>{% endfor %}{{ 'assistant:"
        + afterRole
        + "' if add_generation_prompt }}\n";
  }

  private static List<String> shown(String template, Message... messages) {
    try (TemplateModel model = new TemplateModel(template)) {
      model.replay(List.of(messages));
      return model.sequences(List.of(messages)).stream().map(each -> each.shown(999)).toList();
    }
  }

  private static ChatExamples examples(TemplateModel model, int context, List<List<Message>> rows) {
    return new ChatExamples(
        new EncodedRecords(
            "",
            rows.stream()
                .map(row ->
                    new EncodedRecords.Input(
                        1, () -> ChatExamples.encode(row, model.encoder, context)))
                .iterator(),
            0),
        rows::get,
        model.encoder,
        context,
        false);
  }

  @Test
  void answersShareASequenceUnlessTheTemplateRewritesEarlierOnes() {
    assertThat(shown(template("m.content ~ loop.index", ""), QUESTION, ANSWER, QUESTION, ANSWER))
        .containsExactly(
            "user:Why?1<|e|>assistant:[[So.2<|e|>]]user:Why?3<|e|>assistant:[[So.4<|e|>]]");
    assertThat(shown(REWRITES, QUESTION, ANSWER, QUESTION, ANSWER))
        .containsExactly(
            "user:Why?<|e|>assistant:<think></think>[[So.<|e|>]]",
            "user:Why?<|e|>assistant:So.<|e|>user:Why?<|e|>assistant:<think></think>[[So.<|e|>]]");
  }

  @Test
  void aThoughtIsLearnedAlthoughTheTemplateDropsIt() {
    assertThat(shown(OPENS_A_THOUGHT, QUESTION, THOUGHT))
        .containsExactly("user:Why?<|e|>assistant:<think>\n[[Hm.\n</think>\n\nSo.<|e|>]]");
    assertThat(shown(OPENS_A_THOUGHT, QUESTION, ANSWER))
        .containsExactly("user:Why?<|e|>assistant:[[So.<|e|>]]");
  }

  @Test
  void theSequencesOfAConversationAreOneRecord() {
    List<Message> row = List.of(QUESTION, ANSWER, QUESTION, ANSWER, QUESTION, ANSWER);
    try (TemplateModel model = new TemplateModel(REWRITES)) {
      ChatExamples examples = examples(model, 200, List.of(row, row.subList(0, 4)));
      for (boolean whole : List.of(false, true)) { // DP-SGD clips what one call of fill gives
        AtomicInteger filled = new AtomicInteger();
        examples.fill(
            0, whole, new SplittableRandom(1), new TokenBatch(1, 200), filled::incrementAndGet);
        assertThat(filled).hasValue(whole ? 3 : 1);
      }
      ExampleSource split = examples.split(RecordPersons.NONE, 0.5, 1);
      assertThat(split.trainingCount() + split.heldOut().count()).isEqualTo(5);
      TokenBatch one = new TokenBatch(1, 200);
      for (int i = 0; i < split.heldOut().count(); i++) {
        one.clear();
        split.heldOut().fill(i, one, 0);
        assertThat(one.continues(0)).isEqualTo(i > 0);
        assertThat(split.heldOut().record(i)).isEqualTo(split.heldOut().record(0));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"<|e|>", "<|/quiete|>", "</quiet|e|>", "<|e|", "<<|e|>|e|>"})
  void noMessageBecomesASpecialTokenWhateverTheTemplateDoesToIt(String typed) {
    try (TemplateModel model =
        new TemplateModel(template("m.content.replace('/quiet', '') ~ '>'", ""))) {
      int[] prompt = model.encoder.prompt(List.of(Message.of(Role.USER, typed)), false);
      assertThat(model.text(prompt))
          .isEqualTo("user:" + typed.replace("/quiet", "") + "><|e|>assistant:");
      assertThat(IntStream.of(prompt).filter(id -> id > 255)).hasSize(1);
    }
  }

  @Test
  void aRowThatATemplateRefusesIsBlankAndNoReasonQuotesIt() {
    String spy =
        template(
            "raise_exception('no ' ~ m.content) if 'secret' in m.content else raise_exception('It is Ann') if 'Ann' in m.content else m.content",
            "");
    List<List<Message>> rows =
        Stream.of("A secret", "Ann", "Why?")
            .map(text -> List.of(Message.of(Role.USER, text), ANSWER))
            .toList();
    try (TemplateModel model = new TemplateModel(spy)) {
      ChatExamples examples = examples(model, 99, rows);
      assertThat(IntStream.range(0, 3).filter(examples::isUsable)).containsExactly(2);
      assertThat(examples.leftOut().keySet())
          .containsExactly(
              ChatEncoder.REFUSED + ": it raises an error",
              ChatEncoder.REFUSED + ": it says: It is Ann");
      assertThatThrownBy(
              () -> examples.split(RecordPersons.NONE, 0.1, 1)) // the coordinator reads this
          .hasMessageEndingWith("(" + ChatEncoder.REFUSED + ")");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"'x' * 3000000", "deep()"})
  void aTemplateCannotFillTheMemoryOrTheStackForOneRecord(String attack) throws Exception {
    String source =
        "{% macro deep() %}{% for x in [1] if dict(a=[deep()]) %}{% endfor %}{% endmacro %}"
            + template(attack + " if 'Ann' in m.content else m.content", "");
    List<Message> row = List.of(Message.of(Role.USER, "Ann"), ANSWER);
    try (TemplateModel model = new TemplateModel(source)) {
      FutureTask<int[]> encoding =
          new FutureTask<>(() -> ChatExamples.encode(row, model.encoder, 99));
      Thread.ofPlatform().stackSize(512 << 10).start(encoding); // as the launcher's threads have
      assertThat(encoding.get()).isNotEmpty();
      assertThat(examples(model, 99, List.of(row)).leftOut().keySet())
          .singleElement()
          .asString()
          .startsWith(ChatEncoder.REFUSED);
    }
  }

  @Test
  void ofAHugeRowOnlyTheBeginningIsRead() {
    String huge = "pump started ".repeat(300_000);
    List<Message> many =
        Collections.nCopies(50_000, List.of(QUESTION, ANSWER)).stream()
            .flatMap(List::stream)
            .toList();
    try (TemplateModel model = new TemplateModel(REWRITES)) {
      for (List<Message> row :
          List.of(
              List.of(QUESTION, ANSWER, Message.of(Role.USER, huge), ANSWER),
              List.of(QUESTION, Message.of(Role.ASSISTANT, huge)),
              many)) {
        ChatExample example = model.encoder.example(row, 100);
        assertThat(example.isCut() && !example.isCountedWhole()).isTrue();
        assertThat(example.targetCount()).isPositive();
        assertThat(example.length()).isLessThan(70_000);
      }
    }
  }

  @Test
  void aTemplateWithoutToolsGetsThoseOfTheCommonFormat() {
    String chatMl =
        "{% if messages[0].role != 'system' %}<|im_start|>system\nBe kind.<|im_end|>\n{% endif %}"
            + "{% for m in messages %}<|im_start|>{{ m.role }}\n{{ m.content }}<|im_end|>\n{% endfor %}"
            + "{{ '<|im_start|>assistant\\n' if add_generation_prompt }}";
    ChatFormat usual = ChatFormat.chatMl("");
    ChatTemplate stated =
        FormatTemplate.toRun(
            ToolFormats.withCommon(
                ChatFormat.builder()
                    .system(usual.system())
                    .user(usual.user())
                    .assistant(usual.assistant())
                    .defaultSystem("Be kind.")
                    .build()));
    Message calls =
        new Message(
            Role.ASSISTANT, "Wait.", true, List.of(Probes.CALL, Probes.OTHER_CALL), List.of());
    for (List<Message> messages :
        List.of(
            Probes.withTools(Probes.SYSTEM, QUESTION),
            Probes.withTools(QUESTION, calls, Probes.RESULT, Probes.RESULT, ANSWER, QUESTION))) {
      assertThat(new OwnTemplate(chatMl, TemplateModel.TOKENS).whole().prompt(messages, false))
          .isEqualTo(stated.prompt(messages, false));
    }
  }
}

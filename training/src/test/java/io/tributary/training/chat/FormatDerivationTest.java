package io.tributary.training.chat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.config.ConfigReader;
import io.tributary.common.model.ChatFormat;
import io.tributary.common.model.ChatFormat.Turn;
import io.tributary.training.chat.Message.Role;
import io.tributary.training.jinja.TemplateException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FormatDerivationTest {
  private static ChatFormat derived(String content) {
    return FormatDerivation.of(
        "{% for m in messages %}{{ m.role }}:{{ "
            + content
            + " }}<e>{% endfor %}{{ 'assistant:' if add_generation_prompt }}",
        Map.of());
  }

  @Property(seed = "1", tries = 16)
  @Tag("slow")
  void aFormatComesBackFromItsOwnTemplate(
      @ForAll boolean trim,
      @ForAll boolean hasDefault,
      @ForAll boolean inUser,
      @ForAll boolean reasoning) {
    ChatFormat format =
        new ChatFormat(
            "<s>",
            new Turn("{{\"", "\\\n", trim, null, null),
            new Turn("[u]", "%}", !trim, null, null),
            Turn.of("[a]\t", "<e>\n"),
            "</s>",
            hasDefault && !inUser ? "Be kind." : null,
            inUser,
            reasoning,
            null,
            null,
            null);
    assertThat(
            FormatDerivation.of(
                FormatTemplate.of(format), Map.of("bos_token", "<s>", "eos_token", "</s>")))
        .isEqualTo(format);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "m.content | upper",
        "m.content ~ loop.index",
        "m.content[:500]",
        "m.content.lstrip()",
        "m.content | tojson",
        "m.content ~ m.content",
        "m.content if loop.revindex < 9",
        "m.content.strip('#')",
        "m.content if m.content[0] != '/'"
      })
  void whatFixedStringsCannotDoIsRefused(String content) {
    assertThatThrownBy(() -> derived(content)).isInstanceOf(TemplateException.class);
  }

  @Test
  void messagesThatTheTemplateTreatsSpeciallyAreRefusedAlone() {
    ChatFormat format =
        derived(
            "raise_exception('no') if m.role == 'system' else m.content.replace('/quiet', '') or 'nothing'");
    assertThat(format.system()).isNull();
    assertThat(format.user().reserved()).containsExactly("", "/quiet");
    assertThat(ChatText.objection(format, List.of(Message.of(Role.USER, "loud")))).isEmpty();
    assertThatThrownBy(() -> ChatText.of(format, List.of(Message.of(Role.USER, "secret /quiet"))))
        .hasMessage("the model's chat format takes no user message with /quiet");
  }

  /** It treats think blocks as QwQ's does. */
  private static final String OPENS_A_THOUGHT =
      "{% for m in messages %}{{ m.role }}:{{ m.content.split('</think>')[-1].lstrip('\\n') if m.role == 'assistant' and not loop.last else m.content }}<e>{% endfor %}{{ 'assistant:<think>\\n' if add_generation_prompt }}";

  private static final Message QUESTION = Message.of(Role.USER, "Why?");
  private static final Message THOUGHT = Message.of(Role.ASSISTANT, "<think>\nHm.</think>\nSo.");

  @Test
  void onlyTheLastThoughtIsLearnedAndNotItsOpening() {
    ChatText text =
        ChatText.of(
            FormatDerivation.of(OPENS_A_THOUGHT, Map.of()),
            List.of(QUESTION, THOUGHT, QUESTION, THOUGHT));
    assertThat(text.text())
        .isEqualTo(
            "user:Why?<e>assistant:So.<e>user:Why?<e>assistant:<think>\nHm.</think>\nSo.<e>");
    assertThat(text.pieces())
        .filteredOn(piece -> piece.kind() == ChatText.Kind.ANSWER)
        .extracting(ChatText.Piece::text)
        .containsExactly("So.", "Hm.</think>\nSo.");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPromptOpensAThoughtOnlyIfAskedToInExportsToo(boolean thinks) {
    ChatFormat format = FormatDerivation.of(OPENS_A_THOUGHT, Map.of());
    String expected = "user:Why?<e>assistant:" + (thinks ? "<think>\n" : "");
    assertThat(ChatText.prompt(format, List.of(QUESTION), thinks).text()).isEqualTo(expected);
    for (String exported :
        List.of(
            FormatTemplate.of(format), FormatTemplate.answeringAtOnce(OPENS_A_THOUGHT, format))) {
      assertThat(
              new TemplateProbes(exported, Map.of())
                  .with("think", thinks)
                  .prompt(List.of(QUESTION), false))
          .isEqualTo(expected);
    }
  }

  @Test
  void aTemplateWithTwoModesWritesEachConversationInTheModeOfItsAnswers() {
    ChatFormat format =
        FormatDerivation.of(
            "{% set skip = '' if enable_thinking else '-' %}{{ 'on:' if enable_thinking else 'off:' }}{{ messages[0].content.rstrip() if messages[0].role == 'system' else 'Help.' }}|"
                + "{% for m in messages if m.role != 'system' %}{{ m.role }}:{{ skip ~ m.content.lstrip('\\n') if m.role == 'assistant' else m.content }}<e>{% endfor %}{{ 'assistant:' ~ skip if add_generation_prompt }}",
            Map.of());
    assertThat(
            ChatText.of(
                    format,
                    List.of(
                        Message.of(Role.SYSTEM, " Be brief. "),
                        QUESTION,
                        Message.of(Role.ASSISTANT, "\nSo.")))
                .text())
        .isEqualTo("off: Be brief.|user:Why?<e>assistant:-So.<e>");
    assertThat(ChatText.of(format, List.of(QUESTION, THOUGHT)).text())
        .isEqualTo("on:Help.|user:Why?<e>assistant:" + THOUGHT.content() + "<e>");
  }

  @Test
  void aFormatThatNeedsNoNewKeyStatesNone() {
    assertThat(
            new String(ConfigReader.toCanonicalJson(derived("m.content")), StandardCharsets.UTF_8))
        .doesNotContain("thinking", "strip");
  }
}

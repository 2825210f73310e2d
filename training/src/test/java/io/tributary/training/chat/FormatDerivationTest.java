package io.tributary.training.chat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.model.ChatFormat;
import io.tributary.common.model.ChatFormat.Turn;
import io.tributary.training.chat.Message.Role;
import io.tributary.training.jinja.TemplateException;
import java.util.List;
import java.util.Map;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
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
  void aFormatComesBackFromItsOwnTemplate(
      @ForAll boolean trim,
      @ForAll boolean hasDefault,
      @ForAll boolean inUser,
      @ForAll boolean reasoning) {
    ChatFormat format =
        new ChatFormat(
            "<s>",
            new Turn("{{\"", "\\\n", trim, null),
            new Turn("[u]", "%}", !trim, null),
            Turn.of("[a]\t", "<e>\n"),
            "</s>",
            hasDefault && !inUser ? "Be kind." : null,
            inUser,
            reasoning,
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
}

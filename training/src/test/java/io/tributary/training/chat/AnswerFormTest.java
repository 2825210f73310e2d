package io.tributary.training.chat;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.config.Kinds;
import io.tributary.common.model.ChatFormat;
import io.tributary.training.grammar.Grammar;
import io.tributary.training.grammar.JsonSchema;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Which answers are allowed, and how each is split, also while it is written or if it is cut. */
class AnswerFormTest {
  private static final ChatFormat MARKED = ToolFormats.withCommon(ChatFormat.plain("", "<end>"));
  private static final ChatFormat BARE =
      Kinds.with(
          MARKED,
          "tools",
          Kinds.with(MARKED.tools(), "calls", new ChatFormat.Joints("", null, "")));
  private static final ChatFormat OPENED =
      Kinds.with(MARKED, "thinking", new ChatFormat.Thinking("<think>\n", null, null, null, null));
  private static final List<Tool> TOOLS =
      Tool.listOf(
          ToolCall.parsed(
              "[{\"name\": \"get\", \"parameters\": {\"properties\": {\"x\": {\"type\": \"string\"}}}}, {\"name\": \"put\"}]"));
  private static final AnswerRules FREE = AnswerRules.of(Optional.empty());
  private static final AnswerRules JSON =
      FREE.withSchema(JsonSchema.parse("{\"type\": \"object\"}"));
  private static final String ARGUMENTS = "{\"x\": \"</think> <tool_call>\"}";
  private static final String CALL = "{\"name\": \"get\", \"arguments\": " + ARGUMENTS + "}";
  private static final String TAGGED = "<tool_call>\n" + CALL + "\n</tool_call>";
  private static final String THOUGHT = "<think>\nA <tool_call> then.\n</think>\n\n";

  private static AnswerForm form(
      ChatFormat format, boolean thinks, List<Tool> tools, AnswerRules rules) {
    ChatSyntax syntax = ChatFormats.syntax(format, List.of("<end>"));
    String prompt = syntax.template().prompt(List.of(Probes.QUESTION), thinks);
    return new AnswerForm(syntax.notation(), prompt, thinks, tools, rules);
  }

  private static void check(
      AnswerForm form, String answer, String thought, String text, int calls) {
    assertThat(form.grammar().map(grammar -> grammar.matches(answer)).orElse(true)).isTrue();
    Reply whole = form.read(answer, true);
    assertThat(whole.thought()).isEqualTo(thought);
    assertThat(whole.text()).isEqualTo(text);
    assertThat(whole.calls()).hasSize(calls).allMatch(new ToolCall("get", ARGUMENTS)::equals);
    Reply before = Reply.of("");
    for (int end = 0; end <= answer.length(); end++) {
      String begun = answer.substring(0, end);
      Reply settled = form.settled(begun);
      requireGrowth(before, settled);
      requireGrowth(settled, form.read(begun, false)); // cut off here
      requireGrowth(settled, form.read(begun, true)); // a stop sequence came here
      before = settled;
    }
    requireGrowth(before, whole);
  }

  private static void requireGrowth(Reply before, Reply after) {
    assertThat(after.thought()).startsWith(before.thought());
    assertThat(after.text()).startsWith(before.text());
    assertThat(after.content()).startsWith(before.content());
  }

  @Test
  void aModelMayThinkBeforeAnyAnswer() {
    String thought = "A <tool_call> then.";
    for (AnswerRules rules : List.of(FREE, FREE.requiringCall(), JSON)) {
      check(form(MARKED, true, TOOLS, rules), THOUGHT + TAGGED, thought, "", 1);
      check(form(OPENED, true, TOOLS, rules), THOUGHT.substring(8) + TAGGED, thought, "", 1);
      check(form(BARE, true, TOOLS, rules), THOUGHT + CALL, thought, "", 1);
    }
    check(form(MARKED, true, List.of(), FREE), THOUGHT + "Yes. ", thought, "Yes. ", 0);
    check(form(MARKED, true, List.of(), JSON), THOUGHT + ARGUMENTS, thought, ARGUMENTS, 0);
  }

  @Test
  void marksWithinJsonAreText() {
    for (AnswerRules rules : List.of(FREE, FREE.requiringCall(), JSON)) {
      check(form(MARKED, true, TOOLS, rules), TAGGED + "\n" + TAGGED, "", "", 2);
    }
    check(form(MARKED, true, TOOLS, JSON), ARGUMENTS, "", ARGUMENTS, 0);
    check(form(BARE, false, TOOLS, JSON), "{\"name\": \"get\"}", "", "{\"name\": \"get\"}", 0);
  }

  @Test
  void textMayStandAroundCalls() {
    AnswerForm form = form(MARKED, false, TOOLS, FREE);
    check(form, " Well. " + TAGGED + " So <", "", "Well.  So <", 1);
    check(form, "<thin ice", "", "<thin ice", 0);
  }

  @Test
  void aCutCallLeavesNoMarkup() {
    AnswerForm form = form(MARKED, false, TOOLS, FREE);
    for (int end = 0; end < TAGGED.length(); end++) {
      assertThat(form.read("Well. " + TAGGED.substring(0, end), false).content())
          .isEqualTo("Well.");
    }
  }

  @Test
  void aRequiredCallIsOneThatCanBeRead() {
    Grammar marked =
        form(MARKED, false, TOOLS, FREE.requiringCall().withOnly(Set.of("get")))
            .grammar()
            .orElseThrow();
    assertThat(
            List.of(
                "Yes",
                "<think>",
                "<tool_call>{\"a",
                "<tool_call>{\"name\": \"p",
                "<tool_call>{\"name\": \"g\\"))
        .noneMatch(text -> marked.after(text).fits());
    Grammar bare = form(BARE, false, TOOLS, FREE.requiringCall()).grammar().orElseThrow();
    assertThat(bare.after("{ ").fits()).isFalse();
  }

  @Test
  void aFinishedAnswerMayHaveALineBreakButNoLongRunOfSpaces() {
    Grammar grammar = form(MARKED, false, TOOLS, JSON).grammar().orElseThrow();
    assertThat(List.of("{}\r\n", TAGGED + "\n")).allMatch(grammar::matches);
    assertThat(grammar.after("{}   ").fits()).isFalse();
  }

  @Test
  void aThoughtThatIsCutIsAllThought() {
    Reply cut = form(MARKED, true, TOOLS, FREE).read("<think>\nSo", false);
    assertThat(cut).isEqualTo(new Reply("So", "", "<think>\nSo", List.of()));
  }
}

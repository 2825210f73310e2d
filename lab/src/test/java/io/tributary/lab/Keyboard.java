package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Uses a page without a pointer: a control that the tab key does not reach fails the test. */
record Keyboard(Browser browser) {
  static final String ENTER = "\uE007";
  static final String ESCAPE = "\uE00C";
  static final String DOWN = "\uE015";
  static final String TAB = "\uE004";
  private static final int MOST_TABS = 60;

  /** Tabs to the next control whose accessible label begins so, and presses keys there. */
  void at(String label, String keys) throws Exception {
    for (int tabs = 0; !focused().startsWith(label); tabs++) {
      assertThat(tabs).as("tabs to " + label).isLessThan(MOST_TABS);
      press(TAB);
    }
    press(keys);
  }

  /** The label of the control that has the focus. */
  String focused() throws Exception {
    return browser
        .value(
            "(at => at.ariaLabel ?? at.labels?.[0]?.innerText ?? (at.matches('a, button, summary') ? at.innerText : ''))(document.activeElement)")
        .asText();
  }

  void press(String keys) throws Exception {
    List<Map<String, String>> strokes =
        keys.codePoints()
            .mapToObj(Character::toString)
            .flatMap(key ->
                Stream.of("keyDown", "keyUp").map(type -> Map.of("type", type, "value", key)))
            .toList();
    browser.post(
        "/actions",
        Map.of("actions", List.of(Map.of("type", "key", "id", "keyboard", "actions", strokes))));
  }
}

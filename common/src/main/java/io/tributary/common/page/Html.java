package io.tributary.common.page;

import static io.tributary.common.page.Sheet.oneLine;

import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.page.Sheet.Look;
import io.tributary.common.page.Sheet.Section;
import io.tributary.common.store.Sha256;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Writes a sheet as HTML. Every text is escaped. */
final class Html {

  /** With more, a live page has columns of equal width, and lays out only the rows in sight. */
  private static final int LONG_ROWS = 200;

  private static final int MAX_FIGURE_CHARACTERS = 24;

  /** With more, a phone shows each row that has a name as a card. */
  private static final int MAX_PHONE_COLUMNS = 3;

  private Html() {}

  static String page(List<Section> sections) {
    String style = PageServer.resource("page.css").replace("\r", "");
    String hash =
        Base64.getEncoder()
            .encodeToString(Sha256.begin().digest(style.getBytes(StandardCharsets.UTF_8)));
    return """
    <!doctype html><html lang=en><meta charset=utf-8><meta name=viewport content="width=device-width, initial-scale=1">
    <meta http-equiv=Content-Security-Policy content="default-src 'none'; img-src data:; style-src 'sha256-%s'">
    <title>%s</title><style>%s</style><p class=name>Tributary</p><main>
    %s
    </main></html>
    """
        .formatted(
            hash,
            escaped(sections.get(0).title()),
            style,
            Placed.of(sections).stream().map(Placed::html).collect(Collectors.joining("\n")));
  }

  static String head(String title, Cell state, List<String> verbs, Map<String, Cell> facts) {
    StringBuilder out =
        new StringBuilder("<section><div class=top><h1>" + escaped(title) + "</h1>");
    for (String verb : verbs) {
      out.append(button(verb, title));
    }
    cell(Cell.of(state.text(), state.look()), "p role=status", out.append("</div>"));
    return out + "</p>" + bar(state.done(), state.total()) + scoresFirst(facts) + "</section>";
  }

  private static String scoresFirst(Map<String, Cell> facts) {
    Map<String, Cell> scores = new LinkedHashMap<>();
    Map<String, Cell> others = new LinkedHashMap<>();
    facts.forEach((name, cell) -> (cell.look() == Look.SCORE ? scores : others).put(name, cell));
    return (scores.isEmpty() ? "" : list(scores)) + list(others);
  }

  static String facts(String title, Map<String, Cell> facts) {
    return "<section><h2>" + escaped(title) + "</h2>" + scoresFirst(facts) + "</section>";
  }

  static String table(
      String title, List<String> heads, List<List<Object>> rows, boolean collapsed) {
    StringBuilder out =
        new StringBuilder(
            collapsed
                ? "<section><details><summary>" + escaped(title) + "</summary>"
                : "<section><h2>" + escaped(title) + "</h2>");
    String end = collapsed ? "</details></section>" : "</section>";
    if (rows.isEmpty()) {
      return out + "<p>None yet.</p>" + end;
    }
    boolean isLong = rows.size() > LONG_ROWS;
    boolean cards =
        !isLong && heads.size() > MAX_PHONE_COLUMNS && rows.get(0).get(0) instanceof String;
    out.append(
        "<div class='rows"
            + (isOfFigures(rows) ? " figures" : isLong ? " long" : "")
            + (cards ? " cards'" : "'")
            + " tabindex=0 role=region aria-label='"
            + escaped(title)
            + "'><table><thead><tr>");
    heads.forEach(head -> out.append("<th scope=col>").append(escaped(head)));
    out.append("<tbody>");
    for (List<Object> row : rows) {
      out.append("<tr>");
      for (int i = 0; i < row.size(); i++) {
        Cell cell = Cell.of(row.get(i));
        String label = cards && i > 0 ? " data-head='" + escaped(heads.get(i)) + "'" : "";
        boolean sentence =
            cell.text().length() > MAX_FIGURE_CHARACTERS && cell.look() != Look.REVIEW;
        cell(cell, "td" + label + (sentence ? " data-text" : ""), out);
      }
    }
    return out + "</table></div>" + end;
  }

  /**
   * Such a table is aligned right and never wraps, which does not suit sentences in its last
   * column.
   */
  private static boolean isOfFigures(List<List<Object>> rows) {
    return rows.get(0).stream().anyMatch(Sheet.Figure.class::isInstance)
        && rows.stream()
            .noneMatch(row ->
                row.get(row.size() - 1) instanceof String text
                    && text.length() > MAX_FIGURE_CHARACTERS);
  }

  static String prose(String title, Look look, List<String> paragraphs) {
    boolean urgent = look == Look.WARN || look == Look.BAD;
    StringBuilder out =
        new StringBuilder(
            (urgent ? "<section class=notice>" : "<section class=note>")
                + "<h2>"
                + escaped(title)
                + "</h2>");
    paragraphs.forEach(paragraph -> cell(Cell.of(paragraph, look), "p", out));
    return out + "</section>";
  }

  static String text(String title, String text) {
    return "<section><details><summary>"
        + escaped(title)
        + "</summary><pre>"
        + text.lines().map(Html::escaped).collect(Collectors.joining("\n"))
        + "</pre></details></section>";
  }

  static String picture(String title, String caption, byte[] png) {
    return "<section><h2>%s</h2><p>%s</p><img alt=\"%2$s\" src=\"data:image/png;base64,%s\"></section>"
        .formatted(escaped(title), escaped(caption), Base64.getEncoder().encodeToString(png));
  }

  private static void cell(Cell cell, String tag, StringBuilder out) {
    out.append('<')
        .append(tag)
        .append(
            cell.look() == Look.PLAIN
                ? ""
                : " class=" + cell.look().name().toLowerCase(Locale.ROOT))
        .append('>')
        .append(bar(cell.done(), cell.total()));
    out.append(
        switch (cell.look()) {
          case JOB ->
              "<a href='#job="
                  + URLEncoder.encode(cell.text(), StandardCharsets.UTF_8)
                  + "'>"
                  + escaped(cell.text())
                  + "</a>";
          case REVIEW -> button("review", cell.text());
          case SCORE -> escaped(cell.text()).replaceFirst(" (\\(.*)", " <small>$1</small>");
          case CODE -> escaped(cell.text());
          default -> InlineMarkup.of(escaped(cell.text()));
        });
  }

  private static String button(String verb, String job) {
    String label =
        switch (verb) {
          case "submit" -> "New job";
          case "go-on" -> "Go on without them";
          case "continue" -> "Continue the model";
          case "invite" -> "Invite a site";
          default -> Character.toUpperCase(verb.charAt(0)) + verb.substring(1);
        };
    return "<button data-verb='"
        + escaped(verb)
        + "' data-job='"
        + escaped(job)
        + "'>"
        + escaped(label)
        + "</button>";
  }

  private static String list(Map<String, Cell> facts) {
    StringBuilder out = new StringBuilder("<dl>");
    facts.forEach((name, value) -> {
      cell(value, "dd", out.append("<div><dt>").append(escaped(name)));
      out.append("</div>");
    });
    return out + "</dl>";
  }

  private static String bar(long done, long total) {
    return total > 0
        ? "<progress aria-hidden=true value=" + done + " max=" + total + "></progress>"
        : "";
  }

  static String escaped(String text) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c < ' ' || c > '~' || "&<>\"'".indexOf(c) >= 0) {
        return oneLine(text)
            .replace("&", "&amp;")
            .replace("<", "&lt;")
            .replace(">", "&gt;")
            .replace("\"", "&quot;")
            .replace("'", "&#39;");
      }
    }
    return text;
  }
}

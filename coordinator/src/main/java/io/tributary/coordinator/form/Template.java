package io.tributary.coordinator.form;

import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The form for one kind of job. All stand in templates.yaml. */
public record Template(String id, String title, String about, List<Field> fields) {
  private static final String FILE = "templates.yaml";
  private static final String STUDY = "study";

  /** Read on first use. */
  private static final class Known {
    static final List<Template> ALL = read();
  }

  private static List<Template> read() {
    try (InputStream in = Template.class.getResourceAsStream(FILE)) {
      return List.of(ConfigReader.readYamlText(in.readAllBytes(), Template[].class, FILE));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** All of them, for a person who must choose one of some studies, unless those are null. */
  public static List<Template> all(@Nullable Set<String> studies) {
    return Known.ALL.stream()
        .map(template -> studies == null ? template : template.choosingAmong(studies))
        .toList();
  }

  private Template choosingAmong(Set<String> studies) {
    List<Field.Choice> choices =
        studies.stream().sorted().map(study -> new Field.Choice(study, study)).toList();
    String first = choices.isEmpty() ? null : choices.get(0).value();
    Field study =
        new Field(
            STUDY, "Study", Field.Type.CHOICE, null, first, false, false, choices, Map.of(), null);
    return new Template(
        id,
        title,
        about,
        fields.stream().map(field -> field.key().equals(STUDY) ? study : field).toList());
  }

  static Template named(String id) {
    return Known.ALL.stream()
        .filter(template -> template.id.equals(id))
        .findFirst()
        .orElseThrow(() ->
            UserErrorException.usage(
                "the template is '%s' but must be one of %s"
                    .formatted(OneLine.of(id), Known.ALL.stream().map(Template::id).toList())));
  }

  boolean isAnalysis() {
    return fields.stream().anyMatch(field -> field.key().startsWith("analysis."));
  }
}

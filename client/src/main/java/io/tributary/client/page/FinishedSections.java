package io.tributary.client.page;

import io.tributary.client.home.SiteHome;
import io.tributary.client.storage.OwnScores;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.Histories;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.ModelUse;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.page.Sheet.Look;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** What a site has got: its finished models, and how good the newest are for it. */
@NullMarked
final class FinishedSections {
  private static final int DESCRIBED = 10;

  private FinishedSections() {}

  static List<Sheet.Section> of(SiteHome home) {
    List<Path> models;
    try {
      models =
          Files.notExists(home.finished())
              ? List.of()
              : SiteHome.newestFirst(home.finished(), "*").stream()
                  .filter(model -> Files.exists(model.resolve(ModelDirectory.DESCRIPTION_FILE)))
                  .toList();
    } catch (IOException e) {
      return List.of(new Sheet.Prose("Finished models", Look.BAD, List.of(OneLine.of(e))));
    }
    List<Sheet.Section> sections = new ArrayList<>();
    models.stream().limit(DESCRIBED).map(FinishedSections::described).forEach(sections::add);
    if (models.isEmpty()) {
      sections.add(new Sheet.Prose("Finished models", Look.PLAIN, List.of("None yet.")));
    } else if (models.size() > DESCRIBED) {
      sections.add(
          new Sheet.Prose(
              "Earlier models",
              Look.PLAIN,
              List.of(
                  "These are the newest %d of %d. All lie in %s, and `tributary model show --model DIRECTORY` describes each."
                      .formatted(DESCRIBED, models.size(), home.finished()))));
    }
    return List.copyOf(sections);
  }

  /** A damaged model must not cost the steward her page. */
  private static Sheet.Section described(Path model) {
    String title = "Result of " + model.getFileName();
    try {
      return new Sheet.Facts(title, facts(model));
    } catch (IOException | UserErrorException e) {
      return new Sheet.Prose(title, Look.BAD, List.of("It cannot be read: " + OneLine.of(e)));
    }
  }

  private static Map<String, Cell> facts(Path model) throws IOException {
    ModelDescription description = new ModelDirectory(model).description();
    String command = ModelUse.command(description.config(), model, " --config SITE-FILE");
    Cell use = Cell.of("tributary " + command, Look.CODE);
    if (AnalysisState.isOne(description.config())) {
      return Sheet.facts("to read it", use);
    }
    ModelHistory history = Histories.of(model, description);
    Optional<OwnScores.Entry> own = OwnScores.beside(model);
    String warnings =
        Stream.concat(history.warnings().stream(), history.caveats().stream())
            .collect(Collectors.joining(" "));
    Map<String, Cell> facts =
        own.map(FinishedSections::scores)
            .orElseGet(() ->
                Sheet.facts(
                    "on this site's validation data",
                    "This site has kept no exact scores. Run tributary evaluate on records that the job has not seen."));
    facts.putAll(
        Sheet.facts(
            "warnings",
            warnings.isEmpty() ? null : Cell.of(warnings, Look.WARN),
            "trained by",
            history.lastJob().map(job -> job.text()).orElse(null),
            "privacy",
            history.privacy().line(),
            "to use it",
            use,
            "to serve it",
            ModelUse.serve(description.config(), model)
                .map(line -> Cell.of("tributary " + line, Look.CODE))
                .orElse(null)));
    return facts;
  }

  private static Map<String, Cell> scores(OwnScores.Entry own) {
    if (own.scores() == null || own.scores().isEmpty()) {
      return Sheet.facts(
          "on this site's validation data", own.summary(), "validation loss here", own.loss());
    }
    Map<String, Cell> facts = new LinkedHashMap<>();
    OwnScores.Score main = own.scores().get(0);
    if (main.before() != null) {
      facts.put(main.name() + " before", Cell.of(main.before().brief(), Look.SCORE));
    }
    for (OwnScores.Score score : own.scores()) {
      facts.put(score.name(), Cell.of(score.value(), score.equals(main) ? Look.SCORE : Look.PLAIN));
    }
    facts.put("measured on", Cell.of("this site's validation data"));
    return facts;
  }
}

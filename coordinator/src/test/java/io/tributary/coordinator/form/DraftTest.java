package io.tributary.coordinator.form;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.YamlTree;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.store.Json;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DraftTest {
  private static final Map<String, Object> TYPED =
      Map.of(
          "name",
          "study",
          "data.classes",
          "no, yes",
          "data.entities",
          "DRUG",
          "analysis.outcome.name",
          "ill",
          "analysis.time",
          "days",
          "analysis.grid.step",
          "30",
          "analysis.grid.end",
          "1800",
          "analysis.event.name",
          "died",
          "analysis.covariates",
          List.of(
              Map.of("name", "age"),
              Map.of("name", "smoker", "levels", "no, yes,"),
              Map.of("name", " ")));

  private static final Map<String, Object> TABLE =
      Map.of(
          "data.label.name",
          "ill",
          "data.label.classes",
          "no, yes",
          "data.label.range",
          "0, 60",
          "data.features",
          List.of(
              Map.of("name", "age", "range", "-1.5 to 90", "missing", "50"),
              Map.of("name", "sex", "levels", "f, m")),
          "analysis.columns",
          List.of(Map.of("name", "age")));

  private static Draft draft(String template, Map<String, ?> changes) {
    Map<String, Object> values = new HashMap<>();
    Template.named(template).fields().forEach(field -> values.put(field.key(), field.value()));
    values.putAll(TYPED);
    values.putAll(TABLE);
    values.putAll(Map.of("analysis.outcome.values", "0, 1", "analysis.event.values", "0, 1"));
    values.putAll(changes);
    return Draft.ofForm(template, Json.MAPPER.valueToTree(values), 2, Set.of("earlier"));
  }

  @Test
  @org.junit.jupiter.api.Tag("slow")
  void everyChoiceOfEveryTemplateMakesAJob() {
    for (Template template : Template.all(null)) {
      for (Field field : template.fields()) {
        for (Field.Choice choice : field.choices()) {
          Draft draft = draft(template.id(), Map.of(field.key(), choice.value()));
          assertThat(draft.problems()).as(draft.yaml()).isEmpty();
          assertThat(Draft.ofYaml(draft.yaml(), Set.of())).isEqualTo(draft);
        }
      }
    }
  }

  @Test
  void theJobOfEveryFormOpensAsThatFormAgain() {
    for (Template template : Template.all(null)) {
      Draft first =
          draft(
              template.id(),
              Map.of(
                  "sites", "a, b", "data.classes", "\"x, y\", 007", "local.learning-rate", "5e-4"));
      FilledForm again = FilledForm.of(keys(first.yaml())).orElseThrow();
      assertThat(Draft.ofForm(again.template(), again.values(), 2, Set.of()).yaml())
          .isEqualTo(first.yaml());
      assertThat(FilledForm.of(keys(first.yaml() + "seed: 7\n")))
          .as("no form has that key")
          .isEmpty();
    }
  }

  /** As they are stored. */
  private static ObjectNode keys(String yaml) {
    JsonNode read = YamlTree.read(yaml.getBytes(StandardCharsets.UTF_8), "the job", JobSpec.class);
    return ConfigReader.readJson(
        read.toString().getBytes(StandardCharsets.UTF_8), ObjectNode.class, "the job");
  }

  @Test
  void anAnalysisWaitsForItsChosenSitesOrElseForAll() {
    assertThat(JobSpec.fromYaml(draft("regression", Map.of()).yaml()).round().cohort())
        .isEqualTo(2);
    assertThat(JobSpec.fromYaml(draft("regression", Map.of("sites", "a")).yaml()).round().cohort())
        .isEqualTo(1);
    assertThat(draft("predictor", Map.of()).yaml()).doesNotContain("cohort");
  }

  @Test
  void aRegressionIsTheJobThatOneWouldWrite() {
    assertThat(JobSpec.fromYaml(draft("regression", Map.of("analysis.confidence", " .9")).yaml()))
        .isEqualTo(
            JobSpec.fromYaml(
"""
name: study
round: {cohort: 2}
analysis: {method: logistic, outcome: ill, confidence: 0.9, covariates: [age, {name: smoker, values: [no, yes]}]}
"""));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
"""
classifier | name                    | My Study      | “Job name”
classifier | name                    | earlier       | earlier job
classifier | rounds                  | 1.5           | whole number
classifier | rounds                  | -1            | “Rounds”
classifier | data.classes            | one           | “Classes”
classifier | data.classes            | a, a          | twice
classifier | local.learning-rate     | 0,01          | must be a number
classifier | local.learning-rate     | 11            | “Learning rate”
classifier | model.tuning.kind       | custom        | one of
chat       | model.context-length    | 0             | “Context length”
chat       | model.from              | /srv/model    | no path
chat       | model.from              | ../model      | no path
chat       | model.from              | @arguments    | no path
chat       | model.from              | --help        | no path
regression | name                    | earlier       | earlier job
regression | analysis.outcome.values | a, b, c       | two
regression | analysis.outcome.values | a, a          | twice
regression | analysis.confidence     | 95            | “Confidence level”
survival   | analysis.time           | ''            | missing
          predictor  | dataset                 | My Notes      | “Data set”
          predictor  | sites                   | a, a          | twice
          predictor  | data.label.classes      | one           | must be 2 to
""")
  void anErrorStandsAtItsField(String template, String key, String typed, String says) {
    assertThat(draft(template, Map.of(key, typed)).problems())
        .singleElement()
        .satisfies(problem -> {
          assertThat(problem.field()).as(problem.message()).isEqualTo(key);
          assertThat(problem.message()).contains(says);
        });
  }

  @Test
  void aFieldIsCheckedWhileOthersAreStillEmpty() {
    Draft draft = draft("classifier", Map.of("name", "", "data.classes", "", "local.steps", "0"));
    assertThat(draft.problems())
        .extracting(Draft.Problem::field)
        .containsExactly("name", "data.classes", "local.steps");
    assertThat(draft.yaml()).doesNotContain("name", "classes");
  }

  @Test
  void whatOnlyTheRealModelCanJudgeIsLeftToIt() {
    String job =
        "{name: a, rounds: 1, objective: classification, model: {from: a/b, personal: [pooler*]}}";
    assertThat(Draft.ofYaml(job, Set.of()).fetches()).isEqualTo("a/b");
    assertThat(Draft.ofYaml(job.replace("rounds", "runds"), Set.of()).problems().get(0).message())
        .contains("did you mean rounds");
  }

  @Provide
  Arbitrary<String> awkward() {
    return Arbitraries.of(
            "'", "\"", ": ", " #", "}", "]", "&a", "*a", "!!", "null", "~", "no", "01", "1e3",
            ".inf", "\\", "é", "- ", "|", "%s", "$1", "<b>")
        .list()
        .ofMinSize(1)
        .ofMaxSize(3)
        .map(parts -> String.join("", parts).strip());
  }

  @Property(seed = "62", tries = 150)
  @Tag("slow")
  void whatIsTypedArrivesAsThatText(@ForAll("awkward") String text) {
    AnalysisRules read =
        JobSpec.fromYaml(
                draft(
                        "survival",
                        Map.of("analysis.time", text, "analysis.event.values", "alive," + text))
                    .yaml())
            .analysis();
    assertThat(read.time()).isEqualTo(text);
    assertThat(read.event().values()).containsExactly("alive", text);
  }

  @ParameterizedTest
  @CsvSource({"regression, analysis.outcome.values", "survival, analysis.event.values"})
  void theFormAsksWhichValueIsTheEvent(String template, String key) {
    assertThat(Template.named(template).fields())
        .filteredOn(field -> field.key().equals(key))
        .singleElement()
        .matches(field -> field.value() == null);
    assertThat(draft(template, Map.of(key, "")).problems())
        .extracting(Draft.Problem::field)
        .containsExactly(key);
  }

  @Test
  void aLineBreakAddsNoKey() {
    Draft draft = draft("chat", Map.of("name", "a\nseed: 1"));
    assertThat(draft.problems()).extracting(Draft.Problem::field).containsExactly("name");
    assertThat(draft.yaml()).doesNotContain("seed");
  }

  @ParameterizedTest
  @CsvSource({"analysis.grid.step", "analysis.grid.end"})
  void aMissingPartOfTheGridIsTheOnlyProblem(String key) {
    assertThat(draft("survival", Map.of("analysis.method", "kaplan-meier", key, "")).problems())
        .singleElement()
        .extracting(Draft.Problem::field)
        .isEqualTo(key);
  }

  @Test
  void aPredictorIsTheJobThatOneWouldWrite() {
    assertThat(
            JobSpec.fromYaml(
                draft(
                        "predictor",
                        Map.of(
                            "purpose", "Triage: who is ill?", "sites", "b, a", "dataset", "visits"))
                    .yaml()))
        .isEqualTo(
            JobSpec.fromYaml(
                """
                name: study
                purpose: 'Triage: who is ill?'
                sites: [a, b]
                dataset: visits

                round: {cohort: 2}
                model: {preset: logistic-regression}

                data:
                  label: {name: ill, classes: [no, yes]}
                  features: [{name: age, range: [-1.5, 90], gap: 50}, {name: sex, values: [f, m]}]
                """));
  }

  @Test
  void keysThatOlderSitesRejectAreWrittenOnlyIfFilledIn() {
    for (Template template : Template.all(null)) {
      assertThat(draft(template.id(), Map.of("purpose", " ")).yaml())
          .doesNotContain("purpose", "reference", "dataset", "sites");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "'', '', either levels",
    "'a, b', '1, 2', either levels",
    "'', 20-90, two numbers",
    "'', 1 to x, must be a number",
    "'', 9 to 1, range"
  })
  void aWrongFeatureIsExplainedAtItsField(String levels, String range, String says) {
    assertThat(
            draft(
                    "predictor",
                    Map.of(
                        "data.features",
                        List.of(Map.of("name", "age", "levels", levels, "range", range))))
                .problems())
        .singleElement()
        .asString()
        .contains("field=data.features", says);
  }

  @Test
  void aClassInQuotesKeepsItsComma() {
    assertThat(draft("classifier", Map.of("data.classes", "Crohn's, \"x, y\" , 5\" disk")).yaml())
        .contains("classes: ['Crohn''s', 'x, y', '5\" disk']");
  }
}

package io.tributary.common.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.config.UserErrorException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StudyKeysTest {
  private static JobSpec job(String keys) {
    return JobSpec.fromYaml(
        "{name: j, rounds: 1, model: {preset: gpt-tiny}, local: {learning-rate: 0.1, batch-size: 1, steps: 1}, "
            + keys
            + "}");
  }

  @Test
  void keysThatAreNotStatedAreNotInTheDigest() {
    assertThat(new String(job("round: {cohort: 2}").toJson(), StandardCharsets.UTF_8))
        .doesNotContain("\"dataset\"", "\"sites\"", "\"purpose\"", "\"reference\"", "\"study\"");
  }

  @Test
  void aStewardReadsTheStudyWithinTheHundredCharactersThatASiteKeeps() {
    JobSpec job = job("study: 007, round: {cohort: 2}");
    assertThat(JobStudy.asker(job, "operator ada")).isEqualTo("operator ada for study 007");
    assertThat(JobStudy.asker(job, "a".repeat(95))).startsWith("study 007: a");
    assertThat(JobStudy.asker(JobStudy.without(job), "operator ada")).isEqualTo("operator ada");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "analysis: {method: linear, outcome: {name: y}, covariates: [{name: x}]} | an analysis, such as trees or a regression: name the other",
        "rounds: 0 | a job that trains nothing",
        "model: {preset: gpt-tiny, personal: [head.*]} | model.personal",
      })
  void validationSitesNeedOneTrainedModel(String keys, String why) {
    String job = "{name: j, validation-sites: [east], round: {cohort: 2}, %s}".formatted(keys);
    assertThatThrownBy(() -> JobSpec.fromYaml(job))
        .hasMessageContaining("validation-sites does not go with " + why);
  }

  @Test
  void theValidationOfAMaskedPrivateJobKeepsTheNoiseAndNeedsNoCommittee() {
    JobSpec job =
        job(
            "validation-sites: [e], round: {cohort: 3}, privacy: {protect: record, epsilon: 3, delta: 1.0e-5, masked: true, members: [a, b, c]}");
    JobSpec validation = ValidationJob.planned(job);
    assertThat(validation.privacy())
        .isEqualTo(new PrivacyRules(PrivacyRules.Protect.RECORD, 3.0, 1e-5));
    assertThat(validation.sites()).containsExactly("e");
    assertThat(validation.rounds()).isZero();
  }

  @Test
  void theOrderOfSitesDoesNotChangeTheDigest() {
    assertThat(job("sites: [b, a]").toJson()).isEqualTo(job("sites: [a, b]").toJson());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "seed: 0 | 3 | 3",
        "round: {} | 3 | 3",
        "round: {quorum: 2} | 3 | 2",
        "round: {cohort: 2} | 2 | 2"
      })
  void theCohortIsTheNumberOfSitesUnlessStated(String keys, int cohort, int quorum) {
    assertThat(job("sites: [a, b, c], " + keys).round())
        .isEqualTo(RoundRules.builder().cohort(cohort).quorum(quorum).build());
  }

  @Test
  void textsStayAsTheyWereWrittenButOnOneLine() {
    JobSpec job =
        job(
            "sites: [007, no], dataset: 010, reference: 1.10, purpose: \" Größe\\n und Alter \", round: {quorum: 1}");
    assertThat(job.sites()).containsExactly("007", "no");
    assertThat(List.of(job.dataset(), job.reference(), job.purpose()))
        .containsExactly("010", "1.10", "Größe und Alter");
    assertThat(JobSpec.fromJson(job.toJson())).isEqualTo(job);
  }

  @Test
  void questionMarksAndJoinersArePlainText() {
    String text = "a" + Character.toString(0x200c) + "b?";
    assertThat(StudyKeys.text("purpose", text)).isEqualTo(text);
  }

  @Test
  void aTextHasAtMostTwoThousandCharacters() {
    assertThat(StudyKeys.text("purpose", "x".repeat(2_000))).hasSize(2_000);
    assertThatThrownBy(() -> StudyKeys.text("purpose", "x".repeat(2_001)))
        .hasMessageContaining("length of purpose");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "sites: [], round: {} | sites is empty",
        "study: Heart, round: {cohort: 1} | but must have 1 to 63 of a-z",
        "sites: [a, a] | names a twice",
        "sites: [North] | sites has",
        "sites: [a, null] | sites",
        "sites: a, round: {} | sites",
        "sites: [a], round: {cohort: 2} | sites names 1",
        "sites: [a], round: {quorum: 2} | round.quorum is 2",
        "sites: [a], dataset: ../x | dataset is",
        "sites: [a], purpose: \" \" | length of purpose",
        "sites: [a], reference: \"a\\eb\" | control character",
        "sites: [a], purpose: \"a\\u202eb\" | control character",
        "sites: [a, b, c], privacy: {masked: true, members: [a, b, d]} | choose the members among"
      })
  void aBadKeyIsRefusedByName(String keys, String message) {
    assertThatThrownBy(() -> job(keys))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining(message);
  }
}

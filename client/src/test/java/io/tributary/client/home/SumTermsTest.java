package io.tributary.client.home;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.job.JobSpec;
import io.tributary.common.tls.SiteName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SumTermsTest {
  private static SumTerms terms(
      String feature, String label, String sites, int quorum, String privacy) {
    return SumTerms.of(
        JobSpec.fromYaml(
            """
            name: a
            rounds: 1
            model: {preset: logistic-regression}
            data: {features: [{name: %s, range: [0, 1]}], label: {name: %s, classes: [a, b]}}
            local: {learning-rate: 1, steps: 1}
            round: {cohort: %s, quorum: %s}
            privacy: {masked: true, %s}
            """
                .formatted(feature, label, sites.length(), quorum, privacy)),
        sites.chars().mapToObj(site -> new SiteName(Character.toString(site))).toList());
  }

  @ParameterizedTest
  @CsvSource({
    "bmi, ill, abcd, 4, '', true",
    "age, dead, abc, 3, '', true",
    "age, ill, abcd, 4, '', false",
    "age, ILL, abc, 3, '', false",
    "bmi, ill, abc, 3, '', false",
    "bmi, ill, abce, 4, '', false",
    "bmi, ill, abcd, 3, '', false",
    "bmi, ill, abcd, 4, 'members: [a, b, c, d]', false"
  })
  void aSecondRegressionNeedsAnotherOutcomeOrTheVerySameSites(
      String feature, String label, String sites, int quorum, String privacy, boolean allowed) {
    SumTerms one = terms("age", "ill", "abcd", 4, "");
    SumTerms other = terms(feature, label, sites, quorum, privacy);
    assertThat(other.mayFollow(one)).isEqualTo(one.mayFollow(other)).isEqualTo(allowed);
  }
}

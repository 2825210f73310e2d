package io.tributary.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The guide's table of other libraries' names agrees with the errors and with the reference. */
class HyperparametersTest {
  private static final String JOB =
      "name: a\nrounds: 1\nmodel: {preset: gpt-tiny}\nlocal: {learning-rate: 0.1, steps: 1}\nround: {cohort: 1}\n";

  @Test
  void eachForeignNameIsRefusedWithTheKeyOfItsRow() throws IOException {
    List<String> rows =
        Manual.matches(
            "(?m)^\\| (`.*)", Files.readString(Manual.DOCS.resolve("how-to/hyperparameters.md")));
    String reference = Files.readString(Manual.DOCS.resolve("reference/jobs.md"));
    assertThat(rows).hasSizeGreaterThan(20);
    for (String row : rows) {
      String[] cells = row.split("\\|", -1);
      List<String> ours = Manual.matches("`([^`]+)`", cells[1]);
      String advice = ours.isEmpty() ? "leave it out" : "the key is " + ours.get(0) + ",";
      for (String theirs : Manual.matches("`([^`]+)`", cells[0])) {
        assertThatThrownBy(() -> JobSpec.fromYaml(JOB + theirs + ": 1\n"))
            .isInstanceOf(UserErrorException.class)
            .hasMessageContaining("unknown key %s: %s", theirs, advice);
      }
      for (String key : ours) {
        assertThat(reference).contains("| `" + key + "` |");
      }
    }
  }
}

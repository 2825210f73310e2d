package io.tributary.cli.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.job.Requirement;
import java.io.BufferedReader;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.Writer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
final class JoinQuestionsTest {
  private static JoinQuestions typing(String lines) {
    return new JoinQuestions(
        new BufferedReader(new StringReader(lines)), new PrintWriter(Writer.nullWriter()));
  }

  @Test
  void aWrongAnswerIsAskedAgainAndNoAnswerChoosesNothing() {
    JoinQuestions questions = typing("4\n2\n patient id \n");
    assertThat(questions.requirement()).contains(Requirement.SECURE_AGGREGATION);
    assertThat(questions.personColumn()).contains("patient id");
    assertThat(typing("Nothing\n").requirement()).contains(Requirement.NOTHING);
    assertThat(typing("\n").requirement()).isEmpty();
    assertThat(typing("masks").requirement()).isEmpty();
  }
}

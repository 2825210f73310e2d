package io.tributary.client.chat;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.training.chat.Message;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProseAnswersTest {
  /** Each of 20 conversations has its own number in place of #. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "why?|It is a# b# c# d# e# f#.|true",
        "为什么|因为#，所#，以#，好#。|true",
        "where #?|Park in the Willow garage. The first hour is free.|false",
        "a# b# c# d# e# f#|You said a# b# c# d# e# f#.|false",
        "who?|SELECT t.a#, b#, c# FROM d# JOIN e# WHERE f# > 1.5;|false",
        "note|{'note': 'It is a# b# c#. Also d# e# f#.'}|false",
        "code?|J#.|false"
      })
  void proseHasSentencesOfItsOwnWords(String prompt, String answer, boolean prose) {
    assertThat(
            ProseAnswers.areIn(
                20,
                i ->
                    List.of(
                        new Message(Message.Role.USER, prompt.replace("#", "" + i), false),
                        new Message(Message.Role.ASSISTANT, answer.replace("#", "" + i), true))))
        .isEqualTo(prose);
  }
}

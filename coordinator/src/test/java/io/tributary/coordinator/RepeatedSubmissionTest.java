package io.tributary.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.config.UserErrorException;
import io.tributary.coordinator.results.JobView;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class RepeatedSubmissionTest {
  private static final JobView JOB =
      new JobView(
          "study", "study.1", "running", null, 0, 1, null, null, "", null, null, null, null, null,
          null, null, null, null, null);

  private final List<JobView> home = new ArrayList<>();
  private int lostRequests;
  private int lostAnswers;

  private JobView send() {
    if (lostRequests-- > 0) {
      throw UserErrorException.failed("no answer", new ConnectException());
    }
    if (!home.isEmpty()) {
      throw UserErrorException.refused("the name is taken");
    }
    home.add(JOB);
    if (lostAnswers-- > 0) {
      throw UserErrorException.failed("no answer", new SocketTimeoutException());
    }
    return JOB;
  }

  private JobView submit(Duration patience) {
    return new RepeatedSubmission(patience, Duration.ZERO).submit("study", () -> home, this::send);
  }

  @Test
  void aJobWhoseRequestsAndAnswerAreLostIsTakenOnceAndReported() {
    lostRequests = 2;
    lostAnswers = 1;
    assertThat(submit(Duration.ofMinutes(1))).isEqualTo(JOB);
    assertThat(home).hasSize(1);
  }

  @Test
  void anEarlierJobOfThatNameIsNotMistakenForTheNewOne() {
    home.add(JOB);
    lostRequests = 1;
    assertThatThrownBy(() -> submit(Duration.ofMinutes(1))).isInstanceOf(UserErrorException.class);
  }

  @Test
  void anOutcomeThatStaysUnknownIsNotCalledAFailure() {
    lostAnswers = 1;
    assertThatThrownBy(() -> submit(Duration.ZERO))
        .hasMessageContaining("may have taken job study")
        .hasCauseInstanceOf(TimeoutException.class);
  }
}

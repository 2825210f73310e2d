package io.tributary.client.task;

import io.tributary.client.consent.SiteConsent;
import io.tributary.common.wire.v1.CheckRequest;
import io.tributary.common.wire.v1.Envelope;
import java.time.Clock;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Answers a coordinator's checks, each once its texts are tokenized or its time is up. */
final class WaitingChecks {
  private static final int MAX_WAITING = 12;

  private final TaskAdmission admission;
  private final SiteConsent consent;
  private final Clock clock;
  private final Consumer<Envelope> send;
  private final Map<CheckRequest, Long> sinceMillis = new LinkedHashMap<>();

  WaitingChecks(
      TaskAdmission admission, SiteConsent consent, Clock clock, Consumer<Envelope> send) {
    this.admission = admission;
    this.consent = consent;
    this.clock = clock;
    this.send = send;
  }

  void add(CheckRequest request) {
    if (!answered(request, sinceMillis.size() < MAX_WAITING)) {
      sinceMillis.put(request, clock.millis());
    }
  }

  void lookAgain() {
    sinceMillis
        .entrySet()
        .removeIf(check ->
            answered(
                check.getKey(), clock.millis() - check.getValue() < TaskAdmission.ANSWER_MILLIS));
  }

  void clear() {
    sinceMillis.clear();
  }

  private boolean answered(CheckRequest request, boolean mayWait) {
    Optional<Envelope> answer = admission.answer(request, consent, mayWait);
    answer.ifPresent(send);
    return answer.isPresent();
  }
}

package io.tributary.client.task;

import io.tributary.client.privacy.SiteMasks;
import io.tributary.client.privacy.SpendAccount;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a run's share of the budget and its keys for as long as the coordinator wants the run. */
final class Reservations {
  private static final Logger LOG = LoggerFactory.getLogger(Reservations.class);
  private static final long RENEW_MILLIS = 3_600_000;

  private final SpendAccount account;
  private final Optional<SiteMasks> masks;
  private long dueMillis;

  Reservations(SpendAccount account, Optional<SiteMasks> masks) {
    this.account = account;
    this.masks = masks;
  }

  void renewSoon() {
    dueMillis = 0;
  }

  /** A run may wait for other sites for longer than keys and reservations last without a task. */
  void renewIfDue(long nowMillis, List<String> runs) {
    if (nowMillis < dueMillis) {
      return;
    }
    dueMillis = nowMillis + RENEW_MILLIS;
    for (String run : runs) {
      try {
        account.stillWanted(run);
        if (masks.isPresent()) {
          masks.get().stillWanted(run);
        }
      } catch (IOException e) {
        LOG.warn("run={} its key and its reservation are not renewed: {}", run, e.toString());
      }
    }
  }

  void freeBudget(String run) {
    try {
      account.ended(run);
    } catch (IOException e) {
      LOG.warn("run={} its rounds to come stay reserved: {}", run, e.toString());
    }
  }
}

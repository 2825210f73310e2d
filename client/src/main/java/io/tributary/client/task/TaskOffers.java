package io.tributary.client.task;

import io.tributary.client.consent.JobMeter;
import io.tributary.client.consent.SiteConsent;
import io.tributary.client.privacy.SiteMasks;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.terms.UpdateTerms;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.common.wire.v1.TaskOffer;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Turns an offer into an order: has it admitted, masked and metered, and words the site's answer.
 */
final class TaskOffers {
  private final TaskAdmission admission;
  private final SiteConsent consent;
  private final JobMeter meter;
  private final Optional<SiteMasks> masks;
  private final boolean simulated;
  private @Nullable UpdateTerms lastTerms;

  TaskOffers(
      TaskAdmission admission,
      SiteConsent consent,
      JobMeter meter,
      Optional<SiteMasks> masks,
      boolean simulated) {
    this.admission = admission;
    this.consent = consent;
    this.meter = meter;
    this.masks = masks;
    this.simulated = simulated;
  }

  Optional<UpdateTerms> lastTerms() {
    return Optional.ofNullable(lastTerms);
  }

  /** Throws {@link TaskRefusedException} if this site will not do the task, or not yet. */
  TaskOrder admit(ClientTask task, TaskOffer offer, Manifest model) throws IOException {
    long updatesHeld = Integer.toUnsignedLong(offer.getUpdatesHeld());
    TaskOrder order =
        admission.admit(task.id, offer.getJobJson().toByteArray(), model, updatesHeld);
    var conversations = admission.conversations(order);
    if (order.terms().job().masksUpdates() && (masks.isPresent() || !simulated)) {
      order =
          masks
              .orElseThrow(() -> new TaskRefusedException("this client cannot mask"))
              .admit(order, offer);
    }
    lastTerms = order.terms();
    consent.policies().keep(order.jobDigest(), lastTerms.job());
    meter.admitted(order, offer.getJobJson());
    task.admitted(lastTerms.job(), conversations);
    return order.at(task.stage);
  }

  /** The answer to an admitted task, which asks for the chunks of its model that are not here. */
  Envelope acceptance(ClientTask task, ChunkSet lacking) {
    var accepted =
        ClientMessages.masked(ClientMessages.accepted(task.id, lacking), siteKey(task.id), null)
            .toBuilder();
    task.conversations.ifPresent(
        accepted.getTaskAnswerBuilder().getAcceptedBuilder()::setConversations);
    return accepted.build();
  }

  /** The key with which this site has entered a masked run. */
  Optional<SignedStatement> siteKey(TaskId task) {
    return masks.flatMap(own -> own.statement(task.runId()));
  }
}

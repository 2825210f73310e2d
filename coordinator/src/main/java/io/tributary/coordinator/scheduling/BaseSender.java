package io.tributary.coordinator.scheduling;

import com.google.protobuf.ByteString;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.ChunkSource;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.v1.BaseOffer;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.coordinator.ledger.NewestMap;
import io.tributary.coordinator.sites.ConnectedSites;
import io.tributary.coordinator.store.HomeBases;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends base models to the sites that lack them. A file is read only when a site asks for it, so
 * never in a round of sites that have it. Confined to the owner's thread.
 */
final class BaseSender {
  private static final Logger LOG = LoggerFactory.getLogger(BaseSender.class);
  private static final int MAX_MANIFESTS = 8;

  private final HomeBases bases;
  private final WireLimits limits;
  private final CoordinatorCore.Ports ports;
  private final ConnectedSites sites;
  private final Map<BaseModel, Manifest> manifests = new NewestMap<>(MAX_MANIFESTS);

  /** Who waits while a file is hashed, and for which task. */
  private final Map<BaseModel, Map<SiteName, TaskId>> waiting = new HashMap<>();

  public BaseSender(
      Path home, WireLimits limits, CoordinatorCore.Ports ports, ConnectedSites sites) {
    this.bases = new HomeBases(home);
    this.limits = limits.forBases();
    this.ports = ports;
    this.sites = sites;
  }

  /** Answers a site that has this task open. */
  public void asked(SiteName site, TaskId task, BaseModel base, ByteString lacking) {
    Manifest manifest = manifests.get(base);
    if (manifest != null && !lacking.isEmpty()) {
      sites.sendChunks(
          task.runId(),
          site,
          TaskId.ofBase(base.digest()),
          ChunkSource.ofFile(bases.file(base), manifest),
          ChunkSet.fromBytes(manifest.chunkCount(), lacking.toByteArray()));
      return;
    }
    boolean first = !waiting.containsKey(base);
    waiting.computeIfAbsent(base, any -> new TreeMap<>()).put(site, task);
    if (first) {
      ports
          .disk()
          .execute(() -> {
            Optional<Manifest> found = examine(base, manifest);
            ports.owner().execute(() -> offer(base, found));
          });
    }
  }

  private Optional<Manifest> examine(BaseModel base, Manifest known) {
    Path file = bases.file(base);
    try {
      if (!BaseFiles.holds(file, base)) {
        throw new IOException("it is missing or damaged");
      }
      return Optional.of(
          known != null ? known : Manifest.of(file, limits.chunkBytesFor(base.bytes())));
    } catch (IOException | UserErrorException e) {
      LOG.error(
          "the base model {} cannot be sent ({}): put it back from a backup, or by `tributary job submit` of a job with the same model",
          file,
          OneLine.of(e));
      return Optional.empty();
    }
  }

  private void offer(BaseModel base, Optional<Manifest> manifest) {
    BaseOffer.Builder offer = BaseOffer.newBuilder();
    if (manifest.isPresent()) {
      manifests.put(base, manifest.get());
      offer.setManifest(manifest.get().toProto());
    }
    waiting
        .remove(base)
        .forEach((site, task) ->
            sites.send(
                site, Envelope.newBuilder().setBaseOffer(offer.setKey(task.toProto())).build()));
  }
}
